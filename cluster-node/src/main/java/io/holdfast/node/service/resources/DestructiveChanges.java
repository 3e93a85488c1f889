package io.holdfast.node.service.resources;

import io.holdfast.agent.packages.HookStatement;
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
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.CronSchedule;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.VaultResource;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the changes to the resource DB that may destroy data or protection. Stricter than the impact preview: anything not provably
 * harmless counts. Pure; cost is proportional to clients times changed plans.
 */
public final class DestructiveChanges {
    private static final int MAX_LISTED_NAMES = 10;

    /** Schedules are compared from a fixed date, so that the result is the same at approval time. */
    private static final Instant REFERENCE_DATE = Instant.parse("2024-01-01T00:00:00Z");

    private static final int SCHEDULE_HORIZON_DAYS = 400;

    /** Resource types that affect many clients at once. */
    private static final Set<Resource.Type> PLAN_TYPES =
            Set.of(Resource.Type.GROUP, Resource.Type.POLICY, Resource.Type.SCHEDULE);

    private final StateQueries before;
    private final StateQueries after;
    private final Map<String, Long> gapHoursByCron;

    /**
     * The states before and after each plan change. Writes are applied one by one, and the requester can make them stop
     * partway.
     */
    private final List<ClusterState> intermediateStates;

    private DestructiveChanges(
            StateQueries before,
            StateQueries after,
            List<ClusterState> intermediateStates,
            Map<String, Long> gapHoursByCron) {
        this.intermediateStates = intermediateStates;
        this.gapHoursByCron = gapHoursByCron;
        this.before = before;
        this.after = after;
    }

    /**
     * Analyzes the changes, ignoring their expected versions. A change that the cluster state would refuse has no effect.
     *
     * @throws ApiException USAGE if a resource is malformed or written twice
     */
    public static DestructiveChanges of(ClusterState now, Requests.Changes changes) {
        ChangeImpactAnalyzer.DryRun trial = new ChangeImpactAnalyzer.DryRun(now, REFERENCE_DATE);
        List<ForecastView.Refusal> refused = new ArrayList<>();
        Set<UUID> written = new HashSet<>();
        List<ClusterState> intermediateStates = new ArrayList<>();
        boolean replanned = false;
        for (ResourceView view : changes.put()) {
            Resource next = ResourceService.validate(view);
            if (!written.add(next.id())) {
                throw ApiException.usage(
                        "Refused: %s %s is written twice in one request".formatted(view.type(), view.name()),
                        "Send only its final state");
            }
            boolean replans = PLAN_TYPES.contains(next.type())
                    && now.resource(next.id())
                            .filter(old -> !old.resource().equals(next))
                            .isPresent();
            if (replanned || (replans && written.size() > 1)) {
                intermediateStates.add(trial.state());
            }
            replanned = replans;
            trial.apply(view.name(), new StateCommand.PutResource(next, StateCommand.ANY_VERSION), refused);
        }

        changes.delete()
                .forEach(id -> trial.apply(
                        id.toString(), new StateCommand.DeleteResource(id, StateCommand.ANY_VERSION), refused));
        return new DestructiveChanges(
                StateQueries.of(now), StateQueries.of(trial.state()), intermediateStates, new HashMap<>());
    }

    /** Returns this analysis, and one for each point at which the writes could stop. */
    private Stream<DestructiveChanges> stages() {
        return Stream.concat(
                Stream.of(this),
                intermediateStates.stream()
                        .map(state ->
                                new DestructiveChanges(before, StateQueries.of(state), List.of(), gapHoursByCron)));
    }

    /** Returns the clients whose backups may expire sooner. */
    public List<Client> clientsWithShorterRetention() {
        return stages().flatMap(stage -> before.clients().stream().filter(stage::hasShorterRetention))
                .distinct()
                .toList();
    }

    private boolean hasShorterRetention(Client client) {
        return !after.retentionOf(client.id()).keepsAllOf(before.retentionOf(client.id()));
    }

    /** A sentence for each kind of harm; empty when there is none. */
    public List<String> describe() {
        Map<String, List<String>> kinds = new LinkedHashMap<>();
        stages().flatMap(DestructiveChanges::harmsByClient)
                .distinct()
                .forEach(found -> kinds.computeIfAbsent(found.getKey(), _ -> new ArrayList<>())
                        .add(found.getValue()));

        kinds.put("Backed up no more", ChangeImpactAnalyzer.unscheduledClients(before, after));
        kinds.put("In no new backup", ChangeImpactAnalyzer.droppedSources(before, after));
        kinds.put("Nothing at DR would stand for", ChangeImpactAnalyzer.newlyUnreachable(before, after));
        kinds.put("Locked, and nobody can take that back", ChangeImpactAnalyzer.extendedLocks(before, after));
        kinds.put("People may no longer be told by alert", changedNames(Resource.Type.ALERT));
        kinds.put("Backups may no longer reach vault", hinderedVaults());
        kinds.put("Backups may no longer be opened with key", changedNames(Resource.Type.DOMAIN_KEY));
        kinds.put("Other programs may run as root on clients, by", changedStatements());
        List<String> lines = new ArrayList<>();
        kinds.forEach((what, names) -> {
            if (!names.isEmpty()) {
                lines.add(what + ": " + abbreviate(names) + ".");
            }
        });
        lines.addAll(ProtectionDowngradeFinder.of(before, after));
        return lines;
    }

    /** Joins the first few names, and says how many were omitted. */
    public static String abbreviate(List<String> names) {
        return String.join(", ", names.subList(0, Math.min(MAX_LISTED_NAMES, names.size())))
                + (names.size() > MAX_LISTED_NAMES ? " and " + (names.size() - MAX_LISTED_NAMES) + " more" : "");
    }

    /** Returns pairs of a harm and the name of the affected client. */
    private Stream<Map.Entry<String, String>> harmsByClient() {
        return before.clients().stream()
                .flatMap(was -> after.client(was.id()).stream()
                        .flatMap(now -> harmsTo(was, now).stream())
                        .map(what -> Map.entry(what, was.name())));
    }

    private List<String> harmsTo(Client was, Client now) {
        List<String> found = new ArrayList<>();
        PolicyResource old = before.policy(was);
        PolicyResource next = after.policy(now);
        if (hasShorterRetention(was)) {
            found.add("Backups may end sooner");
        }
        if (isRaised(old.rpoOf(was.view().critical()), next.rpoOf(now.view().critical()))
                || runsLessOften(schedule(before, was), schedule(after, now))) {
            found.add("Backed up less often");
        }
        if (ClientUploadQuota.limit(after, now).orElse(Long.MAX_VALUE)
                < ClientUploadQuota.limit(before, was).orElse(Long.MAX_VALUE)) {
            found.add("A lower quota may refuse backups");
        }
        if (next.maxShrink() > old.maxShrink()) {
            found.add("A backup that has lost more files would count as good");
        }
        if (excludesMore(before.excludes(was), after.excludes(now))
                || skipsMore(was.view().rules(), now.view().rules())) {
            found.add("More may be left out of new backups");
        }
        if (was.view().drAddress().isPresent() && now.view().drAddress().isEmpty()) {
            found.add("No stand-in at DR any more");
        }
        if (now.view().retired() && !was.view().retired()) {
            found.add("Retired");
        }
        Resource from = clientResource(before, was);
        Resource to = clientResource(after, now);
        boolean moves = !was.view().domainKey().equals(now.view().domainKey());
        if (!EscrowedClientSecrets.secretFields(to)
                        .entrySet()
                        .containsAll(EscrowedClientSecrets.secretFields(from).entrySet())
                || !DedupDomainMoveFields.formerDomains(to).containsAll(DedupDomainMoveFields.formerDomains(from))
                || (moves
                        && !DedupDomainMoveFields.hasLeft(
                                to, before.domainKey(was).domain()))) {
            found.add("The record would lose keys of");
        } else if (moves
                || !Objects.equals(
                        from.optional().get(DedupDomainMoveFields.MOVE_KEY),
                        to.optional().get(DedupDomainMoveFields.MOVE_KEY))) {
            found.add("Moved to another dedup domain");
        }
        return found;
    }

    /** Whether a limit was raised or removed. */
    private static <T extends Comparable<T>> boolean isRaised(Optional<T> was, Optional<T> now) {
        return was.isPresent() && (now.isEmpty() || now.get().compareTo(was.get()) > 0);
    }

    private static boolean excludesMore(List<String> was, List<String> now) {
        // Pattern order matters, so only removing exclusions is certain to be harmless.
        List<String> kept =
                was.stream().filter(p -> p.startsWith("!") || now.contains(p)).toList();
        return !(now.isEmpty() || kept.equals(now));
    }

    private static boolean skipsMore(BackupRules was, BackupRules now) {
        return isRaised(now.excludeLarger(), was.excludeLarger())
                || (was.system() && !now.system())
                || (now.oneFileSystem() && !was.oneFileSystem())
                || (now.excludeCaches() && !was.excludeCaches());
    }

    private static Resource clientResource(StateQueries queries, Client client) {
        return queries.state().resource(client.id()).orElseThrow().resource();
    }

    private static Resource schedule(StateQueries queries, Client client) {
        return queries.state()
                .resource(Resource.Type.SCHEDULE, queries.group(client).schedule())
                .orElseThrow()
                .resource();
    }

    private boolean runsLessOften(Resource was, Resource now) {
        return !was.info().equals(now.info())
                && (longestGapHours(now) > longestGapHours(was)
                        || ScheduleResource.of(now).isTighterThan(ScheduleResource.of(was)));
    }

    /** Returns the schedule's longest gap between runs, over more than a year. */
    private long longestGapHours(Resource schedule) {
        CronSchedule cron = ScheduleResource.of(schedule).cron();
        return gapHoursByCron.computeIfAbsent(cron.toString(), _ -> {
            ZonedDateTime at = cron.next(REFERENCE_DATE.atZone(ZoneOffset.UTC)).truncatedTo(ChronoUnit.HOURS);
            ZonedDateTime end = at.plusDays(SCHEDULE_HORIZON_DAYS);
            long longest = 0;
            while (at.isBefore(end)) {
                ZonedDateTime next = cron.next(at.plusMinutes(59)).truncatedTo(ChronoUnit.HOURS);
                longest = Math.max(longest, ChronoUnit.HOURS.between(at, next));
                at = next;
            }
            return longest;
        });
    }

    /** Returns the vendors, methods and hooks whose signed statement changes. Re-signing the same statement does not count. */
    private List<String> changedStatements() {
        return Stream.of(Resource.Type.values())
                .filter(Resource.Type::isStatement)
                .flatMap(type -> after.state().resources(type).stream())
                .map(VersionedResource::resource)
                .filter(now -> before.state()
                        .resource(now.id())
                        .filter(was -> hasSameStatement(was.resource(), now))
                        .isEmpty())
                .map(now -> SignedAdminStatement.of(now).statement() instanceof HookStatement hook
                        ? describeChange(hook)
                        : now.type().word() + " " + now.name())
                .toList();
    }

    /** Names the clients that get another file, with its whole digest, which an approver can compare with {@code sha256sum}. */
    private String describeChange(HookStatement hook) {
        HookStatement was = before.state()
                .resource(Resource.Type.HOOK, hook.name())
                .map(old ->
                        (HookStatement) SignedAdminStatement.of(old.resource()).statement())
                .orElse(HookStatement.none(hook.name()));
        Map<String, List<String>> clients = new LinkedHashMap<>();
        for (Client client : after.clients()) {
            String id = client.id().toString();
            if (!hook.assignment(id).equals(was.assignment(id))) {
                String change = hook.fileFor(id)
                        .map(file -> " with SHA-256 " + file.sha256() + " on ")
                        .orElse(" removed from ");
                clients.computeIfAbsent(change, _ -> new ArrayList<>()).add(client.name());
            }
        }
        return clients.entrySet().stream()
                .map(change -> change.getKey() + abbreviate(change.getValue()))
                .collect(Collectors.joining(";", hook.subject(), ""));
    }

    private static boolean hasSameStatement(Resource was, Resource now) {
        return was.equals(now)
                || was.type() == now.type()
                        && SignedAdminStatement.of(was)
                                .statement()
                                .equals(SignedAdminStatement.of(now).statement());
    }

    /** Returns the vaults that are reached in another way, or may lag further. {@link ProtectionDowngradeFinder} has the certain losses. */
    private List<String> hinderedVaults() {
        return StateResources.all(before.state(), Resource.Type.VAULT)
                .filter(old -> StateResources.find(after.state(), Resource.Type.VAULT, old.id())
                        .filter(next -> isHindered(VaultResource.of(old), VaultResource.of(next)))
                        .isPresent())
                .map(Resource::name)
                .toList();
    }

    private static boolean isHindered(VaultResource was, VaultResource now) {
        return !was.access().equals(now.access())
                || was.removable() != now.removable()
                || isRaised(now.rate(), was.rate());
    }

    private List<String> changedNames(Resource.Type type) {
        return StateResources.all(before.state(), type)
                .filter(was -> after.state()
                        .resource(was.id())
                        .filter(now -> now.resource().equals(was))
                        .isEmpty())
                .map(Resource::name)
                .toList();
    }
}
