package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.standard.Identifier;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Stores and reads a day's appends, which no test with a server has the time to make. */
class ShippedBinlogIT {
    private static final int JOBS = 24;
    private static final int APPENDS_PER_JOB = 1200;
    private static final int EVENT_BYTES = 19;

    /** Each append is an event whose time is its number. The source {@code holed} lacks a job. */
    private record Appending(String name, String version) implements StreamMethod {
        @Override
        public Parameters sourceParameters() {
            return new Parameters(List.of(), List.of());
        }

        @Override
        public Parameters targetParameters() {
            return sourceParameters();
        }

        @Override
        public Dumper dump(Identifier input) {
            return dump -> {
                long size = 0;
                for (int job = 0; job < JOBS; job++) {
                    LogAppender appender = new LogAppender(
                            dump, job == 1 && input.location().equals("holed") ? "lost" : ShippedBinlog.FOLDER);
                    for (int i = 0; i < APPENDS_PER_JOB; i++) {
                        int start = size == 0 ? BinlogEventHead.FIRST_EVENT_OFFSET : 0;
                        byte[] bytes = new byte[start + EVENT_BYTES];
                        ByteBuffer.wrap(bytes)
                                .order(ByteOrder.LITTLE_ENDIAN)
                                .putInt(start, job * APPENDS_PER_JOB + i)
                                .putInt(start + 9, EVENT_BYTES);
                        size += appender.append(size, new ByteArrayInputStream(bytes));
                    }
                }
                dump.folder(PgWalShipper.BASE_FOLDER).addNote("name", "none");
                new ShippedBinlog(false, size).noteIn(dump);
            };
        }

        @Override
        public Loader load(Identifier output) {
            return stored -> {
                InputStream log = ShippedBinlog.of(stored).orElseThrow().open(stored, Optional.empty());
                log.skipNBytes(BinlogEventHead.FIRST_EVENT_OFFSET);
                int count = 0;
                for (var next = BinlogEventHead.read(log); next.isPresent(); next = BinlogEventHead.read(log)) {
                    assertThat(next.get().epochSeconds()).isEqualTo(count++);
                }
                return count + " events";
            };
        }
    }

    @Test
    void aDayIsReadInOrderAndAHoleIsNoticed() throws Exception {
        try (ClientMachine client = new ClientMachine(new Appending("appending", "1"))) {
            assertThat(complete(client.restore(
                                    client.backup("appending://whole").complete(), "appending://copy"))
                            .getMessage())
                    .isEqualTo("28800 events");
            assertThat(failed(client.restore(client.backup("appending://holed").complete(), "appending://copy")))
                    .contains("lacks a part");
        }
    }
}
