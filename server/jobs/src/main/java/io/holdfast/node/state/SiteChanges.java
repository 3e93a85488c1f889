package io.holdfast.node.state;

import io.holdfast.node.api.Moment;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.EpochRecord;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** The failovers and switchovers of the cluster state. Pure. */
public final class SiteChanges {
    private SiteChanges() {}

    /** Oldest first. An epoch in which the same site goes on, as after a restart, is none. */
    public static List<EpochRecord> of(ClusterState state) {
        List<EpochRecord> epochs = state.epochs();
        return IntStream.range(1, epochs.size())
                .filter(i -> epochs.get(i).change().epoch().site()
                        != epochs.get(i - 1).change().epoch().site())
                .mapToObj(epochs::get)
                .toList();
    }

    /** When the lost site was last heard of; empty when unknown. */
    public static Optional<Moment> lastContact(EpochRecord failover) {
        return Optional.of(failover.change().lastContactMicros())
                .filter(micros -> micros > 0)
                .map(Moment::of);
    }
}
