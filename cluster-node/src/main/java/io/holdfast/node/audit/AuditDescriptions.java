package io.holdfast.node.audit;

import io.holdfast.common.LogSanitizer;
import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.AlertApi;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.GroupRestoreApi;
import io.holdfast.node.api.HoldView;
import io.holdfast.node.api.ImportApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Deed;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Letters;
import io.holdfast.standard.Resource;
import java.lang.reflect.RecordComponent;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes an API call for the audit log. Only fields known not to be secret are included, so a new call leaks nothing. File names
 * within backups are secret. Pure.
 */
final class AuditDescriptions {
    /** Audit actions that cannot be derived from the method name. */
    private static final Map<String, String> ACTIONS =
            Map.ofEntries(
                    Map.entry("failover", "fail over"),
                    Map.entry("switchover", "switch over"),
                    Map.entry("autoFailover", "set automatic failover"),
                    Map.entry("ackPolicy", "set ack policy"),
                    Map.entry("ls", "list files"),
                    Map.entry("changes", "compare backups"),
                    Map.entry("startDownload", "download"),
                    Map.entry("sealedPiece", "open piece"),
                    Map.entry("frames", "read frames"),
                    Map.entry("auditPart", "export audit log"),
                    Map.entry("putAccount", "set account"),
                    Map.entry("judge", "judge restore test"),
                    Map.entry("acknowledge", "answer hand-over"),
                    Map.entry("changeSettings", "change own settings"),
                    Map.entry("deleteAccount", "remove account"),
                    Map.entry("collect", "collect garbage"),
                    Map.entry("confirmClock", "confirm clock"),
                    Map.entry("verify", "verify stores"),
                    Map.entry("expire", "expire pieces"),
                    Map.entry("hold", "add hold"),
                    Map.entry("mark", "mark backup"),
                    Map.entry("confirm", "confirm machine"),
                    Map.entry("release", "release hold"),
                    Map.entry("revoke", "revoke certificates"),
                    Map.entry("change", "change resources"));

    /** The first of these fields present in a request becomes the event's subject. */
    private static final List<String> SUBJECTS =
            List.of(
                    "name",
                    "client",
                    "targetClient",
                    "alert",
                    "device",
                    "site",
                    "to",
                    "policy",
                    "hold",
                    "item",
                    "request",
                    "piece",
                    "id");

    /** Request fields that are safe to log as details. */
    private static final Set<String> DETAILS =
            Set.of(
                    "reason",
                    "referenceGroup",
                    "origin",
                    "source",
                    "level",
                    "targetPath",
                    "overwrite",
                    "requires",
                    "hosts",
                    "pieces",
                    "ids",
                    "text",
                    "rights",
                    "role",
                    "says");

    private static final Pattern KEY_LIKE = Pattern.compile("[A-Za-z0-9+/_=-]{60,}");
    private static final int MOST_VALUE = 300;

    private AuditDescriptions() {}

    /** Describes a request as if it had succeeded: one event, or one per resource. */
    static List<Deed> asked(
            String who, String method, @Nullable Object request, ClusterState before) {
        return switch (request) {
            case ResourceView put when method.equals("putResource") ->
                    List.of(put(who, put, before));
            case UUID id when method.equals("deleteResource") -> List.of(delete(who, id, before));
            case Requests.Changes all when !all.put().isEmpty() || !all.delete().isEmpty() ->
                    Stream.concat(
                                    all.put().stream().map(r -> put(who, r, before)),
                                    all.delete().stream().map(id -> delete(who, id, before)))
                            .toList();
            case null, default -> List.of(other(who, method, request, before));
        };
    }

    /** Describes a call by its name only. */
    static Deed bare(String who, String method) {
        return new Deed(who, ACTIONS.getOrDefault(method, words(method)), "", Deed.Result.DONE, "");
    }

    /** Combines the events of one call into a single event. */
    static Deed together(List<Deed> asked) {
        return asked.size() == 1
                ? asked.getFirst()
                : new Deed(
                        asked.getFirst().who(),
                        "change resources",
                        asked.size() + " resources",
                        Deed.Result.DONE,
                        asked.stream()
                                .limit(Deed.MOST_DETAIL / 10)
                                .map(d -> d.action() + " " + d.subject())
                                .collect(Collectors.joining(", ")));
    }

    /** Adds the response's details to the event. */
    static Deed answered(Deed asked, @Nullable Object answer) {
        return switch (answer) {
            case Saved<?> saved -> answered(asked, saved.result());
            case JobView job ->
                    asked.ended(
                            job.state() == JobView.State.FAILED
                                    ? Deed.Result.FAILED
                                    : Deed.Result.DONE,
                            "job " + job.id());
            case ImportApi.ImportJob begun -> asked.ended(Deed.Result.DONE, "job " + begun.job());
            case AccountView account ->
                    asked.ended(
                            Deed.Result.DONE,
                            "rights: "
                                    + account.rights()
                                    + "; opened by: "
                                    + account.way()
                                            .name()
                                            .toLowerCase(Locale.ROOT)
                                            .replace('_', ' '));
            case GroupRestoreApi.GroupRestore job ->
                    new Deed(
                                    asked.who(),
                                    asked.action(),
                                    job.to(),
                                    Deed.Result.DONE,
                                    asked.detail())
                            .ended(
                                    Deed.Result.DONE,
                                    "%s %s, %s"
                                            .formatted(
                                                    job.dryRun() ? "dry run" : "job",
                                                    job.id(),
                                                    Counts.of(job.size(), "device")));
            case OwnerApi.Verdict verdict -> judged(asked, verdict);
            case RehearsalView report ->
                    asked.ended(Deed.Result.DONE, "verdict " + report.verdict());
            case List<?> all
                    when all.stream()
                            .anyMatch(one ->
                                    one instanceof AlertApi.AlertTried tried
                                            && tried.problem() != null) ->
                    asked.ended(Deed.Result.FAILED, "not every node could send it");
            case HoldView hold when asked.action().equals("add hold") ->
                    asked.ended(Deed.Result.DONE, "hold " + hold.id());
            case ResourceView made when asked.subject().isEmpty() ->
                    new Deed(
                            asked.who(),
                            asked.action(),
                            made.name(),
                            asked.result(),
                            asked.detail());
            case null, default -> asked;
        };
    }

    /** Logs all the evidence, because the cluster state keeps only the newest verdicts. */
    private static Deed judged(Deed asked, OwnerApi.Verdict verdict) {
        OwnerApi.Judgement said = verdict.judgement();
        OwnerApi.RestoreTest test = said.test();
        return new Deed(
                asked.who(),
                asked.action(),
                test.clientName(),
                Deed.Result.DONE,
                String.join(
                        "; ",
                        said.satisfied() ? "satisfied" : "not satisfied",
                        "job " + test.job() + " of " + test.began() + ": " + test.result(),
                        test.files()
                                + " files, "
                                + test.bytes()
                                + " bytes, "
                                + test.millis()
                                + " ms, "
                                + Counts.of(test.warnings(), "warning"),
                        (test.whole() ? "backup " : "incomplete backup ")
                                + test.piece()
                                + " of "
                                + test.point(),
                        "root " + test.root(),
                        "signature " + Objects.requireNonNull(verdict.proof()).signature(),
                        "comment: " + said.comment()));
    }

    /** Adds why the call failed, or why its outcome is unknown. */
    static Deed thrown(Deed asked, RuntimeException thrown) {
        return switch (thrown) {
            case ApiException e ->
                    asked.ended(
                            result(e),
                            LogSanitizer.of(
                                    harmless(String.valueOf(e.getMessage()))
                                            .replaceFirst("\\.$", ""),
                                    2 * MOST_VALUE));
            case FormatException e ->
                    asked.ended(
                            Deed.Result.REFUSED, "malformed; expected " + harmless(e.expected()));
            default ->
                    asked.ended(
                            Deed.Result.UNKNOWN,
                            "broken off by "
                                    + thrown.getClass().getSimpleName()
                                    + "; see the node's log");
        };
    }

    private static Deed.Result result(ApiException e) {
        return e.isWaiting()
                ? Deed.Result.WAITS
                : switch (e.kind()) {
                    case REFUSED, STALE_EPOCH, NOT_FOUND, UNAVAILABLE, USAGE -> Deed.Result.REFUSED;
                    case UNKNOWN -> Deed.Result.UNKNOWN;
                    case FAILED -> Deed.Result.FAILED;
                };
    }

    /** Removes quoted input from an error message, since it may be a key. */
    private static String harmless(String message) {
        return KEY_LIKE.matcher(message.replaceAll("(?s): '.{0,201}' at position \\d+", ""))
                .replaceAll("...");
    }

    private static Deed other(
            String who, String method, @Nullable Object request, ClusterState state) {
        Map<String, Object> fields = fields(request);
        Object subject =
                SUBJECTS.stream()
                        .filter(fields::containsKey)
                        .findFirst()
                        .map(fields::remove)
                        .orElse("");
        StringJoiner detail = new StringJoiner("; ");
        fields.forEach((name, value) -> {
            if (value instanceof Boolean on) {
                if (on || name.equals("on")) {
                    detail.add(on ? words(name) : "off");
                }
            } else if (DETAILS.contains(name) || SUBJECTS.contains(name)) {
                detail.add(words(name) + ": " + shown(value));
            } else if (name.equals("include")) {
                detail.add("chosen paths only");
            } else if (name.equals("grant")) {
                detail.add("another client's piece, by a grant");
            }
        });
        String name =
                StateQueries.uuid(subject.toString())
                        .flatMap(state::resource)
                        .map(r -> r.resource().name())
                        .orElse(shown(subject));
        return new Deed(who, bare(who, method).action(), name, Deed.Result.DONE, detail.toString());
    }

    private static String shown(Object value) {
        return value instanceof Collection<?> many
                ? (many.size() > 1 ? "(" + many.size() + ") " : "")
                        + LogSanitizer.of(
                                many.stream()
                                        .map(AuditDescriptions::shown)
                                        .collect(Collectors.joining(", ")),
                                3 * MOST_VALUE)
                : value instanceof Record
                        ? "..."
                        : LogSanitizer.of(String.valueOf(value).replace("\n", ", "), MOST_VALUE);
    }

    /** Returns the request's non-empty fields by name. */
    private static Map<String, Object> fields(@Nullable Object request) {
        Map<String, Object> fields = new LinkedHashMap<>();
        if (request instanceof Record) {
            for (RecordComponent field : request.getClass().getRecordComponents()) {
                try {
                    Object value = field.getAccessor().invoke(request);
                    if (value != null && !value.equals("") && !value.equals(List.of())) {
                        fields.put(field.getName(), value);
                    }
                } catch (ReflectiveOperationException e) {
                    throw new IllegalStateException("a field of " + request.getClass(), e);
                }
            }
        } else if (request != null) {
            fields.put("id", request); // a path parameter
        }
        return fields;
    }

    private static String words(String camelCase) {
        return camelCase.replaceAll("([A-Z])", " $1").transform(Letters::lower);
    }

    private static Deed delete(String who, UUID id, ClusterState state) {
        Optional<Resource> old = state.resource(id).map(VersionedResource::resource);
        return new Deed(
                who,
                "remove " + old.map(r -> r.type().word()).orElse("resource"),
                old.map(Resource::name).orElse(id.toString()),
                Deed.Result.DONE,
                "");
    }

    private static Deed put(String who, ResourceView view, ClusterState state) {
        Resource now = view.toResource();
        Optional<Resource> old = state.resource(now.id()).map(VersionedResource::resource);
        Map<String, String> was = old.map(AuditDescriptions::told).orElse(Map.of());
        Map<String, String> is = told(now);
        StringJoiner detail = new StringJoiner("; ");
        old.filter(o -> !o.name().equals(now.name()))
                .ifPresent(o -> detail.add("was called " + o.name()));
        for (String key : different(was, is)) {
            detail.add(
                    key
                            + ": "
                            + (old.isEmpty() ? "" : shown(was.getOrDefault(key, "(none)")) + " -> ")
                            + shown(is.getOrDefault(key, "(none)")));
        }
        Set<String> untold =
                different(old.map(AuditDescriptions::untold).orElse(Map.of()), untold(now));
        if (old.isPresent() && !untold.isEmpty()) {
            detail.add("changed, and not shown: " + String.join(", ", untold));
        }
        return new Deed(
                who,
                (old.isEmpty() ? "add " : "change ") + now.type().word(),
                now.name(),
                Deed.Result.DONE,
                detail.toString());
    }

    /** Returns the user-editable fields, except free-text notes. */
    private static Map<String, String> told(Resource resource) {
        Optional<EditableResourceType> kind = EditableResourceType.of(resource.type());
        Map<String, String> told =
                new TreeMap<>(kind.map(k -> k.words(resource)).orElse(resource.info()));
        told.keySet()
                .removeIf(key ->
                        kind.isPresent() ? key.startsWith("notes.") : !DETAILS.contains(key));
        return told;
    }

    /** Returns the program-written fields, such as keys, whose values must not be logged. */
    private static Map<String, String> untold(Resource resource) {
        Map<String, String> untold = new TreeMap<>(resource.optional());
        if (EditableResourceType.of(resource.type()).isEmpty()) {
            untold.putAll(resource.info());
            untold.keySet().removeAll(DETAILS);
        }
        return untold;
    }

    private static Set<String> different(Map<String, String> a, Map<String, String> b) {
        return Stream.concat(a.keySet().stream(), b.keySet().stream())
                .filter(key -> !Objects.equals(a.get(key), b.get(key)))
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
