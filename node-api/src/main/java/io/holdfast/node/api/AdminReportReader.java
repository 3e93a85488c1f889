package io.holdfast.node.api;

import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.TimeSpan;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Makes an {@link AdminReport} from a node's answers, so that it has only what the caller may see. */
public final class AdminReportReader {
    private static final String CLIENT_SUBJECT_PREFIX = "client ";
    private static final Map<String, BackupMark> MARKS_BY_PROBLEM_KIND =
            Map.of("suspect-backup", BackupMark.SUSPECT, "bad-backup", BackupMark.BAD);

    private static final Comparator<AdminReport.Client> WORST_FIRST = Comparator.<AdminReport.Client, Boolean>comparing(
                    c -> c.mark() == null)
            .thenComparing(c -> AdminReportText.findings(c).isEmpty())
            .thenComparingDouble(c -> c.outcomes().rate().orElse(0))
            .thenComparing(AdminReport.Client::name);

    /**
     * The period and clients that a report covers.
     *
     * @param days UTC days including today; 1 means the last 24 hours
     * @param group absent for all groups
     * @param owner absent for all owners
     */
    public record Scope(
            int days, @Nullable String group, @Nullable String owner) {
        private boolean hasAllClients() {
            return group == null && owner == null;
        }

        private boolean includes(String clientGroup, String clientOwner) {
            return (group == null || group.equals(clientGroup)) && (owner == null || owner.equals(clientOwner));
        }
    }

    private record Rpo(String target, boolean met) {}

    private AdminReportReader() {}

    /**
     * Queries the node and builds the report.
     *
     * @throws ApiException UNAVAILABLE if no catalog answers, since zeros would read as a period without failures
     */
    public static AdminReport read(NodeApi api, Scope scope, Instant now) {
        HistoryView history = api.history(new HistoryApi.Period(null, scope.days()));
        if (history.unknown() != null) {
            throw ApiException.unavailable(
                    "The report cannot be made. " + history.unknown() + ".", "See: holdfast status");
        }
        StatusView status = api.status();
        List<AdminReport.Client> clients = readClients(api, scope, history, status.needs(), now);
        Set<String> subjects =
                clients.stream().map(c -> CLIENT_SUBJECT_PREFIX + c.name()).collect(Collectors.toSet());
        boolean rolling = scope.days() == 1;
        Moment from = Moment.at(
                rolling
                        ? now.minus(Duration.ofDays(1))
                        : now.truncatedTo(ChronoUnit.DAYS).minus(Duration.ofDays(scope.days() - 1L)));
        return new AdminReport(
                from,
                Moment.at(now),
                clients.stream().map(AdminReport.Client::outcomes).reduce(Outcomes.NONE, Outcomes::plus),
                clients,
                scope.hasAllClients() && !rolling ? history.days() : List.of(),
                status.needs().stream()
                        .filter(need -> scope.hasAllClients() || subjects.contains(need.subject()))
                        .toList(),
                scope.hasAllClients() ? readCluster(api, history, status) : null,
                readRecoveries(api, scope, from, clients));
    }

    private static @Nullable RecoveryHistory readRecoveries(
            NodeApi api, Scope scope, Moment from, List<AdminReport.Client> clients) {
        RecoveryHistory all;
        try {
            all = api.recoveries(new HistoryApi.Days(Math.max(2, scope.days()))); // 24 hours touch two days
        } catch (ApiException e) {
            if (e.isForbidden()) {
                return null;
            }
            if (e.kind() == ApiException.Kind.NOT_FOUND) {
                return new RecoveryHistory("This node is not upgraded yet", List.of(), List.of());
            }
            throw e;
        }
        Set<String> names = clients.stream().map(AdminReport.Client::name).collect(Collectors.toSet());
        return new RecoveryHistory(
                all.unknown(),
                all.events().stream()
                        .filter(event -> event.started().micros() >= from.micros())
                        .map(event -> scope.hasAllClients() ? event : event.restrictedTo(names::contains))
                        .filter(event ->
                                scope.hasAllClients() || !event.sources().isEmpty())
                        .toList(),
                scope.hasAllClients() ? all.rpoDays() : List.of());
    }

    private static List<AdminReport.Client> readClients(
            NodeApi api, Scope scope, HistoryView history, List<StatusView.Need> needs, Instant now) {
        Map<UUID, Rpo> targets = rpoByClient(api, history, now);
        Map<UUID, OwnerApi.Owned> systems =
                api.systems().stream().collect(Collectors.toMap(OwnerApi.Owned::id, s -> s));
        Map<String, BackupMark> marks = new HashMap<>();
        needs.stream()
                .filter(need -> MARKS_BY_PROBLEM_KIND.containsKey(need.kind()))
                .forEach(need -> marks.put(need.subject(), MARKS_BY_PROBLEM_KIND.get(need.kind())));
        return history.clients().stream()
                .filter(c -> systems.containsKey(c.id())) // skips clients removed meanwhile
                .filter(c -> !c.retired() || outcomes(c, scope).due() > 0)
                .map(c -> toClientRow(
                        c,
                        outcomes(c, scope),
                        Objects.requireNonNull(systems.get(c.id())),
                        targets.get(c.id()),
                        marks.get(CLIENT_SUBJECT_PREFIX + c.name())))
                .filter(c -> scope.includes(c.group(), c.owner()))
                .sorted(WORST_FIRST)
                .toList();
    }

    /** Nodes track no RPO for suspended clients and give new ones a grace period. The report rates both by their newest backup. */
    private static Map<UUID, Rpo> rpoByClient(NodeApi api, HistoryView history, Instant now) {
        Map<String, PolicyResource> policies = new HashMap<>();
        for (ResourceView view : api.resources(Resource.Type.POLICY.word())) {
            policies.put(view.name(), PolicyResource.of(view.toResource()));
        }
        Map<UUID, ClientView.Rpo> tracked = new HashMap<>();
        api.clients().stream()
                .filter(client -> client.rpo() != null)
                .forEach(client -> tracked.put(client.id(), client.rpo()));
        Map<UUID, Rpo> targets = new HashMap<>();
        for (HistoryView.Client client : history.clients()) {
            ClientView.Rpo rpo = tracked.get(client.id());
            Duration target = Optional.ofNullable(policies.get(client.policy()))
                    .flatMap(policy -> policy.rpoOf(client.critical()))
                    .orElse(null);
            Moment newest = client.newest();
            if (rpo != null) {
                targets.put(client.id(), new Rpo(rpo.target(), newest != null && rpo.held()));
            } else if (target != null && !client.retired()) {
                boolean met = newest != null
                        && newest.micros() >= Moment.at(now.minus(target)).micros();
                targets.put(client.id(), new Rpo(TimeSpan.of(target), met));
            }
        }
        return targets;
    }

    private static Outcomes outcomes(HistoryView.Client client, Scope scope) {
        return scope.days() == 1 ? client.last24h() : client.total();
    }

    private static AdminReport.Client toClientRow(
            HistoryView.Client client,
            Outcomes outcomes,
            OwnerApi.Owned system,
            @Nullable Rpo rpo,
            @Nullable BackupMark mark) {
        return new AdminReport.Client(
                client.name(),
                client.group(),
                system.owner(),
                outcomes,
                client.newest(),
                mark,
                rpo == null ? null : rpo.target(),
                rpo == null ? null : rpo.met(),
                system.certification(),
                Optional.ofNullable(system.verdict())
                        .filter(verdict -> verdict.flaw() == null)
                        .map(verdict -> verdict.judgement().test().began())
                        .orElse(null),
                client.sizeBytes() < 0 ? null : client.sizeBytes(),
                client.backupBytes());
    }

    private static AdminReport.@Nullable Cluster readCluster(NodeApi api, HistoryView history, StatusView status) {
        String site = status.activeSite();
        List<StoreForecast> stores;
        try {
            stores = api.storeForecasts().stream().distinct().toList();
        } catch (ApiException e) {
            if (e.isForbidden()) {
                return null; // the caller sees some clients only
            }
            throw e;
        }
        List<Long> used = stores.stream()
                .filter(store -> store.site().equals(site))
                .collect(Collectors.toMap(StoreForecast::endpoint, StoreForecast::usedBytes, Math::min))
                .values()
                .stream()
                .toList();
        Long disk = used.isEmpty() || used.stream().anyMatch(bytes -> bytes < 0)
                ? null
                : used.stream().mapToLong(Long::longValue).sum();
        Long backups = history.clients().stream().anyMatch(c -> c.backupBytes() == null)
                ? null
                : history.clients().stream()
                        .mapToLong(c -> Objects.requireNonNull(c.backupBytes()))
                        .sum();
        return new AdminReport.Cluster(
                site,
                backups,
                disk,
                backups == null || disk == null || backups == 0 || disk == 0 ? null : (double) backups / disk,
                stores,
                api.outlook().rehearsals(),
                Objects.requireNonNullElse(status.vaults(), List.of()));
    }
}
