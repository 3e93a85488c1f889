package io.holdfast.node.health;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.init.ClientRotation;
import io.holdfast.node.init.RetiredDomainKeys;
import io.holdfast.node.schedule.BackupStartTimes;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.PendingExpiry;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Micros;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.RehearsalResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/** Reports what lets a loss go unnoticed: nobody to tell, no proof of a failover, and backups that are about to go. Pure. */
public final class ProtectionHealthChecks {
    /** The number of backups that operators expire, from which on that is reported. */
    private static final int MASS_EXPIRY = 10;

    /** A changed retention waits for a week, and then expires all that it no longer keeps at once. */
    private static final Duration CHANGE_TAKES_EFFECT_WITHIN =
            Duration.ofDays(7).plusHours(2);

    private static final Duration REHEARSAL_GRACE = Duration.ofDays(1);

    private ProtectionHealthChecks() {}

    /** A cluster without clients has nothing to lose. */
    public static List<Fact> facts(StateQueries queries, Instant now) {
        ClusterState state = queries.state();
        return Stream.concat(
                        massExpiry(queries).stream(),
                        queries.clients().isEmpty()
                                ? Stream.empty()
                                : Stream.concat(noAlert(state).stream(), rehearsal(queries, now).stream()))
                .toList();
    }

    /** Names the settings of a new cluster that this one lacks. They may be meant, so they need no attention. */
    public static List<String> notes(StateQueries queries) {
        List<String> notes = new ArrayList<>();
        Set<String> unlocked = new TreeSet<>();
        Set<String> withoutRpo = new TreeSet<>();
        for (StateQueries.Client client : queries.clients()) {
            PolicyResource policy;
            try {
                policy = queries.policy(client);
            } catch (ApiException _) {
                continue; // its group or policy is gone, which is reported elsewhere
            }
            if (!policy.locks()) {
                unlocked.add(policy.name());
            }
            if (client.view().critical() && policy.rpoOf(true).isEmpty()) {
                withoutRpo.add(policy.name());
            }
        }
        if (!unlocked.isEmpty()) {
            notes.add(
                    "Backups of policy %s are not locked, so an administrator can delete them. Next: holdfast policy set NAME --lock P7D"
                            .formatted(String.join(", ", unlocked)));
        }
        if (!withoutRpo.isEmpty()) {
            notes.add("Critical clients of policy %s have no RPO. Next: holdfast policy set NAME --critical-rpo 4h"
                    .formatted(String.join(", ", withoutRpo)));
        }
        if (queries.state().isSeeded()
                && !queries.state().hasOneSite()
                && rehearsalSchedules(queries.state()).findAny().isEmpty()) {
            notes.add("No rehearsal is scheduled. Next: holdfast rehearse schedule weekly --cron '0 4 * * 0'");
        }
        List<String> unrotated = unrotatedClients(queries);
        if (!unrotated.isEmpty()) {
            notes.add("A key rotation is unfinished: it has not reached %s, such as %s. Next: holdfast key rotate"
                    .formatted(Counts.of(unrotated.size(), "client"), unrotated.getFirst()));
        }
        return notes;
    }

    /** The clients that were given their keys before their dedup domain was retired. */
    private static List<String> unrotatedClients(StateQueries queries) {
        Map<String, Resource> keysByName = new HashMap<>();
        Map<UUID, Long> retiredMicros = new HashMap<>();
        StateResources.all(queries.state(), Resource.Type.DOMAIN_KEY).forEach(key -> {
            keysByName.put(key.name(), key);
            RetiredDomainKeys.successor(key)
                    .ifPresent(id -> retiredMicros.merge(id, BackupStartTimes.addedMicros(key.id()), Math::max));
        });
        return queries.clients().stream()
                .filter(client -> {
                    Resource key = keysByName.get(client.view().domainKey());
                    Long retired = key == null ? null : retiredMicros.get(key.id());
                    return key != null
                            && retired != null
                            && !ClientRotation.seemsInDomain(
                                    queries.state()
                                            .resource(client.id())
                                            .orElseThrow()
                                            .resource(),
                                    DomainKeyResource.of(key).domain(),
                                    Micros.toInstant(retired));
                })
                .map(StateQueries.Client::name)
                .toList();
    }

    private static Optional<Fact> noAlert(ClusterState state) {
        return StateResources.all(state, Resource.Type.ALERT)
                        .map(AlertResource::of)
                        .anyMatch(alert ->
                                alert.owner().isEmpty() && alert.group().isEmpty())
                ? Optional.empty()
                : Optional.of(Fact.stated(
                        "no-alert",
                        "cluster",
                        "Nobody is notified of problems: no alert covers the whole cluster",
                        "holdfast alert add --help"));
    }

    private static Optional<Fact> massExpiry(StateQueries queries) {
        List<PendingExpiry> pending = queries.state().pendingExpiries().stream()
                .filter(one ->
                        one.piece().isPresent() && (!one.isFromRetention() || followsChangeOfRetention(queries, one)))
                .toList();
        if (pending.size() < MASS_EXPIRY) {
            return Optional.empty();
        }
        return Optional.of(Fact.stated(
                "mass-expiry",
                "cluster",
                "%s will be deleted from %s on, by request of %s. Until then that can be taken back"
                        .formatted(
                                Counts.of(pending.size(), "backup"),
                                HealthChecks.formatTime(pending.stream()
                                        .mapToLong(PendingExpiry::dueMicros)
                                        .min()
                                        .orElseThrow()),
                                String.join(
                                        ", ",
                                        pending.stream()
                                                .map(PendingExpiry::who)
                                                .distinct()
                                                .toList())),
                "holdfast undelete"));
    }

    private static boolean followsChangeOfRetention(StateQueries queries, PendingExpiry expiry) {
        long changed =
                queries.retentionChangedMicros(expiry.piece().orElseThrow().client());
        return changed != 0 && expiry.timeMicros() - changed < Micros.of(CHANGE_TAKES_EFFECT_WITHIN);
    }

    private static Optional<Fact> rehearsal(StateQueries queries, Instant now) {
        ClusterState state = queries.state();
        if (state.hasOneSite() || queries.activeSite() != Site.LOCAL) {
            return Optional.empty();
        }
        Optional<Resource> newest =
                StateResources.all(state, Resource.Type.REHEARSAL).max(Comparator.comparing(Resource::name));
        if (newest.map(report -> RehearsalView.Verdict.valueOf(
                        RehearsalResource.of(report).verdict()))
                .equals(Optional.of(RehearsalView.Verdict.FAILED))) {
            return Optional.of(Fact.stated(
                    "rehearsal-failed",
                    "cluster",
                    "The last rehearsal has failed, so a failover may fail too",
                    "holdfast rehearse list"));
        }
        long last =
                newest.map(report -> BackupStartTimes.addedMicros(report.id())).orElse(0L);
        return rehearsalSchedules(state)
                .map(schedule -> nextStart(schedule, last))
                .min(Comparator.naturalOrder())
                .filter(due -> due.plus(REHEARSAL_GRACE).isBefore(now))
                .map(due -> Fact.stated(
                        "rehearsal-due",
                        "cluster",
                        "No rehearsal has ended since one was due at " + HealthChecks.formatTime(Micros.of(due)),
                        "holdfast rehearse"));
    }

    private static Instant nextStart(Resource resource, long lastMicros) {
        ScheduleResource schedule = ScheduleResource.of(resource);
        long since = Math.max(lastMicros, BackupStartTimes.addedMicros(resource.id()));
        return schedule.cron()
                .next(Micros.toInstant(since).atZone(schedule.zone()))
                .toInstant();
    }

    private static Stream<Resource> rehearsalSchedules(ClusterState state) {
        return StateResources.all(state, Resource.Type.SCHEDULE)
                .filter(schedule -> ScheduleResource.of(schedule).isOfRehearsals());
    }
}
