package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.agent.stream.TreeListing;
import io.holdfast.agent.stream.TreeSource;
import io.holdfast.standard.Identifier;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How a remote tree is stored when its source misbehaves. */
class TreeBackupIT {
    private static final String SOURCE = "drive://all";

    private final Drive drive = new Drive();
    private ClientMachine machine;

    /** Lists each name as a file of one byte, and gives what {@link #content} has. */
    private static final class Drive implements StreamMethod {
        final Map<String, String> content = new ConcurrentHashMap<>(Map.of("a", "A"));
        volatile List<String> listed = List.of("a");
        volatile String version = "1.0";

        @Override
        public String name() {
            return "drive";
        }

        @Override
        public String version() {
            return version;
        }

        @Override
        public Parameters sourceParameters() {
            return new Parameters(List.of(), List.of());
        }

        @Override
        public Parameters targetParameters() {
            return StreamMethod.restoreParameters(List.of(), List.of());
        }

        @Override
        public Dumper dump(Identifier input) {
            return dump -> {
                TreeListing listing = new TreeListing(dump.monitor());
                for (String name : listed) {
                    listing.addFile(name, 1, Instant.EPOCH.minusSeconds(60));
                }
                dump.addTree(listing, this::fetch, "drive " + version);
            };
        }

        private void fetch(List<String> paths, TreeSource.Receiver receiver) throws IOException {
            for (String path : paths) {
                receiver.accept(Optional.ofNullable(content.get(path))
                        .map(text -> new ByteArrayInputStream(text.getBytes(UTF_8))));
            }
        }

        @Override
        public Loader load(Identifier output) {
            return stored -> new String(stored.readBytes("a", 9), UTF_8);
        }
    }

    @BeforeEach
    void start() throws Exception {
        machine = new ClientMachine(drive);
    }

    @AfterEach
    void stop() throws IOException {
        machine.close();
    }

    private String restored(ClientMachine.Backup backup) {
        return machine.restore(backup, SOURCE).outcome.getMessage();
    }

    @Test
    void aRefusedFileIsLeftOutAndARefusingSourceFails() {
        ClientMachine.Backup first = machine.backup(SOURCE).complete();
        drive.listed = List.of("a", "refused");
        assertThat(restored(machine.after(first, SOURCE))).startsWith("A.").contains("/refused: skipped");
        drive.content.clear();
        assertThat(ClientMachine.failed(machine.after(first, SOURCE).run())).contains("none can be fetched");
        assertThat(ClientMachine.failed(machine.backup(SOURCE).run())).contains("none can be fetched");
    }

    @Test
    void aFileOfAnotherSizeThanListedIsReported() {
        drive.content.put("a", "");
        assertThat(restored(machine.backup(SOURCE))).contains("listed with 1 bytes and fetched with 0");
    }

    @Test
    void aNewVersionOfTheMethodKeepsNoEarlierFile() {
        ClientMachine.Backup first = machine.backup(SOURCE);
        drive.content.put("a", "B");
        assertThat(restored(machine.after(first, SOURCE))).isEqualTo("A");
        drive.version = "1.1";
        assertThat(restored(machine.after(first, SOURCE))).isEqualTo("B");
    }

    @Test
    void oneOfTwoFilesWithOneNameNeverPassesForTheOther() {
        drive.listed = List.of("a", "a");
        ClientMachine.Backup both = machine.backup(SOURCE);
        assertThat(restored(both)).contains("only one is backed up");
        drive.listed = List.of("a");
        drive.content.put("a", "B");
        assertThat(restored(machine.after(both, SOURCE))).isEqualTo("B");
    }
}
