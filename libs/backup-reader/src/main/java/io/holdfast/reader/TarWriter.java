package io.holdfast.reader;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import java.io.OutputStream;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;

/** Writes GNU tar, whose names are bytes: with owners, modes, times to the second, links, pipes and devices. */
public final class TarWriter extends ArchiveWriter<TarArchiveEntry> {
    /** The first path written for each hard-linked file, by link id. */
    private final Map<Integer, String> hardLinkTargets = new HashMap<>();

    /** Writes to {@code out}, and does not close it. */
    public TarWriter(OutputStream out) {
        super(stream(out));
    }

    private static TarArchiveOutputStream stream(OutputStream out) {
        TarArchiveOutputStream tar = new TarArchiveOutputStream(out, ISO_8859_1.name());
        tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_GNU);
        tar.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_STAR);
        return tar;
    }

    @Override
    boolean storesTargetAsContent() {
        return false;
    }

    @Override
    Optional<TarArchiveEntry> header(byte[] path, ManifestEntry entry) {
        if (entry.type() == ManifestEntry.Type.SOCKET) {
            return Optional.empty();
        }
        boolean folder = entry.type() == ManifestEntry.Type.DIRECTORY;
        String name = new String(path, ISO_8859_1) + (folder ? "/" : "");
        String first = entry.hardlink() == 0 || folder ? null : hardLinkTargets.putIfAbsent(entry.hardlink(), name);
        TarArchiveEntry header =
                new TarArchiveEntry(name, first == null ? typeFlag(entry.type()) : TarConstants.LF_LINK);
        FileAttributes attributes = entry.attributes();
        header.setLinkName(first == null ? new String(entry.linkTarget(), ISO_8859_1) : first);
        header.setSize(first == null ? entry.size() : 0);
        header.setMode(attributes.mode());
        header.setUserId(Integer.toUnsignedLong(attributes.uid()));
        header.setGroupId(Integer.toUnsignedLong(attributes.gid()));
        header.setUserName(asBytes(attributes.user()));
        header.setGroupName(asBytes(attributes.group()));
        header.setModTime(FileTime.from(attributes.modified().seconds(), TimeUnit.SECONDS));
        long device = entry.device();
        header.setDevMajor((int) ((device >>> 8 & 0xfff) | (device >>> 32 & 0x7ffff000)));
        header.setDevMinor((int) ((device & 0xff) | (device >>> 12 & 0x7fffff00)));
        return Optional.of(header);
    }

    private static String asBytes(String text) {
        return new String(text.getBytes(UTF_8), ISO_8859_1);
    }

    private static byte typeFlag(ManifestEntry.Type type) {
        return switch (type) {
            case DIRECTORY -> TarConstants.LF_DIR;
            case SYMLINK -> TarConstants.LF_SYMLINK;
            case FIFO -> TarConstants.LF_FIFO;
            case CHARACTER_DEVICE -> TarConstants.LF_CHR;
            case BLOCK_DEVICE -> TarConstants.LF_BLK;
            case FILE, SOCKET -> TarConstants.LF_NORMAL;
        };
    }
}
