package io.holdfast.node.schedule;

import io.holdfast.node.api.Requests;
import io.holdfast.node.jobs.StorageCapacity;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Endpoint;
import java.time.InstantSource;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The leader around a {@link JobScheduler}, with answers that a test can change between rounds. */
public final class FakeLeader {
    Consumer<Requests.Backup> start;
    Predicate<UUID> isAtWork = _ -> true;
    boolean isReading = true;
    Predicate<UUID> isConnected = _ -> false;
    Set<Endpoint> silentCatalogs = Set.of();
    StorageCapacity capacity = StorageCapacity.UNKNOWN;

    public FakeLeader(Consumer<Requests.Backup> start) {
        this.start = start;
    }

    public JobScheduler scheduler(Supplier<ClusterState> state, InstantSource clock) {
        return new JobScheduler(
                state,
                clock,
                backup -> start.accept(backup),
                _ -> {},
                job -> isAtWork.test(job),
                _ -> isReading,
                client -> isConnected.test(client),
                () -> silentCatalogs,
                _ -> capacity);
    }
}
