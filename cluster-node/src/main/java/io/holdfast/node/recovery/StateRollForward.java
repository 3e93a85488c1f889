package io.holdfast.node.recovery;

import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateResources;
import io.holdfast.node.stores.CatalogRowBuilder;
import io.holdfast.node.stores.Checkpoints;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.LogEntryResult;
import io.holdfast.replication.state.LogTail;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Job;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Rolls a copy of the cluster state forward by what its store shows to have happened since. Otherwise GC would treat a piece as
 * orphaned if the copy still lists its job as running. No I/O; not thread-safe.
 */
final class StateRollForward {
    private final LogTail copy;
    private final long nowMicros;
    private final Supplier<UUID> idGenerator;
    private final Consumer<String> problems;
    private ClusterState state;
    private long index;

    StateRollForward(LogTail copy, Instant now, Supplier<UUID> idGenerator, Consumer<String> problems) {
        this.copy = copy;
        this.nowMicros = Micros.of(now);
        this.idGenerator = idGenerator;
        this.problems = problems;
        this.state = copy.materialize();
        this.index = copy.lastIndex();
        if (state.pendingSwitchover().isPresent()) {
            apply(new StateCommand.SwitchAbort("its site was lost"));
        }
    }

    /** Adds a backup found in the store unless the cluster state has it. Always returns true: every backup gets a catalog row. */
    boolean addBackup(CatalogRowBuilder.Found found) {
        if (found.kind() == CatalogRowBuilder.Kind.RECORDED) {
            return true;
        }
        CatalogRecord row = found.row().record();
        if (state.resource(row.client()).isEmpty()) {
            addClient(found.header());
        }
        StateQueries.of(state)
                .client(row.client())
                .ifPresent(client -> apply(new StateCommand.PieceRecovered(job(found, client.view()), copy.lineage())));
        return true;
    }

    private JobRecord job(CatalogRowBuilder.Found found, ClientResource client) {
        if (Checkpoints.isCheckpoint(found.header())) {
            return Checkpoints.jobOf(state, found.row()).orElseThrow();
        }
        CatalogRecord row = found.row().record();
        UUID id = found.header().job();
        Job job = state.job(id).map(JobRecord::job).orElseGet(() -> JobPlanner.reconstructBackup(row, client, id));
        return new JobRecord(
                job,
                "backup",
                row.client(),
                row.type().substring(row.type().indexOf('/') + 1),
                state.epoch(),
                row.backupTimeMicros(),
                JobState.COMPLETE_WITH_WARNINGS,
                nowMicros,
                Optional.of(row),
                Optional.of(found.row().header()),
                new JobTotals(CatalogRowBuilder.fileCount(row), 0, row.sizeBytes(), 0, 0, 0, 1),
                "Found in the store by a recovery; what its agent had reported is not known.",
                EndReason.OTHER,
                Optional.empty(),
                0,
                true,
                0,
                Optional.empty(),
                Optional.empty());
    }

    /**
     * Adds a placeholder client, which a restore needs for the dedup domain. Its policy is unknown, so a hold protects its
     * backups.
     */
    private void addClient(PieceHeader header) {
        CatalogRecord row = header.record();
        Optional<String> key = StateResources.all(state, Resource.Type.DOMAIN_KEY)
                .map(DomainKeyResource::of)
                .filter(k -> k.domain().equals(header.domain()))
                .map(DomainKeyResource::name)
                .findFirst();
        List<VersionedResource> groups = state.resources(Resource.Type.GROUP);
        if (key.isEmpty() || groups.isEmpty()) {
            problems.accept(
                    "Backup %s cannot be restored: the saved cluster state has neither its client %s nor a key and a group for it."
                            .formatted(row.piece(), row.clientName()));
            return;
        }
        String name = "found-" + row.client();
        apply(new StateCommand.PutResource(
                new ClientResource(
                                name,
                                Endpoint.of(name + ".invalid", 1),
                                Optional.empty(),
                                List.of("/"),
                                false,
                                row.owner(),
                                key.get(),
                                groups.getFirst().resource().name(),
                                Optional.empty(),
                                true,
                                BackupRules.NONE,
                                Optional.empty(),
                                false,
                                ClientResource.DEFAULT_AWAY_LIMIT,
                                false,
                                false,
                                false)
                        .toResource(row.client()),
                StateCommand.MUST_NOT_EXIST));
        apply(new StateCommand.HoldAdd(
                idGenerator.get(),
                Optional.empty(),
                Optional.of(row.client()),
                "recovery",
                "the policy of client " + row.clientName() + " is not known"));
        problems.accept(
                "Client %s is not in the saved cluster state: add it again. Its backups are held under the name %s, and can be restored with the passphrase."
                        .formatted(row.clientName(), name));
    }

    /** @param absent the jobs whose backups the vault has not given */
    void loseBothSites(List<JobRecord> absent) {
        state = state.withBothSitesLost(absent);
    }

    /** Applies a command, and reports a refusal as a problem. */
    void apply(StateCommand command) {
        LogEntryResult applied =
                state.apply(new CommandEntry(idGenerator.get(), state.epoch(), nowMicros, command), ++index);
        state = applied.state();
        if (applied.reply() instanceof CommandReply.Refused refused) {
            problems.accept(refused.message());
        }
    }

    /** Returns the updated state at the copy's original log position, so that a returning node reports every later entry. */
    LogTail tail() {
        return tailWith(state.withRecoveryTime(nowMicros));
    }

    /** Like {@link #tail}, for a node's own complete log, so expiry is not paused. */
    LogTail completeTail() {
        return tailWith(state);
    }

    private LogTail tailWith(ClusterState end) {
        return LogTail.of(copy.lineage(), copy.lastTerm(), copy.lastIndex(), end, List.of());
    }

    ClusterState state() {
        return state;
    }
}
