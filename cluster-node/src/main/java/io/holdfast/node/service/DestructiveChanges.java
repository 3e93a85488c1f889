package io.holdfast.node.service;

import io.holdfast.agent.packages.SignedAdminStatement;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.node.init.EscrowedClientSecrets;
import io.holdfast.node.jobs.ClientUploadQuota;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.CronSchedule;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ScheduleResource;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Finds the changes to the resource DB that may destroy data or protection. Stricter than the impact preview: anything not provably
 * harmless counts. Pure; cost is proportional to clients times changed plans.
 */
public final class DestructiveChanges {
    private static final int NAMED = 10;

    /** Schedules are compared from a fixed date, so that the result is the same at approval time. */
    private static final Instant SOME_DAY = Instant.parse("2024-01-01T00:00:00Z");

    private static final int DAYS = 400;

    /** Resource types that affect many clients at once. */
    private static final Set<Resource.Type> PLANS =
            Set.of(Resource.Type.GROUP, Resource.Type.POLICY, Resource.Type.SCHEDULE);

    private final StateQueries before;
    private final StateQueries after;
    private final Map<String, Long> pauses;

    /**
     * The states before and after each plan change. Writes are applied one by one, and the requester can make them stop
     * partway.
     */
    private final List<ClusterState> between;

    private DestructiveChanges(
            StateQueries before,
            StateQueries after,
            List<ClusterState> between,
            Map<String, Long> pauses) {
        this.between = between;
        this.pauses = pauses;
        this.before = before;
        this.after = after;
    }

    /**
     * Analyzes the changes, ignoring their expected versions. A change that the cluster state would refuse has no effect.
     *
     * @throws ApiException USAGE if a resource is malformed or written twice
     */
    public static DestructiveChanges of(ClusterState now, Requests.Changes changes) {
        ChangeImpactAnalyzer.DryRun trial = new ChangeImpactAnalyzer.DryRun(now, SOME_DAY);
        List<ForecastView.Refusal> refused = new ArrayList<>();
        Set<UUID> written = new HashSet<>();
        List<ClusterState> between = new ArrayList<>();
        boolean replanned = false;
        for (ResourceView view : changes.put()) {
            Resource next = ResourceService.checked(view);
            if (!written.add(next.id())) {
                throw new ApiException(
                        ApiException.Kind.USAGE,
                        "Refused: "
                                + view.type()
                                + " "
                                + view.name()
                                + " is written twice in one request",
                        "Send only its final state");
            }
            boolean replans =
                    PLANS.contains(next.type())
                            && now.resource(next.id())
                                    .filter(old -> !old.resource().equals(next))
                                    .isPresent();
            if (replanned || (replans && written.size() > 1)) {
                between.add(trial.state());
            }
            replanned = replans;
            trial.take(
                    view.name(),
                    new StateCommand.PutResource(next, StateCommand.ANY_VERSION),
                    refused);
        }

        changes.delete()
                .forEach(id ->
                        trial.take(
                                id.toString(),
                                new StateCommand.DeleteResource(id, StateCommand.ANY_VERSION),
                                refused));
        return new DestructiveChanges(
                StateQueries.in(now), StateQueries.in(trial.state()), between, new HashMap<>());
    }

    /** Returns this analysis, and one for each point at which the writes could stop. */
    private Stream<DestructiveChanges> stages() {
        return Stream.concat(
                Stream.of(this),
                between.stream()
                        .map(state ->
                                new DestructiveChanges(
                                        before, StateQueries.in(state), List.of(), pauses)));
    }

    /** Returns the clients whose backups may expire sooner. */
    public List<Client> keptShorter() {
        return stages().flatMap(stage -> before.clients().stream().filter(stage::isKeptShorter))
                .distinct()
                .toList();
    }

    private boolean isKeptShorter(Client client) {
        return !after.keeping(client.id()).keepsAllOf(before.keeping(client.id()));
    }

    /** A sentence for each kind of harm; empty when there is none. */
    public List<String> lines() {
        Map<String, List<String>> kinds = new LinkedHashMap<>();
        stages().flatMap(DestructiveChanges::ofClients)
                .distinct()
                .forEach(found ->
                        kinds.computeIfAbsent(found.getKey(), _ -> new ArrayList<>())
                                .add(found.getValue()));

        kinds.put("Backed up no more", ChangeImpactAnalyzer.stopped(before, after));
        kinds.put("In no new backup", ChangeImpactAnalyzer.dropped(before, after));
        kinds.put("Nothing at DR would stand for", ChangeImpactAnalyzer.unreachable(before, after));
        kinds.put(
                "Locked, and nobody can take that back",
                ChangeImpactAnalyzer.locked(before, after));
        kinds.put("People may no longer be told by alert", changed(Resource.Type.ALERT));
        kinds.put("Backups may no longer be opened with key", changed(Resource.Type.DOMAIN_KEY));
        kinds.put("Other programs may run as root on clients, by", signed());
        List<String> lines = new ArrayList<>();
        kinds.forEach((what, names) -> {
            if (!names.isEmpty()) {
                lines.add(what + ": " + some(names) + ".");
            }
        });
        lines.addAll(ProtectionDowngradeFinder.of(before, after));
        return lines;
    }

    /** Joins the first few names, and says how many were omitted. */
    public static String some(List<String> names) {
        return String.join(", ", names.subList(0, Math.min(NAMED, names.size())))
                + (names.size() > NAMED ? " and " + (names.size() - NAMED) + " more" : "");
    }

    /** Returns pairs of a harm and the name of the affected client. */
    private Stream<Map.Entry<String, String>> ofClients() {
        return before.clients().stream()
                .flatMap(was ->
                        after.client(was.id()).stream()
                                .flatMap(now -> ofClient(was, now).stream())
                                .map(what -> Map.entry(what, was.view().name())));
    }

    private List<String> ofClient(Client was, Client now) {
        List<String> found = new ArrayList<>();
        PolicyResource old = before.policy(was);
        PolicyResource next = after.policy(now);
        if (isKeptShorter(was)) {
            found.add("Backups may end sooner");
        }
        if (isRaised(old.rpo(), next.rpo())
                || isRarer(schedule(before, was), schedule(after, now))) {
            found.add("Backed up less often");
        }
        if (ClientUploadQuota.limit(after, now).orElse(Long.MAX_VALUE)
                < ClientUploadQuota.limit(before, was).orElse(Long.MAX_VALUE)) {
            found.add("A lower quota may refuse backups");
        }
        if (next.maxShrink() > old.maxShrink()) {
            found.add("A backup that has lost more files would count as good");
        }
        if (leavesOutMore(was.view().rules(), now.view().rules())) {
            found.add("More may be left out of new backups");
        }
        if (was.view().drAddress().isPresent() && now.view().drAddress().isEmpty()) {
            found.add("No stand-in at DR any more");
        }
        if (now.view().retired() && !was.view().retired()) {
            found.add("Retired");
        }
        Resource from = resource(before, was);
        Resource to = resource(after, now);
        boolean moves = !was.view().domainKey().equals(now.view().domainKey());
        if (!EscrowedClientSecrets.fields(to)
                        .entrySet()
                        .containsAll(EscrowedClientSecrets.fields(from).entrySet())
                || !DedupDomainMoveFields.former(to).containsAll(DedupDomainMoveFields.former(from))
                || (moves && !DedupDomainMoveFields.hasLeft(to, before.key(was).domain()))) {
            found.add("The record would lose keys of");
        } else if (moves
                || !Objects.equals(
                        from.optional().get(DedupDomainMoveFields.MOVE),
                        to.optional().get(DedupDomainMoveFields.MOVE))) {
            found.add("Moved to another dedup domain");
        }
        return found;
    }

    /** Whether a limit was raised or removed. */
    private static <T extends Comparable<T>> boolean isRaised(Optional<T> was, Optional<T> now) {
        return was.isPresent() && (now.isEmpty() || now.get().compareTo(was.get()) > 0);
    }

    private static boolean leavesOutMore(BackupRules was, BackupRules now) {
        // Pattern order matters, so only removing exclusions is certain to be harmless.
        List<String> kept =
                was.exclude().stream()
                        .filter(p -> p.startsWith("!") || now.exclude().contains(p))
                        .toList();
        return !(now.exclude().isEmpty() || kept.equals(now.exclude()))
                || isRaised(now.excludeLarger(), was.excludeLarger())
                || (now.oneFileSystem() && !was.oneFileSystem())
                || (now.excludeCaches() && !was.excludeCaches());
    }

    private static Resource resource(StateQueries record, Client client) {
        return record.state().resource(client.id()).orElseThrow().resource();
    }

    private static Resource schedule(StateQueries record, Client client) {
        return record.state()
                .resource(Resource.Type.SCHEDULE, record.group(client).schedule())
                .orElseThrow()
                .resource();
    }

    private boolean isRarer(Resource was, Resource now) {
        return !was.info().equals(now.info())
                && (pauses(now) > pauses(was)
                        || ScheduleResource.of(now).isTighterThan(ScheduleResource.of(was)));
    }

    /** Returns the schedule's longest gap between runs, over more than a year. */
    private long pauses(Resource schedule) {
        CronSchedule cron = ScheduleResource.of(schedule).cron();
        return pauses.computeIfAbsent(
                cron.toString(),
                _ -> {
                    ZonedDateTime at =
                            cron.next(SOME_DAY.atZone(ZoneOffset.UTC))
                                    .truncatedTo(ChronoUnit.HOURS);
                    ZonedDateTime end = at.plusDays(DAYS);
                    long longest = 0;
                    while (at.isBefore(end)) {
                        ZonedDateTime next =
                                cron.next(at.plusMinutes(59)).truncatedTo(ChronoUnit.HOURS);
                        longest = Math.max(longest, ChronoUnit.HOURS.between(at, next));
                        at = next;
                    }
                    return longest;
                });
    }

    /** Returns the vendors and methods whose signed statement changes. Re-signing the same statement does not count. */
    private List<String> signed() {
        return Stream.of(Resource.Type.VENDOR, Resource.Type.METHOD)
                .flatMap(type -> after.state().resources(type).stream())
                .map(VersionedResource::resource)
                .filter(now ->
                        before.state()
                                .resource(now.id())
                                .filter(was -> says(was.resource(), now))
                                .isEmpty())
                .map(now -> now.type().word() + " " + now.name())
                .toList();
    }

    private static boolean says(Resource was, Resource now) {
        return was.equals(now)
                || was.type() == now.type()
                        && SignedAdminStatement.of(was)
                                .statement()
                                .equals(SignedAdminStatement.of(now).statement());
    }

    private List<String> changed(Resource.Type type) {
        return before.state().resources(type).stream()
                .map(VersionedResource::resource)
                .filter(was ->
                        after.state()
                                .resource(was.id())
                                .filter(now -> now.resource().equals(was))
                                .isEmpty())
                .map(Resource::name)
                .toList();
    }
}
