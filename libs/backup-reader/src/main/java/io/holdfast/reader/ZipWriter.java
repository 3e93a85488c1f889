package io.holdfast.reader;

import io.holdfast.agent.tree.TextNames;
import io.holdfast.chunk.ManifestEntry;
import java.io.OutputStream;
import java.nio.file.attribute.FileTime;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.zip.Deflater;
import org.apache.commons.compress.archivers.zip.ZipArchiveEntry;
import org.apache.commons.compress.archivers.zip.ZipArchiveOutputStream;

/** Writes zip: files, folders and symbolic links, with modes and times. */
public final class ZipWriter extends ArchiveWriter<ZipArchiveEntry> {
    /** Writes to {@code out}, and does not close it. */
    public ZipWriter(OutputStream out) {
        super(stream(out));
    }

    private static ZipArchiveOutputStream stream(OutputStream out) {
        ZipArchiveOutputStream zip = new ZipArchiveOutputStream(out);
        zip.setLevel(Deflater.BEST_SPEED);
        return zip;
    }

    @Override
    boolean storesTargetAsContent() {
        return true;
    }

    @Override
    Optional<ZipArchiveEntry> header(byte[] path, ManifestEntry entry) {
        boolean folder = entry.type() == ManifestEntry.Type.DIRECTORY;
        boolean link = entry.type() == ManifestEntry.Type.SYMLINK;
        if (!folder && !link && entry.type() != ManifestEntry.Type.FILE) {
            return Optional.empty();
        }
        String name = TextNames.zipEntryName(path);
        ZipArchiveEntry header = new ZipArchiveEntry(name + (folder ? "/" : ""));
        header.setUnixMode(mode(entry));
        header.setSize(link ? entry.linkTarget().length : entry.size());
        header.setLastModifiedTime(FileTime.from(entry.attributes().modified().seconds(), TimeUnit.SECONDS));
        return Optional.of(header);
    }
}
