package io.holdfast.node.service.status;

import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.health.VaultHealthChecks;
import io.holdfast.node.site.PeerMonitor;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.vaults.VaultFeeders;
import io.holdfast.node.view.BackupCopies;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * What this node knows of the backups' copies, from memory.
 *
 * @param isProtected whether a job's backup may be shown as DR_PROTECTED
 */
public record CopyMonitor(
        Site site,
        Supplier<StateQueries> queries,
        VaultFeeders vaults,
        PeerMonitor peerMonitor,
        BooleanSupplier isLeader,
        Predicate<JobRecord> isProtected,
        InstantSource clock)
        implements HealthSource {

    public BackupCopies copies(StateQueries now) {
        return new BackupCopies(
                now,
                peerMonitor
                        .unreachableSinceMicros(site.peer())
                        .map(since -> Map.of(site.peer(), since))
                        .orElse(Map.of()),
                vaults.views(),
                isLeader.getAsBoolean() ? vaults::copiesOf : _ -> List.of());
    }

    @Override
    public Stream<Fact> facts() {
        return isLeader.getAsBoolean()
                ? VaultHealthChecks.facts(copies(queries.get()), isProtected, Micros.now(clock)).stream()
                : Stream.empty();
    }
}
