package io.holdfast.node.stores;

import io.holdfast.node.api.LinkView;
import io.holdfast.node.api.Moment;
import io.holdfast.replication.ship.FrameShipper;
import io.holdfast.replication.ship.ShipFlow;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.LinkResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Divides the link's rate among a site's stores, and estimates when their backlog will have been sent. Pure. */
final class LinkPlanner {
    private static final Duration FORECAST_HORIZON = Duration.ofDays(366);

    private LinkPlanner() {}

    /** The limits in force: none during a switchover, since no job starts until the other site has caught up. */
    static LinkResource limits(ClusterState state) {
        return state.resource(Resource.Type.LINK, LinkResource.NAME)
                .filter(_ -> state.pendingSwitchover().isEmpty())
                .map(link -> LinkResource.of(link.resource()))
                .orElse(LinkResource.UNLIMITED);
    }

    /**
     * One store's bytes per second: an equal share among those that send.
     *
     * @param others the last reports of the site's other stores
     */
    static long rateShare(LinkResource link, Instant now, List<ShipFlow> others) {
        long senders = 1 + others.stream().filter(ShipFlow::sending).count();
        return link.rateAt(now).map(rate -> rate / senders).orElse(FrameShipper.NO_LIMIT);
    }

    /** @param stores the reports of the sending site's stores, by address; empty for a store that does not report */
    static LinkView view(LinkResource link, Site to, Instant now, Map<String, Optional<ShipFlow>> stores) {
        Long limit = link.rateAt(now).orElse(null);
        boolean office = link.isOfficeTime(now);
        for (var store : new TreeMap<>(stores).entrySet()) {
            if (store.getValue().isEmpty()) {
                return new LinkView(
                        to.word(),
                        limit,
                        office,
                        null,
                        null,
                        "storage " + store.getKey() + " does not report its backlog");
            }
        }
        List<ShipFlow> laggingFlows = stores.values().stream()
                .flatMap(Optional::stream)
                .filter(flow -> flow.backlogBytes() > 0)
                .toList();
        long backlogBytes =
                laggingFlows.stream().mapToLong(ShipFlow::backlogBytes).sum();
        if (laggingFlows.isEmpty()) {
            return new LinkView(to.word(), limit, office, 0L, null, null);
        }
        Estimate estimate = estimate(link, now, laggingFlows, backlogBytes);
        return new LinkView(
                to.word(),
                limit,
                office,
                backlogBytes,
                estimate instanceof At(Instant time) ? Moment.at(time) : null,
                estimate instanceof Unknown(String why) ? why : null);
    }

    private sealed interface Estimate {}

    private record At(Instant time) implements Estimate {}

    private record Unknown(String why) implements Estimate {}

    /** Estimates when the backlog will have been sent, applying the rate limits of office hours and nights in turn. */
    private static Estimate estimate(LinkResource link, Instant now, List<ShipFlow> laggingFlows, long backlogBytes) {
        if (!laggingFlows.stream().allMatch(ShipFlow::moving)) {
            return new Unknown("replication is not making progress");
        }
        // A store that keeps running into its limit shows that the link carries that much.
        long proven = laggingFlows.stream().anyMatch(ShipFlow::limited)
                ? link.rateAt(now).orElse(0L)
                : 0;
        long measured = laggingFlows.stream().allMatch(flow -> flow.linkSpeed() > 0)
                ? laggingFlows.stream().mapToLong(ShipFlow::linkSpeed).sum()
                : 0;
        if (proven == 0 && measured == 0) {
            return new Unknown("the speed has not been measured yet");
        }
        Instant horizon = now.plus(FORECAST_HORIZON);
        double left = backlogBytes;
        for (Instant from = now; from.isBefore(horizon); ) {
            Optional<Long> limit = link.rateAt(from);
            if (limit.isEmpty() && measured == 0) {
                return new Unknown("the speed outside office hours has not been measured yet");
            }
            long speed =
                    Math.min(limit.orElse(Long.MAX_VALUE), measured == 0 ? Long.MAX_VALUE : Math.max(measured, proven));
            Instant until = link.nextChange(from).orElse(horizon);
            double fits = Duration.between(from, until).toMillis() / 1e3 * speed;
            if (left <= fits) {
                return new At(from.plusMillis((long) (left / speed * 1e3)));
            }
            left -= fits;
            from = until;
        }
        return new Unknown("it would take more than a year");
    }
}
