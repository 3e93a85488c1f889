package io.holdfast.agent.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.ChangeCounts;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.chunk.memory.MemoryChunkStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ChangeReporterTest {
    private static final int FOLDERS = 40;
    private static final ChangeCounts ALL_CHANGED =
            ChangeCounts.newBuilder().setChanged(FOLDERS).build();

    @TempDir
    Path dir;

    private final StuckStore store = new StuckStore();
    private AgentFixture fixture;
    private ByteString first;

    @BeforeEach
    void backUpAndChangeEveryFile() throws Exception {
        store.released.countDown();
        fixture = new AgentFixture(dir.resolve("cluster"), store.over(new MemoryChunkStore(UUID.randomUUID())));
        writeFiles("first");
        first = backUpAfter(ByteString.EMPTY).getPieceHeader();
        writeFiles("the second");
        store.reads.set(0);
    }

    @AfterEach
    void stop() throws IOException {
        fixture.close();
    }

    @Test
    void onlyAnAgentWithoutItsSummaryReadsTheManifestsBack() throws IOException {
        Outcome second = backUpAfter(first);
        assertThat(second.getChanges()).isEqualTo(ALL_CHANGED);
        int readsOfTheStorageItself = store.reads.getAndSet(0);
        try (Stream<Path> files = Files.walk(fixture.dir.resolve("agent"))) {
            Files.delete(files.filter(f -> f.toString().endsWith(".summary"))
                    .findAny()
                    .get());
        }
        writeFiles("and the third");
        assertThat(backUpAfter(second.getPieceHeader()).getChanges()).isEqualTo(ALL_CHANGED);
        assertThat(store.reads).hasValueGreaterThan(readsOfTheStorageItself + 2 * FOLDERS);
    }

    @Test
    void aBackupThatTheServerDidNotKeepHidesNoChange() {
        var _ = backUpAfter(first);
        assertThat(backUpAfter(first).getChanges()).isEqualTo(ALL_CHANGED);
    }

    private void writeFiles(String text) throws IOException {
        for (int i = 0; i < FOLDERS; i++) {
            Path folder = Files.createDirectories(dir.resolve("source/folder-" + i));
            Files.writeString(folder.resolve("file"), text + i);
        }
    }

    private Outcome backUpAfter(ByteString predecessor) {
        JobOrder.Builder order = fixture.backupOrder(dir.resolve("source"), "incremental");
        order.getBackupBuilder().setPredecessors(predecessor);
        Outcome outcome = fixture.run(order.setTicket(fixture.ticket(order, fixture.storageTls))
                        .build())
                .outcome;
        assertThat(outcome.getState()).as(outcome.getMessage()).isEqualTo(Outcome.State.COMPLETED);
        return outcome;
    }
}
