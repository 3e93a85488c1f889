package io.holdfast.node.service.resources;

import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.RetentionView;
import io.holdfast.node.health.BackupFreshness;
import io.holdfast.node.jobs.ClientUploadQuota;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateResources;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.LogEntryResult;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Micros;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.standard.SourcePattern;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Computes the impact of changes to the resource DB, by comparing the cluster state before and after. Pure. */
final class ChangeImpactAnalyzer {
    private ChangeImpactAnalyzer() {}

    /** Applies commands to a private copy of the cluster state. */
    static final class DryRun {
        private final long nowMicros;
        private ClusterState state;
        private long index;

        DryRun(ClusterState state, Instant now) {
            this.state = state;
            this.nowMicros = Micros.of(now);
            this.index = Long.MAX_VALUE / 2;
        }

        ClusterState state() {
            return state;
        }

        void apply(String label, StateCommand command, List<ForecastView.Refusal> refused) {
            CommandEntry entry = new CommandEntry(new UUID(0, index), state.epoch(), nowMicros, command);
            LogEntryResult applied = state.apply(entry, index++);
            state = applied.state();
            if (applied.reply() instanceof CommandReply.Refused refusal) {
                refused.add(new ForecastView.Refusal(label, refusal.message(), refusal.next()));
            }
        }
    }

    /** Returns, per client, the backups that the change newly expires at one or both sites. */
    static List<ForecastView.Ending> newlyExpiring(List<RetentionView.Piece> before, List<RetentionView.Piece> after) {
        Map<UUID, Set<String>> known = new HashMap<>();
        before.forEach(p -> known.put(p.piece(), expiringSites(p)));
        Map<String, LongSummaryStatistics> ending = new TreeMap<>();
        for (RetentionView.Piece piece : after) {
            Set<String> now = expiringSites(piece);
            now.removeAll(known.getOrDefault(piece.piece(), Set.of()));
            if (!now.isEmpty()) {
                ending.computeIfAbsent(piece.clientName(), _ -> new LongSummaryStatistics())
                        .accept(piece.backupTime().micros());
            }
        }
        return ending.entrySet().stream()
                .map(e -> new ForecastView.Ending(
                        e.getKey(),
                        (int) e.getValue().getCount(),
                        Moment.of(e.getValue().getMin()),
                        Moment.of(e.getValue().getMax())))
                .toList();
    }

    /**
     * Returns the old policies' verdicts against which a change is measured. A shortened retention takes time also from a backup
     * that would have expired within the forecast, so its client's verdicts are today's.
     */
    static List<RetentionView.Piece> baseline(
            StateQueries before, StateQueries after, List<RetentionView.Piece> today, List<RetentionView.Piece> later) {
        Set<String> shortened = before.clients().stream()
                .filter(was -> after.client(was.id())
                        .filter(now -> isShorter(after.policy(now), before.policy(was)))
                        .isPresent())
                .map(StateQueries.Client::name)
                .collect(Collectors.toSet());
        return Stream.concat(
                        today.stream().filter(piece -> shortened.contains(piece.clientName())),
                        later.stream().filter(piece -> !shortened.contains(piece.clientName())))
                .toList();
    }

    private static boolean isShorter(PolicyResource next, PolicyResource old) {
        return Stream.of(Site.LOCAL, Site.DR)
                .anyMatch(site -> next.retentionAt(site).isSurelyShorterThan(old.retentionAt(site)));
    }

    private static Set<String> expiringSites(RetentionView.Piece piece) {
        return piece.sites().stream()
                .filter(s -> s.verdict().equals("EXPIRE"))
                .map(RetentionView.AtSite::site)
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** Returns the names of the clients that are no longer scheduled after the change. */
    static List<String> unscheduledClients(StateQueries before, StateQueries after) {
        Set<String> stopped = new TreeSet<>(BackupFreshness.scheduledClientNames(before));
        stopped.removeAll(BackupFreshness.scheduledClientNames(after));
        return List.copyOf(stopped);
    }

    /** Returns the sources that their clients no longer back up after the change. */
    static List<String> droppedSources(StateQueries before, StateQueries after) {
        List<String> dropped = new ArrayList<>();
        for (StateQueries.Client client : before.clients()) {
            ClientResource now =
                    after.client(client.id()).map(StateQueries.Client::view).orElse(null);
            if (now != null && !now.retired()) {
                Optional<SourcePattern> pattern = SourcePattern.in(now.sources());
                for (String was :
                        FoundGuests.expand(before.state(), client, client.view().allSources())) {
                    if (!now.allSources().contains(was)
                            && now.sources().stream().noneMatch(s -> ClientResource.isIn(was, s))
                            && pattern.flatMap(all -> all.nameIn(was)).isEmpty()) {
                        dropped.add(was + " of client " + now.name());
                    }
                }
            }
        }
        return dropped;
    }

    /** Returns the endpoints in use that DR can no longer reach after the change. */
    static List<String> newlyUnreachable(StateQueries before, StateQueries after) {
        return ApiViewFactory.unmappedIdentifiers(after, Site.DR).stream()
                .map(IdentifierView::logical)
                .filter(logical ->
                        before.view(Identifier.parse(logical), Site.DR).physical() != null)
                .sorted()
                .toList();
    }

    /** Warns about clients that end up with a retention lock but no quota: nobody could delete a flood of their backups. */
    static Optional<String> missingQuotaWarning(StateQueries before, StateQueries after) {
        List<String> names = after.clients().stream()
                .filter(now -> isLockedWithoutQuota(after, now))
                .filter(now -> before.client(now.id())
                        .filter(was -> isLockedWithoutQuota(before, was))
                        .isEmpty())
                .map(client -> client.name())
                .sorted()
                .toList();
        return names.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "Locked and without a quota: "
                                + DestructiveChanges.abbreviate(names)
                                + ". If one of them is compromised, it can fill 95 % of a disk, or a bucket without limit, and nothing can be deleted until the lock ends. Set --quota SIZE.");
    }

    private static boolean isLockedWithoutQuota(StateQueries queries, StateQueries.Client client) {
        PolicyResource policy = queries.policy(client);
        // An expiry waits for a week in any case.
        return (policy.lockUntilExpiry() || policy.lock().compareTo(Duration.ofDays(7)) > 0)
                && !client.view().isDevice()
                && !client.view().retired()
                && ClientUploadQuota.limit(queries, client).isEmpty();
    }

    /** Describes the policies whose retention lock becomes longer. */
    static List<String> extendedLocks(StateQueries before, StateQueries after) {
        return StateResources.all(after.state(), Resource.Type.POLICY)
                .map(PolicyResource::of)
                .filter(PolicyResource::locks)
                .filter(p -> before.state()
                        .resource(Resource.Type.POLICY, p.name())
                        .filter(r -> PolicyResource.of(r.resource()).locksAllOf(p))
                        .isEmpty())
                .map(p -> p.name() + " " + p.lockText())
                .toList();
    }
}
