package io.holdfast.importers.format1;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.holdfast.standard.FormatException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/** Replays one node's copy of a lineage: its newest intact snapshot, then the Ratis log segments after it. */
final class Format1Log {
    static final Comparator<Format1Log> OLDEST_FIRST = Comparator.<Format1Log>comparingLong(log -> log.state.epoch())
            .thenComparingLong(log -> log.term)
            .thenComparingLong(log -> log.index);

    private static final int SEGMENT_HEADER_BYTES = "RaftLog1".length();

    final Format1State state = new Format1State();
    private long term;
    private long index = -1;

    Format1Log(Path lineage, Consumer<String> warn) throws IOException {
        for (Path file :
                listByIndex(lineage.resolve("sm"), "snapshot\\.\\d+_\\d{1,18}").reversed()) {
            Optional<ByteString> snapshot = Format1Files.readChecked(file, "HFSN");
            if (snapshot.isPresent()) {
                ByteBuffer header = snapshot.get().asReadOnlyByteBuffer();
                term = header.getLong(8);
                index = header.getLong(16);
                state.load(snapshot.get().substring(28), OptionalLong.empty());
                break;
            }
            warn.accept("The snapshot " + file + " is damaged and was skipped.");
        }
        for (Path file : listByIndex(lineage.resolve("current"), "log_(inprogress_|\\d+-)\\d{1,18}")) {
            byte[] segment = Files.readAllBytes(file);
            try {
                replay(segment);
            } catch (IOException | FormatException e) {
                warn.accept(
                        "The log %s cannot be read beyond entry %d (%s). Later changes are missing unless another node has them."
                                .formatted(file, index, e.getMessage()));
            }
        }
    }

    private static List<Path> listByIndex(Path folder, String regex) throws IOException {
        return Format1Files.list(folder, regex).stream()
                .sorted(Comparator.comparingLong(file ->
                        Long.parseLong(String.valueOf(file.getFileName()).replaceFirst(".*\\D", ""))))
                .toList();
    }

    /** A record is a varint length, a LogEntryProto, and the CRC-32C of both. Zeros pad an open segment. */
    private void replay(byte[] segment) throws IOException {
        int end = segment.length;
        while (end > 0 && segment[end - 1] == 0) {
            end--;
        }
        for (int at = SEGMENT_HEADER_BYTES; at < end; ) {
            CodedInputStream in = CodedInputStream.newInstance(segment, at, segment.length - at);
            int length = in.readRawVarint32();
            int prefix = in.getTotalBytesRead();
            if (length <= 0
                    || length > segment.length
                    || !Format1Files.hasCrc(ByteBuffer.wrap(segment), at, prefix + length)) {
                throw new IOException("a record is torn or damaged");
            }
            Format1Message entry = Format1Message.parse(ByteString.copyFrom(segment, at + prefix, length));
            at += prefix + length + 4;
            if (entry.number(2) > index + 1) {
                throw new IOException("the next entry is missing");
            }
            if (entry.number(2) == index + 1) {
                if (entry.has(3)) { // other entries are internal to Raft
                    state.apply(Format1Message.parseVersioned(entry.message(3).bytes(1)), index + 1);
                }
                term = entry.number(1);
                index++;
            }
        }
    }
}
