package io.holdfast.node.resourcefile;

import io.holdfast.common.config.ConfigException;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.resourcefile.ResourceYamlFile.Entry;
import io.holdfast.standard.BooleanParser;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ResourceFields;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * The changes that make the configuration match a file.
 *
 * @param changes additions and updates in dependency order, then removals in reverse order
 * @param others resources that are not in the file and are kept, such as {@code schedule weekly}
 */
public record ApplyPlan(List<Change> changes, List<String> others) {
    public ApplyPlan {
        changes = List.copyOf(changes);
        others = List.copyOf(others);
    }

    /** The kind of change. */
    public enum Verb {
        ADD("+"),
        CHANGE("~"),
        REMOVE("-");

        private final String sign;

        Verb(String sign) {
            this.sign = sign;
        }

        /** Returns the diff symbol that precedes the change when it is printed. */
        public String sign() {
            return sign;
        }
    }

    /**
     * A change of one resource.
     *
     * @param resource the new value with the version that it replaces; for a removal, the current value
     * @param fields the fields that change
     */
    public record Change(Verb verb, EditableResourceType kind, ResourceView resource, List<Difference> fields) {
        public Change {
            fields = List.copyOf(fields);
        }
    }

    /**
     * A field that changes.
     *
     * @param key as in a file
     * @param before empty where it was not set
     * @param after empty where it will not be
     */
    public record Difference(String key, String before, String after) {}

    public boolean isEmpty() {
        return changes.isEmpty();
    }

    public List<Change> changesOf(Verb verb) {
        return changes.stream().filter(c -> c.verb() == verb).toList();
    }

    public Requests.Changes toRequest() {
        return new Requests.Changes(
                changes.stream()
                        .filter(c -> c.verb() != Verb.REMOVE)
                        .map(Change::resource)
                        .toList(),
                changesOf(Verb.REMOVE).stream().map(c -> c.resource().id()).toList());
    }

    /**
     * Compares a file with the current resources.
     *
     * @param name the file's name, for errors
     * @param prune whether to remove resources missing from the file; types with no entry in the file are never pruned
     * @param ids supplies ids for new resources
     * @throws ConfigException listing every invalid entry and dangling reference
     */
    public static ApplyPlan of(
            String name, ResourceYamlFile file, List<ResourceView> current, boolean prune, Supplier<UUID> ids)
            throws ConfigException {
        Map<String, ResourceView> known = new LinkedHashMap<>();
        for (ResourceView view : current) {
            EditableResourceType.of(ResourceView.typeOf(view.type()))
                    .ifPresent(kind -> known.put(kind.qualifiedName(view.name()), view));
        }
        List<Change> changes = new ArrayList<>();
        List<ConfigException.Problem> problems = new ArrayList<>();
        Set<String> wanted = new HashSet<>();
        Set<EditableResourceType> kinds = new HashSet<>();
        for (Entry entry : file.entries()) {
            wanted.add(entry.kind().qualifiedName(entry.name()));
            kinds.add(entry.kind());
            try {
                diff(entry, Optional.ofNullable(known.get(entry.kind().qualifiedName(entry.name()))), ids)
                        .ifPresent(changes::add);
            } catch (FormatException e) {
                problems.add(new ConfigException.Problem(entry.line(), String.valueOf(e.getMessage())));
            }
        }
        List<String> others = new ArrayList<>();
        List<Change> removals = new ArrayList<>();
        known.forEach((qualifiedName, view) -> {
            EditableResourceType kind =
                    EditableResourceType.of(ResourceView.typeOf(view.type())).orElseThrow();
            if (wanted.contains(qualifiedName)) {
                return;
            }
            if (prune && kinds.contains(kind)) {
                removals.add(new Change(Verb.REMOVE, kind, view, List.of()));
            } else {
                others.add(qualifiedName);
            }
        });
        removals.sort((a, b) -> b.kind().compareTo(a.kind()));
        changes.addAll(removals);
        problems.addAll(danglingReferences(file, current, removals));
        problems.addAll(duplicateAddresses(file));
        if (!problems.isEmpty()) {
            throw new ConfigException(name, ResourceYamlFile.sortedByLine(problems));
        }
        return new ApplyPlan(changes, others);
    }

    /** Returns the change that makes a resource match the entry; empty if it already does. */
    public static Optional<Change> diff(Entry entry, Optional<ResourceView> known, Supplier<UUID> ids) {
        EditableResourceType kind = entry.kind();
        Optional<Resource> old = known.map(ResourceView::toResource).map(ResourceFields::canonical);
        Resource next = kind.toResource(
                known.map(ResourceView::id).orElseGet(ids), entry.name(), entry.values(), entry.comment(), old);
        if (old.isPresent() && old.get().equals(next)) {
            return Optional.empty();
        }
        Map<String, String> before = old.map(kind::fieldValues).orElse(Map.of());
        Map<String, String> after = kind.fieldValues(next);
        Set<String> keys = new LinkedHashSet<>(after.keySet());
        keys.addAll(before.keySet());
        List<Difference> fields = new ArrayList<>();
        for (String key : keys) {
            fields.add(new Difference(key, before.getOrDefault(key, ""), after.getOrDefault(key, "")));
        }
        fields.removeIf(d -> d.before().equals(d.after()));
        // A file from before a move must not take the client back into the shared domain unnoticed.
        if (before.containsKey("domainKey") && !entry.values().containsKey("domainKey")) {
            throw new FormatException(
                    kind.qualifiedName(entry.name()) + ", 'domainKey'",
                    "",
                    "'%s', which it has; or '%s', to move it there"
                            .formatted(before.get("domainKey"), ClusterFolderCreator.DEFAULT_DOMAIN_KEY));
        }
        if (fields.isEmpty()) {
            fields.add(new Difference(
                    EditableResourceType.COMMENT_KEY,
                    old.map(o -> o.optional().getOrDefault(EditableResourceType.COMMENT_KEY, ""))
                            .orElse(""),
                    entry.comment()));
        }
        return Optional.of(new Change(
                old.isPresent() ? Verb.CHANGE : Verb.ADD,
                kind,
                ResourceView.of(next, known.map(ResourceView::version).orElse(-1L)),
                fields));
    }

    /** Finds references to missing resources. The server would reject them too, but without a line number. */
    private static List<ConfigException.Problem> danglingReferences(
            ResourceYamlFile file, List<ResourceView> current, List<Change> removals) {
        Map<String, Set<String>> names = new HashMap<>();
        current.forEach(
                r -> names.computeIfAbsent(r.type(), _ -> new HashSet<>()).add(r.name()));
        removals.forEach(c -> names.getOrDefault(c.resource().type(), new HashSet<>())
                .remove(c.resource().name()));
        for (Entry entry : file.entries()) {
            names.computeIfAbsent(entry.kind().type().word(), _ -> new HashSet<>())
                    .add(entry.name());
        }
        List<ConfigException.Problem> problems = new ArrayList<>();
        for (Entry entry : file.entries()) {
            for (ResourceField field : entry.kind().fields()) {
                String value = entry.values().getOrDefault(field.key(), "");
                if (field.referencedType().isEmpty() || value.isEmpty()) {
                    continue;
                }
                String type = field.referencedType().get().word();
                Set<String> available = names.getOrDefault(type, Set.of());
                if (!available.contains(value)) {
                    problems.add(new ConfigException.Problem(
                            entry.line(),
                            "%s names the %s '%s', which does not exist%s"
                                    .formatted(
                                            entry.kind().qualifiedName(entry.name()),
                                            type,
                                            value,
                                            availableNamesHint(available))));
                }
            }
        }
        return problems;
    }

    /** Two agents cannot listen at one address; a retired client's is free. */
    private static List<ConfigException.Problem> duplicateAddresses(ResourceYamlFile file) {
        Map<String, String> holders = new HashMap<>();
        List<ConfigException.Problem> problems = new ArrayList<>();
        for (Entry entry : file.entries()) {
            if (entry.kind() != EditableResourceType.CLIENT
                    || BooleanParser.tryParse(entry.values().getOrDefault("retired", ""))
                            .orElse(false)) {
                continue;
            }
            for (String key : List.of("address", "drAddress")) {
                String address =
                        EditableResourceType.withAgentPort(entry.values().getOrDefault(key, ""));
                String holder = address.isEmpty() ? null : holders.putIfAbsent(address, entry.name());
                if (holder != null) {
                    problems.add(new ConfigException.Problem(
                            entry.line(),
                            "%s: address %s is already used by client %s"
                                    .formatted(entry.kind().qualifiedName(entry.name()), address, holder)));
                }
            }
        }
        return problems;
    }

    private static String availableNamesHint(Set<String> names) {
        return names.isEmpty()
                ? ""
                : "; available: "
                        + names.stream().sorted().limit(8).collect(java.util.stream.Collectors.joining(", "))
                        + (names.size() > 8 ? ", ..." : "");
    }
}
