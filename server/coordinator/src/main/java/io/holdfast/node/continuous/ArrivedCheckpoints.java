package io.holdfast.node.continuous;

import com.google.common.base.Suppliers;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.LossLedgerView.SourcePoint;
import io.holdfast.node.api.Moment;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** How far the unlisted continuous jobs have reached this site's store. Only the leader hears their agents, and it may be lost. Thread-safe. */
public final class ArrivedCheckpoints {
    /** What is only shown must neither hold up a failover for longer, nor make it fail. */
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final Supplier<StateQueries> queries;
    private final Site site;
    private final Supplier<Map<UUID, Instant>> byJob;

    ArrivedCheckpoints(Supplier<StateQueries> queries, CheckpointAdopter adopter, Site site) {
        this.queries = queries;
        this.site = site;
        this.byJob = Suppliers.memoizeWithExpiration(
                () -> CompletableFuture.supplyAsync(
                                () -> adopter.coverageOfUnlistedJobs(queries.get(), site), Thread::startVirtualThread)
                        .completeOnTimeout(Map.of(), TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .exceptionally(_ -> Map.of())
                        .join(),
                TIMEOUT);
    }

    Site site() {
        return site;
    }

    /** The newest moment that this site can restore of a job that is open or was interrupted; empty if unknown. */
    Optional<Instant> of(JobRecord job) {
        return Optional.ofNullable(byJob.get().get(job.id()));
    }

    /** Completes the ledger of a failover to this site. */
    public LossLedgerView addTo(LossLedgerView ledger) {
        return ledger.withSources(point -> point.shipsWal() ? addTo(point) : point);
    }

    private SourcePoint addTo(SourcePoint point) {
        StateQueries now = queries.get();
        return now.clients().stream()
                .filter(client -> client.name().equals(point.clientName()))
                .findFirst()
                .flatMap(client -> ContinuousJobRules.of(now.state(), client.id(), point.source())
                        .inService(now.state(), client)
                        .unlistedJob())
                .flatMap(this::of)
                .map(until -> new SourcePoint(point.clientName(), point.source(), Moment.at(until), false))
                .orElse(point);
    }
}
