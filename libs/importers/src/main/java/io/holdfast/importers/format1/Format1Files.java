package io.holdfast.importers.format1;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** Lists the files of logs and stores, and checks their checksums. */
final class Format1Files {
    private Format1Files() {}

    /** Returns a folder's entries with matching names, sorted; empty if it is not a folder. */
    static List<Path> list(Path folder, String regex) throws IOException {
        if (Files.notExists(folder) || Files.isRegularFile(folder)) {
            return List.of();
        }
        try (Stream<Path> all = Files.list(folder)) {
            return all.filter(file -> String.valueOf(file.getFileName()).matches(regex))
                    .sorted()
                    .toList();
        }
    }

    /** Reads a version 1 file and strips its trailing SHA-256; empty if the header or checksum is wrong. */
    static Optional<ByteString> readChecked(Path file, String magic) throws IOException {
        ByteString all = UnsafeByteOperations.unsafeWrap(Files.readAllBytes(file));
        ByteString body = all.substring(0, Math.max(0, all.size() - 32));
        return body.startsWith(ByteString.copyFromUtf8(magic + "\0\0\0\1")) && all.endsWith(sha256(body))
                ? Optional.of(body)
                : Optional.empty();
    }

    static ByteString sha256(ByteString bytes) {
        return ByteString.copyFrom(
                Hashing.sha256().hashBytes(bytes.asReadOnlyByteBuffer()).asBytes());
    }

    /** Whether a range is followed by its CRC-32C. */
    static boolean hasCrc(ByteBuffer bytes, int offset, int length) {
        if (length > bytes.limit() - offset - 4) {
            return false;
        }
        CRC32C crc = new CRC32C();
        crc.update(bytes.slice(offset, length));
        return bytes.getInt(offset + length) == (int) crc.getValue();
    }

    static IOException wrongFormatError(Path path) {
        return new IOException(
                path
                        + " is not of format 1, so nothing was read. A cluster of a later format needs no import: start it with this version.");
    }
}
