package io.holdfast.node.access;

import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.RetentionView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.api.WarmCopyView;
import io.holdfast.node.health.SpaceHealthChecks;
import io.holdfast.node.init.EscrowedClientSecrets;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.PendingExpiry;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Rights;
import io.holdfast.standard.VaultResource;
import io.holdfast.transport.tls.PeerIdentity;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Filters results for non-administrators: their own clients, no unneeded sealed keys, file names only where they may restore. */
final class ScopedViews {
    /** Prefix of the domain key fields that the passphrase decrypts. */
    static final String SLOT_PREFIX = "slot.";

    private static final String CLIENT_PREFIX = "client ";
    private static final String AGENT_PREFIX = PeerIdentity.AGENT_ROLE + "/";

    /** Makes a field null in {@link #with}. */
    private static final Object NULL_VALUE = new Object();

    private ScopedViews() {}

    static List<ResourceView> resources(ClientScope scope, List<ResourceView> all) {
        return all.stream()
                .flatMap(view -> filterResource(scope, view).stream())
                .toList();
    }

    private static Optional<ResourceView> filterResource(ClientScope scope, ResourceView view) {
        Resource resource = view.toResource();
        Rights rights = scope.rights();
        ClientScope changes = scope.withPermission(Permission.CLIENTS);
        Optional<ResourceView> whole = Optional.of(view);
        return switch (resource.type()) {
            case GROUP, SCHEDULE, POLICY, DEVICE, CATALOG, CONTACT, LINK -> whole;
            case PLAN, REPLICATION, REHEARSAL, REVOCATION, OPERATOR, OWNER, PORTAL, METHOD, VENDOR, HOOK ->
                whole.filter(_ -> scope.isClusterWide());
            // A user who may edit a client must be able to write its secrets back unchanged.
            case CLIENT ->
                whole.filter(_ -> scope.contains(resource))
                        .map(v -> changes.contains(resource)
                                ? v
                                : blank(
                                        v,
                                        EscrowedClientSecrets.secretFields(resource)
                                                .keySet()));
            case VAULT -> whole.filter(_ -> scope.isClusterWide()).map(v -> v.without(VaultResource.SEALED_KEY));
            case ALERT ->
                whole.filter(_ -> scope.isClusterWide())
                        .map(v -> blank(v, v.optional().keySet()));
            // The slots allow offline guessing of the passphrase.
            case DOMAIN_KEY -> whole.map(v -> rights.may(Permission.MOVE) ? v : withoutSlots(v));
            case INVITATION ->
                whole.filter(
                        _ -> rights.may(Permission.AUDIT) || ResourceWriteRules.isOwnInvitation(changes, resource));
            case SIGN_ON -> whole.filter(_ -> rights.may(Permission.AUDIT));
            default -> Optional.empty();
        };
    }

    /** Blanks the fields' values but keeps their names. */
    private static ResourceView blank(ResourceView view, Set<String> fields) {
        Map<String, String> free = new HashMap<>(view.optional());
        fields.forEach(field -> free.put(field, ""));
        return with(view, Map.of("optional", free));
    }

    private static ResourceView withoutSlots(ResourceView key) {
        Map<String, String> info = new HashMap<>(key.info());
        info.keySet().removeIf(field -> field.startsWith(SLOT_PREFIX));
        return with(key, Map.of("info", info));
    }

    static ReconcileView reconcile(ClientScope scope, ReconcileView report) {
        return with(
                report,
                Map.of(
                        "settings",
                        report.settings().stream().map(s -> setting(scope, s)).toList()));
    }

    static ReconcileView.Setting setting(ClientScope scope, ReconcileView.Setting s) {
        return new ReconcileView.Setting(
                s.item(),
                s.resource(),
                s.type(),
                s.classification(),
                s.detail(),
                redactVersion(scope, s.base()),
                redactVersion(scope, s.theirs()),
                redactVersion(scope, s.ours()));
    }

    private static @Nullable ResourceView redactVersion(ClientScope scope, @Nullable ResourceView view) {
        return view == null
                ? null
                : filterResource(scope.withPermission(Permission.VIEW), view)
                        .orElseGet(() -> with(view, Map.of("info", Map.of(), "optional", Map.of())));
    }

    static StatusView status(ClientScope scope) {
        StatusView all = scope.api().status();
        return with(
                all,
                Map.of(
                        "clients",
                        scope.filter(all.clients(), StatusView.ClientState::id),
                        "needs",
                        all.needs().stream()
                                .flatMap(need -> filterNeed(scope, need).stream())
                                .toList(),
                        "alarms",
                        all.alarms().stream()
                                .filter(a -> clientOfSubject(a.subject())
                                        .filter(scope::contains)
                                        .isPresent())
                                .toList(),
                        "openJobs",
                        scope.filter(scope.state().openJobs(), JobRecord::client)
                                .size(),
                        "unprotectedPieces",
                        scope.filter(scope.state().unprotectedPieces(), JobRecord::client)
                                .size(),
                        "warm",
                        scope.filter(Objects.requireNonNullElse(all.warm(), List.of()), WarmCopyView::client),
                        "waiting",
                        NULL_VALUE,
                        "vaults",
                        NULL_VALUE,
                        "notes",
                        List.of("You are shown the clients of a "
                                + scope.rights().title() + ".")));
    }

    /** Filters one health finding. Everyone sees cluster problems, but text that may name other clients is removed. */
    private static Optional<Need> filterNeed(ClientScope scope, Need need) {
        Optional<String> client = clientOfSubject(need.subject());
        if (client.isPresent()) {
            return client.filter(scope::contains).map(_ -> need);
        }
        if (Set.of("alarm", "approval").contains(need.kind())) {
            return Optional.empty();
        }
        return Optional.of(
                need.subject().matches("replication|(site|node) .*")
                        ? SpaceHealthChecks.withoutClients(need)
                        : new Need(
                                need.kind(),
                                need.subject(),
                                "An administrator has to attend to %s (%s)".formatted(need.subject(), need.kind()),
                                "holdfast status"));
    }

    private static Optional<String> clientOfSubject(String subject) {
        return Stream.of(CLIENT_PREFIX, AGENT_PREFIX)
                .filter(subject::startsWith)
                .map(start -> subject.substring(start.length()))
                .findFirst();
    }

    /** Queries the catalogs once per client in scope. */
    static List<PieceView> pieces(ClientScope scope, Requests.PieceFilter filter) {
        if (filter.client() != null) {
            return scope.forClient(filter.client()).pieces(filter);
        }
        return newest(filterPerClient(scope, filter).flatMap(own -> scope.api().pieces(own).stream()), filter);
    }

    static CatalogApi.PieceList listPieces(ClientScope scope, Requests.PieceFilter filter) {
        if (filter.client() != null) {
            return scope.forClient(filter.client()).listPieces(filter);
        }
        List<CatalogApi.PieceList> lists =
                filterPerClient(scope, filter).map(scope.api()::listPieces).toList();
        Map<String, CatalogApi.Silent> silent = new TreeMap<>();
        lists.forEach(list -> list.silent().forEach(one -> silent.put(one.catalog(), one)));
        return new CatalogApi.PieceList(
                newest(lists.stream().flatMap(list -> list.pieces().stream()), filter), List.copyOf(silent.values()));
    }

    private static Stream<Requests.PieceFilter> filterPerClient(ClientScope scope, Requests.PieceFilter filter) {
        return scope.clients().stream().map(c -> with(filter, Map.of("client", c.id().toString())));
    }

    private static List<PieceView> newest(Stream<PieceView> pieces, Requests.PieceFilter filter) {
        return pieces.sorted(
                        Comparator.comparingLong((PieceView p) -> p.backupTime().micros())
                                .thenComparing(PieceView::piece)
                                .reversed())
                .limit(Math.clamp(filter.limit(), 1, Requests.PieceFilter.MOST))
                .toList();
    }

    static RetentionView retention(ClientScope scope) {
        RetentionView all = scope.api().retention();
        return new RetentionView(
                all.policies(),
                all.pieces().stream()
                        .filter(p -> scope.contains(p.clientName()))
                        .toList());
    }

    /** Whether the hold or pending expiry belongs to a client in scope. */
    static boolean isInScope(ClientScope scope, UUID id) {
        return scope.state()
                .pendingExpiry(id)
                .flatMap(PendingExpiry::piece)
                .map(StateCommand.Expiring::client)
                .or(() -> scope.state().holds().stream()
                        .filter(h -> h.id().equals(id))
                        .findFirst()
                        .flatMap(h -> h.client()
                                .or(() ->
                                        h.piece().map(p -> scope.api().piece(p).client()))))
                .filter(scope::contains)
                .isPresent();
    }

    /** Raises the query limit until enough of the jobs are in scope, or there are no more. */
    static List<JobView> jobs(ClientScope scope, Requests.JobFilter filter) {
        NodeApi api = filter.client() == null ? scope.api() : scope.forClient(filter.client());
        int wanted = Math.max(1, filter.limit());
        for (int asked = wanted; ; asked = Math.clamp(8L * asked, 1, Integer.MAX_VALUE)) {
            List<JobView> all = api.jobs(with(filter, Map.of("limit", asked)));
            List<JobView> own = scope.filter(all, JobView::client);
            if (own.size() >= wanted || all.size() < asked) {
                return own.stream().limit(wanted).map(job -> job(scope, job)).toList();
            }
        }
    }

    /**
     * Checks and redacts a job. Also needed for a job just started: reusing an operation id returns the existing job, whoever
     * owns it.
     */
    static JobView job(ClientScope scope, JobView job) {
        ClientScope viewScope = scope.withPermission(Permission.VIEW);
        if (!viewScope.contains(job.client())) {
            throw viewScope.refusal("see job " + job.id());
        }
        if (scope.withPermission(Permission.RESTORE).contains(job.client())) {
            return job;
        }
        boolean backup = job.jobKind().writesBackup();
        List<JobView.LogLine> log = new ArrayList<>(job.log());
        log.removeIf(line -> !backup || !line.path().isEmpty() || line.message().contains("/"));
        if (log.size() < job.log().size()) {
            log.add(new JobView.LogLine(
                    "INFO",
                    "",
                    "Lines that may contain file names require restore permission; hidden: "
                            + (job.log().size() - log.size())));
        }
        return backup
                ? job.withLog(log)
                : with(
                        job,
                        Map.of(
                                "log",
                                log,
                                "identifiers",
                                List.of(),
                                "message",
                                redactMessage(job.message()),
                                "dryRun",
                                NULL_VALUE));
    }

    static JobSearchApi.Found searchJobs(ClientScope scope, JobSearchApi.Search search) {
        JobSearchApi.Found found = scope.api().searchJobs(search);
        return with(
                found,
                Map.of(
                        "rows",
                        found.rows().stream().map(row -> redactRow(scope, row)).toList()));
    }

    static JobSearchApi.Course jobCourse(ClientScope scope, UUID id) {
        JobSearchApi.Course course = scope.api().jobCourse(id);
        if (!scope.contains(course.job().clientName())) {
            throw scope.refusal("see job " + id);
        }
        return with(course, Map.of("job", redactRow(scope, course.job())));
    }

    private static JobSearchApi.Row redactRow(ClientScope scope, JobSearchApi.Row row) {
        return row.jobKind().writesBackup()
                        || scope.withPermission(Permission.RESTORE).contains(row.clientName())
                ? row
                : with(row, Map.of("message", redactMessage(row.message())));
    }

    /** Hides a restore's message, which may contain file names. */
    private static String redactMessage(String message) {
        return message.isEmpty() ? "" : "Viewing its message requires restore permission";
    }

    /** Returns a copy of a record with the named components replaced. */
    @SuppressWarnings("unchecked") // created by the constructor of R's own class
    private static <R extends Record> R with(R record, Map<String, Object> changed) {
        RecordComponent[] fields = record.getClass().getRecordComponents();
        Map<String, Object> left = new HashMap<>(changed);
        try {
            Object[] values = new Object[fields.length];
            for (int i = 0; i < fields.length; i++) {
                Object other = left.remove(fields[i].getName());
                if (!NULL_VALUE.equals(other)) {
                    values[i] = other == null ? fields[i].getAccessor().invoke(record) : other;
                }
            }
            if (!left.isEmpty()) {
                throw new NoSuchFieldException(left.keySet().toString());
            }
            return (R) record.getClass()
                    .getConstructor(
                            Arrays.stream(fields).map(RecordComponent::getType).toArray(Class<?>[]::new))
                    .newInstance(values);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "Cannot narrow a " + record.getClass().getSimpleName(), e);
        }
    }
}
