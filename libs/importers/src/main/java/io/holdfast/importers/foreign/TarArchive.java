package io.holdfast.importers.foreign;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import com.google.common.hash.Hashing;
import com.google.common.io.MoreFiles;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.importers.EntrySink;
import io.holdfast.importers.ForeignBackup;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.commons.compress.compressors.bzip2.BZip2CompressorInputStream;
import org.apache.commons.compress.compressors.gzip.GzipCompressorInputStream;
import org.apache.commons.compress.compressors.xz.XZUtils;
import org.apache.commons.compress.compressors.zstandard.ZstdUtils;

/** A tar archive as a backup: plain, or compressed with gzip, bzip2, zstd or xz. */
public final class TarArchive {
    private static final int BUFFER_BYTES = 1 << 16;

    /** Allows archives from {@code zstd --long=31}. The window takes up to 2 GiB outside the heap. */
    private static final int MAX_ZSTD_WINDOW_LOG = 31;

    private static final String STANDARD_INPUT = "standard input";

    private TarArchive() {}

    /** Whether the archive came from standard input, so that only its time identifies it and another may have the same origin. */
    public static boolean isIdentifiedByTimeOnly(ForeignBackup backup) {
        return backup.origin().startsWith("tar/") && backup.name().equals(STANDARD_INPUT);
    }

    /** Returns the archive in a file. Its origin is the hash of the content, so a copy is recognized. */
    public static ForeignBackup ofFile(Path file, Instant time) throws IOException {
        if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
            throw new IOException(
                    "Cannot read the tar archive %s: it is not a readable regular file. Check the path, or give the archive on standard input."
                            .formatted(file));
        }
        String origin = "tar/" + MoreFiles.asByteSource(file).hash(Hashing.sha256());
        return new ForeignBackup(
                origin,
                String.valueOf(file.getFileName()),
                "",
                time,
                List.of("/"),
                sink -> read(Files.newInputStream(file), file.toString(), sink));
    }

    /** The archive on standard input. It can be read once, which closes the stream. */
    public static ForeignBackup ofStream(InputStream in, Instant time) {
        String origin = "tar/" + time.toString().replaceAll("[:.+]", "-");
        return new ForeignBackup(
                origin, STANDARD_INPUT, "", time, List.of("/"), sink -> read(in, "on standard input", sink));
    }

    static void read(InputStream in, String name, EntrySink sink) throws IOException {
        try (in;
                InputStream plain = withErrorContext(name, () -> decompress(in))) {
            TarParser parser = new TarParser(new BufferedInputStream(plain, BUFFER_BYTES));
            TarRead<Optional<TarMember>> next = () -> Optional.ofNullable(parser.next());
            Optional<TarMember> member = withErrorContext(name, next);
            if (member.isEmpty()) {
                throw failure(name, new IOException("it has no entries"));
            }
            for (; member.isPresent(); member = withErrorContext(name, next)) {
                emitEntry(member.get(), name, sink);
            }
        }
    }

    private static InputStream decompress(InputStream source) throws IOException {
        InputStream in = new BufferedInputStream(source, BUFFER_BYTES);
        in.mark(TarParser.BLOCK_BYTES);
        byte[] start = in.readNBytes(TarParser.BLOCK_BYTES);
        in.reset();
        if (start.length == 0) {
            throw new IOException("it is empty");
        } else if (TarParser.isHeader(start)) {
            return in; // checked first, since the first file name may resemble a magic number
        } else if (GzipCompressorInputStream.matches(start, start.length)) {
            return new CompressedMembers(in, GzipCompressorInputStream::new);
        } else if (BZip2CompressorInputStream.matches(start, start.length)) {
            return new CompressedMembers(in, BZip2CompressorInputStream::new);
        } else if (ZstdUtils.matches(start, start.length)) {
            return new ZstdInputStreamNoFinalizer(in).setLongMax(MAX_ZSTD_WINDOW_LOG);
        } else if (XZUtils.matches(start, start.length)) {
            return new ForeignProgram(List.of("xz", "-dc"), Map.of(), "its xz data", "Test it with 'xz -t'.")
                    .startWithInput(in);
        }
        return in;
    }

    private static void emitEntry(TarMember member, String name, EntrySink sink) throws IOException {
        byte[] path = member.path();
        byte[] none = {};
        FileAttributes attributes = withErrorContext(name, () -> attributes(member, sink));
        long device = withErrorContext(name, member::device);
        switch (member.type()) {
            case '0', '\0', '7', 'S' -> {
                if (member.text("path").endsWith("/")) { // how pre-ustar archives mark a folder
                    sink.folder(path, attributes);
                } else {
                    sink.file(path, attributes, content(member, name));
                }
            }
            case '1' -> sink.hardLink(path, member.bytes("linkpath"));
            case '2' -> sink.special(path, ManifestEntry.Type.SYMLINK, attributes, member.bytes("linkpath"), 0);
            case '3' -> sink.special(path, ManifestEntry.Type.CHARACTER_DEVICE, attributes, none, device);
            case '4' -> sink.special(path, ManifestEntry.Type.BLOCK_DEVICE, attributes, none, device);
            case '5', 'D' -> {
                sink.folder(path, attributes);
                reportUnchanged(member, name, sink);
            }
            case '6' -> sink.special(path, ManifestEntry.Type.FIFO, attributes, none, 0);
            case 'V' -> {} // the label of the archive
            default -> sink.skipped(path, "the tar entry type '" + member.type() + "' is not supported");
        }
    }

    /** A folder of an incremental archive lists its names, each ended by NUL, with N before those that were left out. */
    private static void reportUnchanged(TarMember folder, String name, EntrySink sink) throws IOException {
        String names =
                folder.text("GNU.dumpdir") + new String(content(folder, name).readNBytes(1 << 24), ISO_8859_1);
        if (names.startsWith("N") || names.contains("\0N")) {
            sink.skipped(folder.path(), "the archive is incremental, and lacks the unchanged files of this folder");
        }
    }

    private static FileAttributes attributes(TarMember member, EntrySink sink) {
        ForeignXattrs xattrs =
                ForeignXattrs.of(member, key -> key.replace("%3D", "=").replace("%25", "%"), sink);
        return new FileAttributes(
                xattrs.restrictMode((int) member.number("mode") & 07777),
                (int) member.number("uid"),
                (int) member.number("gid"),
                new String(member.bytes("uname"), UTF_8),
                new String(member.bytes("gname"), UTF_8),
                member.modified(),
                0,
                xattrs.values());
    }

    private static InputStream content(TarMember member, String name) {
        return new BulkInputStream() {
            @Override
            int readSome(byte[] buffer, int offset, int length) throws IOException {
                return withErrorContext(name, () -> member.content().read(buffer, offset, length));
            }
        };
    }

    private interface TarRead<T> {
        T run() throws IOException;
    }

    /** Wraps single reads, so that a failure of the sink is not blamed on the archive. */
    private static <T> T withErrorContext(String name, TarRead<T> read) throws IOException {
        try {
            return read.run();
        } catch (IOException | IllegalArgumentException e) {
            throw failure(name, e);
        }
    }

    private static IOException failure(String name, Exception cause) {
        return new IOException(
                "Cannot read the tar archive %s: %s\nCheck with 'tar -tf' that it is one complete archive, plain or compressed with gzip, bzip2, zstd or xz."
                        .formatted(name, Objects.requireNonNullElse(cause.getMessage(), "the archive is truncated")),
                cause);
    }
}
