package io.holdfast.node.audit;

import static io.holdfast.node.access.CallPolicy.splitCamelCase;

import io.holdfast.common.LogSanitizer;
import io.holdfast.common.Uuids;
import io.holdfast.node.access.CallPolicies;
import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.AlertApi;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.GroupRestoreApi;
import io.holdfast.node.api.HoldView;
import io.holdfast.node.api.ImportApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.api.VaultApi;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Deed;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Resource;
import io.holdfast.standard.VaultResource;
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

    /** The first of these fields present in a request becomes the event's subject. */
    private static final List<String> SUBJECT_FIELDS = List.of(
            "name",
            "plan",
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
            "run",
            "id");

    /** Request fields that are safe to log as details. */
    private static final Set<String> DETAIL_FIELDS = Set.of(
            "reason",
            "action",
            "referenceGroup",
            "origin",
            "source",
            "level",
            "targetPath",
            "overwrite",
            "requires",
            "hosts",
            "guests",
            "pieces",
            "ids",
            "text",
            "rights",
            "role",
            "says");

    private static final Pattern KEY_PATTERN = Pattern.compile("[A-Za-z0-9+/_=-]{60,}");
    private static final int MAX_VALUE_CHARS = 300;

    private AuditDescriptions() {}

    /** Describes a request as if it had succeeded: one event, or one per resource. */
    static List<Deed> describeRequest(String actor, Apis.Call call, ClusterState before) {
        return switch (call.argument()) {
            case ResourceView put when call.is(NodeApi::putResource) -> List.of(describePut(actor, put, before));
            case UUID id when call.is(NodeApi::deleteResource) -> List.of(describeDelete(actor, id, before));
            case Requests.Changes all
            when !all.put().isEmpty() || !all.delete().isEmpty() ->
                Stream.concat(
                                all.put().stream().map(r -> describePut(actor, r, before)),
                                all.delete().stream().map(id -> describeDelete(actor, id, before)))
                        .toList();
            case VaultApi.VaultPreparation preparation ->
                List.of(new Deed(
                        actor,
                        CallPolicies.of(call).action(),
                        formatValue(preparation.vault().name()),
                        Deed.Result.DONE,
                        "location: " + formatValue(preparation.vault().info().getOrDefault("location", ""))));
            case null, default -> List.of(describeOther(actor, call, before));
        };
    }

    /** Describes a call by its name only. */
    static Deed nameOnly(String actor, Apis.Call call) {
        return new Deed(actor, CallPolicies.of(call).action(), "", Deed.Result.DONE, "");
    }

    /** Combines the events of one call into a single event. */
    static Deed combine(List<Deed> events) {
        return events.size() == 1
                ? events.getFirst()
                : new Deed(
                        events.getFirst().who(),
                        "change resources",
                        events.size() + " resources",
                        Deed.Result.DONE,
                        events.stream()
                                .limit(Deed.MOST_DETAIL / 10)
                                .map(d -> d.action() + " " + d.subject())
                                .collect(Collectors.joining(", ")));
    }

    /** Adds the response's details to the event. */
    static Deed withResponse(Deed event, @Nullable Object response) {
        return switch (response) {
            case Saved<?> saved -> withResponse(event, saved.result());
            case JobView job ->
                event.ended(
                        job.state() == JobView.State.FAILED ? Deed.Result.FAILED : Deed.Result.DONE, "job " + job.id());
            case ImportApi.ImportJob begun -> event.ended(Deed.Result.DONE, "job " + begun.job());
            case AccountView account ->
                event.ended(
                        Deed.Result.DONE,
                        "rights: %s; opened by: %s"
                                .formatted(
                                        account.rights(),
                                        account.way()
                                                .name()
                                                .toLowerCase(Locale.ROOT)
                                                .replace('_', ' ')));
            case GroupRestoreApi.GroupRestore job ->
                new Deed(event.who(), event.action(), job.to(), Deed.Result.DONE, event.detail())
                        .ended(
                                Deed.Result.DONE,
                                "%s %s, %s"
                                        .formatted(
                                                job.dryRun() ? "dry run" : "job",
                                                job.id(),
                                                Counts.of(job.size(), "device")));
            case OwnerApi.Verdict verdict -> withVerdict(event, verdict);
            case RehearsalView report -> event.ended(Deed.Result.DONE, "verdict " + report.verdict());
            case List<?> all
            when all.stream().anyMatch(one -> one instanceof AlertApi.AlertTried tried && tried.problem() != null) ->
                event.ended(Deed.Result.FAILED, "not every node could send it");
            case HoldView hold
            when event.action().equals("add hold") -> event.ended(Deed.Result.DONE, "hold " + hold.id());
            case ResourceView made
            when event.subject().isEmpty() ->
                new Deed(event.who(), event.action(), made.name(), event.result(), event.detail());
            case null, default -> event;
        };
    }

    /** Logs all the evidence, because the cluster state keeps only the newest verdicts. */
    private static Deed withVerdict(Deed event, OwnerApi.Verdict verdict) {
        OwnerApi.Judgement judgement = verdict.judgement();
        OwnerApi.RestoreTest test = judgement.test();
        return new Deed(
                event.who(),
                event.action(),
                test.clientName(),
                Deed.Result.DONE,
                String.join(
                        "; ",
                        judgement.satisfied() ? "satisfied" : "not satisfied",
                        "job " + test.job() + " of " + test.began() + ": " + test.result(),
                        "%s files, %s bytes, %s ms, %s"
                                .formatted(
                                        test.files(),
                                        test.bytes(),
                                        test.millis(),
                                        Counts.of(test.warnings(), "warning")),
                        (test.whole() ? "backup " : "incomplete backup ") + test.piece() + " of " + test.point(),
                        "root " + test.root(),
                        "signature " + Objects.requireNonNull(verdict.proof()).signature(),
                        "comment: " + judgement.comment()));
    }

    /** Adds why the call failed, or why its outcome is unknown. */
    static Deed withFailure(Deed event, RuntimeException thrown) {
        return switch (thrown) {
            case ApiException e ->
                event.ended(
                        result(e),
                        LogSanitizer.of(
                                redact(String.valueOf(e.getMessage())).replaceFirst("\\.$", ""), 2 * MAX_VALUE_CHARS));
            case FormatException e -> event.ended(Deed.Result.REFUSED, "malformed; expected " + redact(e.expected()));
            default ->
                event.ended(
                        Deed.Result.UNKNOWN,
                        "broken off by %s; see the node's log"
                                .formatted(thrown.getClass().getSimpleName()));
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
    private static String redact(String message) {
        return KEY_PATTERN
                .matcher(message.replaceAll("(?s): '.{0,201}' at position \\d+", ""))
                .replaceAll("...");
    }

    private static Deed describeOther(String actor, Apis.Call call, ClusterState state) {
        Object request = call.argument();
        Map<String, Object> fields = fields(request);
        Object subject = SUBJECT_FIELDS.stream()
                .filter(fields::containsKey)
                .findFirst()
                .map(fields::remove)
                .orElse("");
        StringJoiner detail = new StringJoiner("; ");
        fields.forEach((name, value) -> {
            if (value instanceof Boolean on) {
                if (on || name.equals("on")) {
                    detail.add(on ? splitCamelCase(name) : "off");
                }
            } else if (DETAIL_FIELDS.contains(name) || SUBJECT_FIELDS.contains(name)) {
                detail.add(splitCamelCase(name) + ": " + formatValue(value));
            } else if (name.equals("include")) {
                detail.add("chosen paths only");
            } else if (name.equals("grant")) {
                detail.add("another client's piece, by a grant");
            }
        });
        String name = Uuids.parse(subject.toString())
                .flatMap(state::resource)
                .map(r -> r.resource().name())
                .orElse(formatValue(subject));
        return new Deed(actor, CallPolicies.of(call).action(), name, Deed.Result.DONE, detail.toString());
    }

    private static String formatValue(Object value) {
        return value instanceof Collection<?> many
                ? (many.size() > 1 ? "(" + many.size() + ") " : "")
                        + LogSanitizer.of(
                                many.stream()
                                        .map(AuditDescriptions::formatValue)
                                        .collect(Collectors.joining(", ")),
                                3 * MAX_VALUE_CHARS)
                : value instanceof Record
                        ? "..."
                        : LogSanitizer.of(String.valueOf(value).replace("\n", ", "), MAX_VALUE_CHARS);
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

    private static Deed describeDelete(String actor, UUID id, ClusterState state) {
        Optional<Resource> old = state.resource(id).map(VersionedResource::resource);
        return new Deed(
                actor,
                "remove " + old.map(r -> r.type().word()).orElse("resource"),
                old.map(Resource::name).orElse(id.toString()),
                Deed.Result.DONE,
                "");
    }

    private static Deed describePut(String actor, ResourceView view, ClusterState state) {
        Resource now = view.toResource();
        Optional<Resource> old = state.resource(now.id()).map(VersionedResource::resource);
        Map<String, String> was = old.map(AuditDescriptions::loggableFields).orElse(Map.of());
        Map<String, String> is = loggableFields(now);
        StringJoiner detail = new StringJoiner("; ");
        old.filter(o -> !o.name().equals(now.name())).ifPresent(o -> detail.add("was called " + o.name()));
        for (String key : changedKeys(was, is)) {
            String oldValuePrefix = old.isEmpty() ? "" : formatValue(was.getOrDefault(key, "(none)")) + " -> ";
            detail.add("%s: %s%s".formatted(key, oldValuePrefix, formatValue(is.getOrDefault(key, "(none)"))));
        }
        Set<String> hidden =
                changedKeys(old.map(AuditDescriptions::hiddenFields).orElse(Map.of()), hiddenFields(now));
        if (old.isPresent() && !hidden.isEmpty()) {
            detail.add("changed, and not shown: " + String.join(", ", hidden));
        }
        return new Deed(
                actor,
                (old.isEmpty() ? "add " : "change ") + now.type().word(),
                now.name(),
                Deed.Result.DONE,
                detail.toString());
    }

    /** Returns the user-editable fields, except free-text notes. */
    private static Map<String, String> loggableFields(Resource resource) {
        Optional<EditableResourceType> kind = EditableResourceType.of(resource.type());
        Map<String, String> fields =
                new TreeMap<>(kind.map(k -> k.fieldValues(resource)).orElse(resource.info()));
        fields.keySet().removeIf(key -> kind.isPresent() ? key.startsWith("notes.") : !DETAIL_FIELDS.contains(key));
        return fields;
    }

    /** Returns the program-written fields, such as keys, whose values must not be logged. */
    private static Map<String, String> hiddenFields(Resource resource) {
        Map<String, String> hidden = new TreeMap<>(resource.optional());
        if (EditableResourceType.of(resource.type()).isEmpty()) {
            hidden.putAll(resource.info());
            hidden.keySet().removeAll(DETAIL_FIELDS);
        }
        Optional.ofNullable(resource.info().get(VaultResource.SEALED_KEY))
                .ifPresent(key -> hidden.put(VaultResource.SEALED_KEY, key));
        return hidden;
    }

    private static Set<String> changedKeys(Map<String, String> a, Map<String, String> b) {
        return Stream.concat(a.keySet().stream(), b.keySet().stream())
                .filter(key -> !Objects.equals(a.get(key), b.get(key)))
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
