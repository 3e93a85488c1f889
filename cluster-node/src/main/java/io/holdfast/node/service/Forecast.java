package io.holdfast.node.service;

import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.RetentionView;
import io.holdfast.node.jobs.Quota;
import io.holdfast.node.state.RecordView;
import io.holdfast.node.view.ScheduledBackups;
import io.holdfast.node.view.Views;
import io.holdfast.replication.state.Applied;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.Command;
import io.holdfast.replication.state.Entry;
import io.holdfast.replication.state.Reply;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;

/** What changes of the resource DB cost: one record compared with the one that it would become. Pure. */
final class Forecast {
    private Forecast() {}

    /** A copy of the record that takes commands as the record would. */
    static final class Trial {
        private final long nowMicros;
        private ClusterState state;
        private long index;

        Trial(ClusterState state, Instant now) {
            this.state = state;
            this.nowMicros = ChronoUnit.MICROS.between(Instant.EPOCH, now);
            this.index = Long.MAX_VALUE / 2;
        }

        ClusterState state() {
            return state;
        }

        void take(String what, Command command, List<ForecastView.Refusal> refused) {
            Entry entry = new Entry(new UUID(0, index), state.epoch(), nowMicros, command);
            Applied applied = state.apply(entry, index++);
            state = applied.state();
            if (applied.reply() instanceof Reply.Refused refusal) {
                refused.add(new ForecastView.Refusal(what, refusal.message(), refusal.next()));
            }
        }
    }

    /** By client, the pieces that expire after a change, at one site at least, and did not there before. */
    static List<ForecastView.Ending> ending(
            List<RetentionView.Piece> before, List<RetentionView.Piece> after) {
        Map<UUID, Set<String>> known = new HashMap<>();
        before.forEach(p -> known.put(p.piece(), expires(p)));
        Map<String, List<RetentionView.Piece>> ending = new TreeMap<>();
        for (RetentionView.Piece piece : after) {
            Set<String> now = expires(piece);
            now.removeAll(known.getOrDefault(piece.piece(), Set.of()));
            if (!now.isEmpty()) {
                ending.computeIfAbsent(piece.clientName(), _ -> new ArrayList<>()).add(piece);
            }
        }
        return ending.entrySet().stream()
                .map(e -> {
                    List<Long> times =
                            e.getValue().stream()
                                    .map(p -> p.backupTime().micros())
                                    .sorted()
                                    .toList();
                    return new ForecastView.Ending(
                            e.getKey(),
                            times.size(),
                            Moment.of(times.getFirst()),
                            Moment.of(times.getLast()));
                })
                .toList();
    }

    private static Set<String> expires(RetentionView.Piece piece) {
        return piece.sites().stream()
                .filter(s -> s.verdict().equals("EXPIRE"))
                .map(RetentionView.AtSite::site)
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** Names of the clients that a schedule backs up before a change, and none after it. */
    static List<String> stopped(RecordView before, RecordView after) {
        Set<String> stopped = new TreeSet<>(ScheduledBackups.names(before));
        stopped.removeAll(ScheduledBackups.names(after));
        return List.copyOf(stopped);
    }

    /** Sources that clients have before a change, and that are in none of theirs after it. */
    static List<String> dropped(RecordView before, RecordView after) {
        List<String> dropped = new ArrayList<>();
        for (RecordView.Client client : before.clients()) {
            after.client(client.id())
                    .map(RecordView.Client::view)
                    .filter(now -> !now.retired())
                    .ifPresent(now ->
                            client.view().sources().stream()
                                    .filter(was ->
                                            now.sources().stream()
                                                    .noneMatch(s -> ClientResource.isIn(was, s)))
                                    .map(was -> was + " of client " + now.name())
                                    .forEach(dropped::add));
        }
        return dropped;
    }

    /** Endpoints in use that DR can dial before a change, and not after it. */
    static List<String> unreachable(RecordView before, RecordView after) {
        return Views.unmapped(after, Site.DR).stream()
                .map(IdentifierView::logical)
                .filter(logical ->
                        before.view(Identifier.parse(logical), Site.DR).physical() != null)
                .sorted()
                .toList();
    }

    /** A sentence when clients get a lock, or lose their quota under one: nobody can delete their flood in time. */
    static Optional<String> unbounded(RecordView before, RecordView after) {
        List<String> names =
                after.clients().stream()
                        .filter(now -> isUnbounded(after, now))
                        .filter(now ->
                                before.client(now.id())
                                        .filter(was -> isUnbounded(before, was))
                                        .isEmpty())
                        .map(client -> client.view().name())
                        .sorted()
                        .toList();
        return names.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "Locked and without a quota: "
                                + Harm.some(names)
                                + ". If one of them is compromised, it can fill 95 % of a disk, or a bucket without limit, and nothing can be deleted until the lock ends. Set --quota SIZE.");
    }

    private static boolean isUnbounded(RecordView record, RecordView.Client client) {
        return !record.policy(client).lock().isZero()
                && !client.view().isDevice()
                && !client.view().retired()
                && Quota.limit(record, client).isEmpty();
    }

    /** Policies that lock for longer than before, with their locks. */
    static List<String> locked(RecordView before, RecordView after) {
        return after.state().resources(Resource.Type.POLICY).stream()
                .map(r -> PolicyResource.of(r.resource()))
                .filter(p ->
                        before.state()
                                        .resource(Resource.Type.POLICY, p.name())
                                        .map(r -> PolicyResource.of(r.resource()).lock())
                                        .orElse(java.time.Duration.ZERO)
                                        .compareTo(p.lock())
                                < 0)
                .map(p -> p.name() + " for " + io.holdfast.standard.Retention.of(p.lock()))
                .toList();
    }
}
