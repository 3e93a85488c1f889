package io.holdfast.harness.bug;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Bugs that the harness must find. Each is a patch that is compiled for one cluster; the product has no switch for it. */
public enum PlantedBug {
    NO_FSYNC("a store acknowledges data without fsync"),
    NO_EPOCH_CHECK("a storage accepts orders of any epoch"),
    ACK_WITHOUT_PROMISE("DR acknowledges the old site during a failover, because its promise comes late"),
    SWEEP_AFTER_ONE_MARK("a sweep deletes what only one mark has found"),
    OUTBOX_OUTSIDE_TRANSACTION("a catalog row and its outbox row are committed separately");

    private final String description;

    PlantedBug(String description) {
        this.description = description;
    }

    public String description() {
        return description;
    }

    /** Compiles the bug into a jar in this folder, for a server's {@code -javaagent}. */
    public Path compile(Path folder) throws IOException {
        return SourcePatch.compile(patches(), folder);
    }

    private List<SourcePatch> patches() {
        return switch (this) {
            case NO_FSYNC ->
                List.of(new SourcePatch("libs/chunk-store", "chunk/folder/DiskIo.java", "file.getFD().sync();", ""));
            case NO_EPOCH_CHECK ->
                List.of(new SourcePatch(
                        "libs/storage-service",
                        "storage/service/StorageService.java",
                        "contextCheck.accept(",
                        "contextCheck.acceptStale("));
            // The promise is saved late, so DR reads its log first. The pause after that simulates
            // a large log.
            case ACK_WITHOUT_PROMISE ->
                List.of(
                        new SourcePatch(
                                "replication",
                                "replication/site/SiteAckSender.java",
                                "if (epoch.compareTo(promise) > 0) {",
                                "if (false) {"),
                        new SourcePatch(
                                "server/coordinator",
                                "node/site/SiteStateMachineDriver.java",
                                "switchSteps.readTails(epoch, members);",
                                "switchSteps.readTails(epoch, members); Thread.sleep(1500);"),
                        new SourcePatch(
                                "server/coordinator",
                                "node/site/SiteStateMachineDriver.java",
                                "switchSteps.persistPromise(epoch, candidate);",
                                """
                                    if (state.role() != SiteRole.SEALING) switchSteps.persistPromise(epoch, candidate);
                                    else runForSwitch("promise", () -> { Thread.sleep(2000); switchSteps.persistPromise(epoch, candidate); });
                                    """));
            case SWEEP_AFTER_ONE_MARK ->
                List.of(
                        new SourcePatch(
                                "libs/chunk-store",
                                "chunk/gc/GcStateMachine.java",
                                "|| !rules.secondMark()",
                                "|| true"),
                        new SourcePatch(
                                "server/coordinator",
                                "node/retention/GcScheduler.java",
                                "marks.stream().anyMatch(Fossils::confirmed)",
                                "!marks.isEmpty()"));
            // The pause simulates a slow disk between the two commits.
            case OUTBOX_OUTSIDE_TRANSACTION ->
                List.of(
                        new SourcePatch(
                                "catalog-replica",
                                "catalog/CatalogChangeApplier.java",
                                "private long appendToOutbox(",
                                "long appendToOutbox("),
                        new SourcePatch(
                                "catalog-replica",
                                "catalog/CatalogDatabase.java",
                                "return write(epoch, tx -> tx.record(row));",
                                """
                                    if (!write(epoch, tx -> tx.putRow(row, false))) return write(epoch, tx -> tx.record(row));
                                    java.util.concurrent.locks.LockSupport.parkNanos(6_000_000_000L);
                                    return write(epoch, tx -> tx.appendToOutbox(new CatalogChange.Recorded(row)));
                                    """));
        };
    }
}
