package io.holdfast.importers.foreign;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.io.ByteStreams;
import com.google.common.primitives.Bytes;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Timestamp;
import io.holdfast.importers.EntrySink;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.util.HexFormat;
import java.util.Map;

/**
 * Reads one archive from two commands that walk it in the same order: {@code debug dump-archive} has all metadata, and {@code
 * extract --stdout} the content of one file after the other. {@code export-tar} would lose extended attributes, access control
 * lists, flags and fractions of seconds.
 */
final class BorgArchiveReader {
    private static final Map<Integer, ManifestEntry.Type> TYPES_BY_MODE = Map.of(
            0010000,
            ManifestEntry.Type.FIFO,
            0020000,
            ManifestEntry.Type.CHARACTER_DEVICE,
            0040000,
            ManifestEntry.Type.DIRECTORY,
            0060000,
            ManifestEntry.Type.BLOCK_DEVICE,
            0100000,
            ManifestEntry.Type.FILE,
            0120000,
            ManifestEntry.Type.SYMLINK);

    private BorgArchiveReader() {}

    static void read(ForeignProgram borg, String name, EntrySink sink) throws IOException {
        String archive = location(name);
        try (JsonParser items = borg.startJson("debug", "dump-archive", archive, "-");
                InputStream contents = borg.start("extract", "--stdout", archive)) {
            JsonNode item;
            while ((item = ForeignProgram.nextElement(items, "_items")) != null) {
                if (item.has("part")) {
                    continue; // written for a checkpoint; the whole file follows
                }
                long size = item.path("chunks")
                        .valueStream()
                        .mapToLong(chunk -> chunk.path(1).asLong())
                        .sum();
                InputStream content = new EntryContent(contents, size);
                emitEntry(item, content, sink);
                ByteStreams.exhaust(content);
            }
            if (contents.read() >= 0) {
                throw borg.failure("the archive " + name + " has more content than its files account for");
            }
        }
    }

    /** Reads an archive through {@code export-tar}, for a repository that cannot be locked: {@code debug} needs the lock. */
    static void readWithoutLock(ForeignProgram borg, String name, EntrySink sink) throws IOException {
        // Unlike extract, export-tar succeeds with the zeros that a repair put in place of lost
        // chunks.
        try (JsonParser lines = borg.startJson("list", "--json-lines", location(name))) {
            while (lines.nextToken() != null) {
                JsonNode item = lines.readValueAsTree();
                if (!item.path("healthy").asBoolean(true)) {
                    throw borg.failure(item.path("path") + " is damaged in the archive " + name);
                }
            }
        }
        sink.skipped(
                new byte[] {'/'},
                "the repository is read-only, so borg gives no extended attributes, ACLs, flags, fractions of seconds"
                        + " or hard links between special files; import from a writable copy to keep them");
        TarArchive.read(borg.start("export-tar", location(name), "-"), "that borg exports of " + name, sink);
    }

    /** Escapes braces, which mark placeholders. */
    private static String location(String name) {
        return "::" + name.replace("{", "{{").replace("}", "}}");
    }

    private static void emitEntry(JsonNode item, InputStream content, EntrySink sink) throws IOException {
        byte[] path = bytes(item.path("path"));
        byte[] source = bytes(item.path("source"));
        ManifestEntry.Type type = TYPES_BY_MODE.get(item.path("mode").asInt() & 0170000);
        if (type == null) {
            sink.skipped(path, "its file type is not supported");
        } else if (type != ManifestEntry.Type.SYMLINK && source.length > 0) {
            sink.hardLink(path, source);
        } else {
            FileAttributes attributes = attributes(item, path, type, sink);
            switch (type) {
                case DIRECTORY -> sink.folder(path, attributes);
                case FILE -> sink.file(path, attributes, content);
                default ->
                    sink.special(
                            path, type, attributes, source, item.path("rdev").asLong());
            }
        }
    }

    private static FileAttributes attributes(JsonNode item, byte[] path, ManifestEntry.Type type, EntrySink sink) {
        ForeignXattrs xattrs = new ForeignXattrs(path, sink);
        item.path("xattrs")
                .forEachEntry((name, value) -> xattrs.add(new String(name.getBytes(UTF_8), ISO_8859_1), bytes(value)));
        xattrs.addAcl("access", text(item.path("acl_access")));
        xattrs.addAcl("default", text(item.path("acl_default")));
        if (item.has("acl_nfs4") || item.has("acl_extended")) {
            sink.skipped(path, "its ACL is not a POSIX ACL");
        }
        // No dump, immutable and append-only are 1, 2 and 4 in BSD, and 0x40, 0x10 and 0x20 in
        // Linux.
        int flags = item.path("bsdflags").asInt();
        int kept = type == ManifestEntry.Type.FILE || type == ManifestEntry.Type.DIRECTORY ? flags & 7 : 0;
        if (kept != flags) {
            sink.skipped(path, "some of its BSD file flags do not exist in Linux");
        }
        return new FileAttributes(
                xattrs.restrictMode(item.path("mode").asInt() & 07777),
                (int) item.path("uid").asLong(),
                (int) item.path("gid").asLong(),
                text(item.path("user")),
                text(item.path("group")),
                time(item.path("mtime")),
                ((kept & 1) << 6) | ((kept & 6) << 3),
                xattrs.values());
    }

    /** Parses a time in nanoseconds: a number, or little-endian bytes if it exceeds 64 bits. */
    private static Timestamp time(JsonNode value) {
        if (value.isNumber()) {
            return Timestamp.ofNanos(value.asLong());
        }
        byte[] bytes = bytes(value);
        Bytes.reverse(bytes);
        BigInteger[] parts = new BigInteger(bytes).divideAndRemainder(BigInteger.valueOf(1_000_000_000));
        Timestamp fraction = Timestamp.ofNanos(parts[1].longValue());
        return new Timestamp(parts[0].longValue() + fraction.seconds(), fraction.nanos());
    }

    private static String text(JsonNode value) {
        return new String(bytes(value), UTF_8);
    }

    /** borg encodes a value that is not UTF-8 as DEL followed by hexadecimal digits. */
    private static byte[] bytes(JsonNode value) {
        String text = value.asText("");
        return text.startsWith("\177") ? HexFormat.of().parseHex(text.substring(1)) : text.getBytes(UTF_8);
    }
}
