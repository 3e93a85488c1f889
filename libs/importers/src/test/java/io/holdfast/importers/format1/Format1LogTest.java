package io.holdfast.importers.format1;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the sample lacks: a snapshot, refused commands, expiries. */
class Format1LogTest {
    private static final int EPOCH = 257;

    @TempDir
    Path lineage;

    private final List<String> warnings = new ArrayList<>();
    private ByteString segment = ByteString.copyFromUtf8("RaftLog1");
    private int index = 10;

    /** Up to entry 9: group 1 in version 3, and hold 2 on piece 5. */
    @BeforeEach
    void writeSnapshot() throws IOException {
        ByteString state =
                message(1, 1, 2, EPOCH, 4, message(1, group(1, "first"), 2, 3), 51, message(1, id(2), 2, id(5)));
        ByteString body = ByteString.copyFrom(ByteBuffer.allocate(28)
                        .putInt(0x4846534e)
                        .putInt(1)
                        .putLong(1)
                        .putLong(9)
                        .putInt(state.size())
                        .array())
                .concat(state);
        write("sm/snapshot.1_9", body.concat(Format1Files.sha256(body)));
    }

    @Test
    void refusedAndRepeatedCommandsChangeNothing() throws IOException {
        append(11, message(1, group(1, "second"), 2, 3));
        append(11, message(1, group(1, "wrong version"), 2, 3));
        append(11, message(1, group(2, "second"), 2, -1));
        append(12, message(1, id(1), 2, 3));
        append(10, EPOCH, 11, message(1, group(1, "repeated"), 2, -1));
        append(99, EPOCH - 256, 11, message(1, group(1, "stale epoch"), 2, -1));
        append(11, message(1, group(3, "deleted")));
        append(12, message(1, id(3), 2, 1));
        assertThat(replay().resources.values()).map(Resource::name).containsExactly("second");
        assertThat(warnings).isEmpty();
    }

    @Test
    void aPieceExpiresOnlyAtBothSitesAndWithoutAHold() throws IOException {
        ByteString held = message(1, id(5), 3, id(7));
        ByteString free = message(1, id(6), 3, id(7));
        append(50, message(1, free, 1, held));
        append(50, message(1, free, 3, "local"));
        assertThat(replay().expired).isEmpty();

        append(53, message(1, id(2)));
        append(50, message(1, held));
        append(52, message(1, id(3), 2, id(5)));
        assertThat(replay().expired).containsExactly(new UUID(0, 5));
        assertThat(replay().holds).isEmpty();
    }

    @Test
    void passesOverADamagedSnapshotAndStopsAtAGap() throws IOException {
        write("sm/snapshot.1_10", ByteString.copyFromUtf8("HFSN"));
        index++;
        append(53, message(1, id(2)));
        assertThat(replay().holds).hasSize(1);
        assertThat(String.join("\n", warnings)).contains("snapshot.1_10 is damaged", "beyond entry 9");
    }

    private Format1State replay() throws IOException {
        write("current/log_inprogress_10", segment.concat(ByteString.copyFrom(new byte[100])));
        return new Format1Log(lineage, warnings::add).state;
    }

    private void write(String name, ByteString bytes) throws IOException {
        Files.createDirectories(lineage.resolve(name.substring(0, name.indexOf('/'))));
        Files.write(lineage.resolve(name), bytes.toByteArray());
    }

    private void append(int kind, ByteString command) {
        append(index, EPOCH, kind, command);
    }

    private void append(int operation, int epoch, int kind, ByteString command) {
        ByteString entry = message(1, 1, 2, id(operation), 3, epoch, kind, command);
        // Without its tag, a field is a length and a message.
        ByteString record =
                message(1, message(1, 1, 2, index++, 3, message(1, entry))).substring(1);
        int crc = Hashing.crc32c().hashBytes(record.toByteArray()).asInt();
        segment = segment.concat(record)
                .concat(ByteString.copyFrom(ByteBuffer.allocate(4).putInt(crc).array()));
    }

    private static ByteString group(int id, String name) {
        return message(1, id(id), 4, name, 5, "GROUP");
    }

    private static ByteString id(int number) {
        return ByteString.copyFrom(ByteBuffer.allocate(16).putInt(12, number).array());
    }

    private static ByteString message(Object... numbersAndValues) {
        UnknownFieldSet.Builder message = UnknownFieldSet.newBuilder();
        for (int i = 0; i < numbersAndValues.length; i += 2) {
            int field = (Integer) numbersAndValues[i];
            switch (numbersAndValues[i + 1]) {
                case Integer number -> message.mergeVarintField(field, number);
                case ByteString bytes -> message.mergeLengthDelimitedField(field, bytes);
                case Object text -> message.mergeLengthDelimitedField(field, ByteString.copyFromUtf8(text.toString()));
            }
        }
        return message.build().toByteString();
    }
}
