package io.holdfast.agent.child;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.ListEntry;
import io.holdfast.agent.proto.v1.ListOrder;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.agent.service.TestTree;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Timestamp;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.common.Waits;
import io.holdfast.standard.Chunking;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An agent is granted pieces, and reads them in real child processes. */
@Tag("slow")
class ChildProcessJobRunnerTest {
    @TempDir
    Path dir;

    private final MemoryChunkStore store = new MemoryChunkStore(UUID.randomUUID());
    private AgentFixture fixture;
    private Path source;
    private JobOrder backup;
    private Outcome made;

    /** What a folder of a forged piece holds. */
    private interface Forgery {
        Reference make(ManifestWriter writer) throws IOException;
    }

    @BeforeEach
    void backUp() throws Exception {
        dir = dir.toRealPath();
        fixture = new AgentFixture(dir, store);
        source = Files.createDirectories(dir.resolve("source/deep")).getParent();
        Files.write(source.resolve("large"), TestTree.random(1, 24 << 20));
        Files.writeString(source.resolve("deep/small"), "small");
        backup = fixture.backupOrder(source, "full").build();
        made = fixture.run(backup).outcome;
    }

    @AfterEach
    void end() throws IOException {
        fixture.close();
        assertThat(children()).isEmpty();
    }

    private static List<ProcessHandle> children() {
        return ProcessHandle.current()
                .children()
                .filter(child -> child.info().command().orElse("").endsWith("/java"))
                .toList();
    }

    private JobOrder.Builder granted(Path target) {
        JobOrder.Builder order = fixture.restoreOrder(backup, made, target);
        order.getRestoreBuilder().setGrant(fixture.grant(made.getPieceHeader()));
        return order;
    }

    private List<ListEntry> list(String path) {
        ByteString header = made.getPieceHeader();
        List<ListEntry> all = new ArrayList<>();
        fixture.agent()
                .list(ListOrder.newBuilder()
                        .setContext(fixture.context())
                        .setInput(fixture.storageId("READ"))
                        .setPieceHeader(header)
                        .setTicket(fixture.readTicket(header))
                        .setGrant(fixture.grant(header))
                        .setPath(path)
                        .setRecursive(true)
                        .build())
                .forEachRemaining(all::add);
        return all;
    }

    private static FileAttributes of(String user) {
        return new FileAttributes(0755, 0, 0, user, "", new Timestamp(0, 0), 0, Collections.emptySortedMap());
    }

    private static ManifestEntry folder(String name, String user, Reference node) {
        return ManifestEntry.directory(name.getBytes(StandardCharsets.UTF_8), of(user), node);
    }

    /** Puts a made-up piece in the place of the backup. */
    private void forge(Forgery forgery) throws Exception {
        UUID session = UUID.randomUUID();
        try (ChunkSealer sealer = new ChunkSealer(fixture.keys)) {
            ManifestWriter writer = new ManifestWriter((plain, children) -> {
                ChunkSealer.Sealed node = sealer.node(plain, children);
                store.append(session, node.frame(), 0, node.frame().length);
                return node.reference();
            });
            Reference root = writer.writeRoot(folder("", "", forgery.make(writer)));
            PieceHeader honest = PieceHeader.parse(store.read(WireCodec.chunkId(made.getPieceHeader())));
            PieceHeader forged =
                    PieceHeader.seal(honest.record(), session, false, Chunking.DEFAULT, root, fixture.keys);
            assertThat(store.commitPiece(session, forged.frame())).isEmpty();
            made = made.toBuilder().setPieceHeader(WireCodec.bytes(forged.id())).build();
        }
    }

    /** Starts the dry run of a tree of 2^40 folders, and waits until its child has begun. */
    private Iterator<JobEvent> endless(JobOrder.Builder order) throws Exception {
        forge(writer -> {
            Reference below = writer.writeDirectory(List.of());
            for (int i = 0; i < 40; i++) {
                below = writer.writeDirectory(List.of(folder("a", "", below), folder("b", "", below)));
            }
            return below;
        });
        order.mergeFrom(granted(dir.resolve("out")).build()).getRestoreBuilder().setDryRun(true);
        Iterator<JobEvent> events = fixture.agent().run(order.build());
        Waits.await()
                .pollInterval(Duration.ofMillis(20))
                .until(() -> !children().isEmpty());
        return events;
    }

    @Test
    void aTreeIsRestoredCountedAndListed() {
        Outcome done = fixture.run(granted(dir.resolve("out")).build()).outcome;

        assertThat(done.getState()).as(done.getMessage()).isEqualTo(Outcome.State.COMPLETED);
        assertThat(dir.resolve("out/large")).hasSameBinaryContentAs(source.resolve("large"));
        assertThat(done.getTotals().getFiles()).isEqualTo(2);
        assertThat(done.getTotals().getBytesRead()).isEqualTo((24 << 20) + 5);
        assertThat(list(""))
                .extracting(entry -> entry.getPath().toStringUtf8())
                .containsExactly("deep", "deep/small", "large");
        assertThatThrownBy(() -> list("none")).hasMessageContaining("NOT_FOUND");
    }

    @Test
    void anOwnersTestIsComparedWithItsPiece() {
        Path target = dir.resolve("test");
        JobOrder.Builder order = granted(target).setOutput(fixture.agentId("WRITE:copy:test", target.toString()));

        Outcome done = fixture.run(order.build()).outcome;

        assertThat(done.getState()).as(done.getMessage()).isEqualTo(Outcome.State.COMPLETED);
        assertThat(done.getTotals().getPhase()).isEqualTo("program");
    }

    @Test
    void whatAnotherRestoreIsWritingStays() throws IOException {
        Path target = Files.createDirectory(dir.resolve("out"));
        Path unfinished = Files.createFile(target.resolve(".holdfast-" + UUID.randomUUID() + "-1"));
        JobOrder.Builder order = granted(target);
        order.getRestoreBuilder().addInclude("deep").setOverwrite(RestoreOrder.Overwrite.ALWAYS);

        assertThat(fixture.run(order.build()).outcome.getFilesTotal()).isEqualTo(1);
        assertThat(unfinished).exists();
    }

    @Test
    void aDamagedChunkCostsOneFile() {
        ChunkId middle = store.tail(LogPosition.START, 1000).stream()
                .filter(frame -> frame.kind() == FrameKind.DATA && frame.frameBytes() > 9999)
                .toList()
                .get(3)
                .id();
        store.damage(middle, 8000);

        AgentFixture.Run run = fixture.run(granted(dir.resolve("out")).build());

        assertThat(run.outcome.getState()).isEqualTo(Outcome.State.FAILED);
        assertThat(run.logOf(LogLine.Level.ERROR)).singleElement().asString().contains("damaged");
        assertThat(dir.resolve("out/deep/small")).hasContent("small");
    }

    /** This agent's own heap would hold it. */
    @Test
    void aPieceFillsNoHeapButThatOfItsChild() throws Exception {
        int depth = (int) (AgentFixture.CHILD_HEAP_BYTES >> 20);
        String user = "u".repeat(1 << 20);
        forge(writer -> {
            Reference below = writer.writeDirectory(List.of());
            for (int i = 0; i < depth; i++) {
                below = writer.writeDirectory(List.of(folder("a", user, below)));
            }
            return below;
        });
        String path = "a" + "/a".repeat(depth - 1);
        JobOrder.Builder order = granted(dir.resolve("out"));
        order.getRestoreBuilder().setFrom(path);

        assertThat(fixture.run(order.build()).outcome.getMessage()).contains("more memory");
        assertThatThrownBy(() -> list(path)).hasMessageContaining("more memory");
    }

    @Test
    void aChildThatDiesFailsItsJobAlone() throws Exception {
        Iterator<JobEvent> events = endless(JobOrder.newBuilder());

        children().forEach(ProcessHandle::destroyForcibly);

        Outcome outcome = AgentFixture.collect(events).outcome;
        assertThat(outcome.getState()).isEqualTo(Outcome.State.FAILED);
        assertThat(outcome.getMessage()).contains("exit code 137").doesNotContain("stays");
        assertThat(fixture.backup(source, "full").outcome.getState()).isEqualTo(Outcome.State.COMPLETED);
    }

    @Test
    void endlessGuestsLeaveTheAgentItsOwnTurns() throws Exception {
        var _ = endless(JobOrder.newBuilder());
        var _ = endless(JobOrder.newBuilder());
        Waits.await().pollInterval(Duration.ofMillis(20)).until(() -> children().size() >= 2);

        assertThat(fixture.backup(source, "full").outcome.getState()).isEqualTo(Outcome.State.COMPLETED);
        assertThat(children()).hasSize(2);
    }

    @Test
    void noGuestPassesForAnInterruptedRestore() throws Exception {
        String name = ".holdfast-" + UUID.randomUUID() + "-1";
        forge(writer -> writer.writeDirectory(List.of(folder(name, "", writer.writeDirectory(List.of())))));

        AgentFixture.Run run = fixture.run(granted(dir.resolve("out")).build());

        assertThat(run.logOf(LogLine.Level.ERROR)).singleElement().asString().contains("refused");
        assertThat(dir.resolve("out")).isEmptyDirectory();
    }

    @Test
    void aGuestMakesNoFolderACacheInSilence() throws Exception {
        Files.createFile(source.resolve("CACHEDIR.TAG"));
        backup = fixture.backupOrder(source, "full").build();
        made = fixture.run(backup).outcome;
        Path target = Files.createDirectory(dir.resolve("out"));
        Files.createFile(target.resolve("payroll"));
        JobOrder.Builder order = granted(target);
        order.getRestoreBuilder().setOverwrite(RestoreOrder.Overwrite.NEVER);

        assertThat(fixture.run(order.build()).logOf(LogLine.Level.WARNING))
                .singleElement()
                .asString()
                .contains("--exclude-caches");
    }

    @Test
    void aCancelReachesTheChild() throws Exception {
        JobOrder.Builder order = JobOrder.newBuilder();
        Iterator<JobEvent> events = endless(order);

        var _ = fixture.agent()
                .cancel(CancelRequest.newBuilder()
                        .setContext(fixture.context())
                        .setJob(order.getJob())
                        .build());

        assertThat(AgentFixture.collect(events).outcome.getState()).isEqualTo(Outcome.State.CANCELLED);
    }

    /** Empty files take nothing of a tmpfs, so no look at the disk stops these. */
    @Test
    void anOwnersCopyHasItsRoomInAChildToo() throws Exception {
        assumeTrue(TestTree.isRoot(), "needs root to mount");
        for (int i = 0; i < 10_000; i++) {
            Files.createFile(source.resolve("deep/" + i));
        }
        backup = fixture.backupOrder(source, "full").build();
        made = fixture.run(backup).outcome;
        Path target = Files.createDirectory(dir.resolve("disk")).resolve("copy");
        TestTree.sh(dir, "mount -t tmpfs -o size=40m none disk");
        try {
            JobOrder.Builder order = granted(target).setOutput(fixture.agentId("WRITE:copy:files", target.toString()));

            assertThat(fixture.run(order.build()).outcome.getMessage()).contains("no space left");
            assertThat(target).doesNotExist();
        } finally {
            TestTree.sh(dir, "umount --lazy disk");
        }
    }

    @Test
    void aDiskKeepsItsReserve() throws Exception {
        assumeTrue(TestTree.isRoot(), "needs root to mount");
        Path disk = Files.createDirectory(dir.resolve("disk"));
        TestTree.sh(dir, "mount -t tmpfs -o size=200m none disk; fallocate -l 170m disk/ours");
        try {
            Outcome foreign = fixture.run(granted(disk.resolve("a")).build()).outcome;
            Outcome own = fixture.run(fixture.restoreOrder(backup, made, disk.resolve("b"))
                            .build())
                    .outcome;

            assertThat(foreign.getMessage()).contains("a reserve is kept");
            assertThat(own.getState()).as(own.getMessage()).isEqualTo(Outcome.State.COMPLETED);
        } finally {
            TestTree.sh(dir, "umount --lazy disk");
        }
    }
}
