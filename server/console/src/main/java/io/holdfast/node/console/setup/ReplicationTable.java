package io.holdfast.node.console.setup;

import io.holdfast.modeswitch.AddressMap;
import io.holdfast.modeswitch.AddressResolution;
import io.holdfast.modeswitch.AddressResolver;
import io.holdfast.modeswitch.EndpointSiteMap;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.console.ParsedClientCache;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.GroupResource;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The Replication rows and the users of each, computed by the same resolver that jobs use. Pure; one lookup for each client,
 * device and catalog.
 *
 * @param gaps devices and catalogs that have no address at DR
 * @param standIns how many clients have a DR address of their own
 * @param suspended how many clients have none
 * @param examples sample identifiers, by resource type
 */
public record ReplicationTable(
        AddressMap table, List<Row> rows, List<Gap> gaps, long standIns, long suspended, Map<String, String> examples) {
    /**
     * A row of the table.
     *
     * @param users the resources that use the row, such as {@code device archive}
     * @param clients how many clients are backed up through the row; not counted for catalogs
     */
    public record Row(int number, ReplicationResource resource, List<String> users, int clients) {
        /** Whether the store or catalog at the row's DR address is reachable; empty if the cluster monitors none there. */
        public Optional<Boolean> isReachable(StatusView status) {
            return Stream.concat(
                            status.stores().stream()
                                    .filter(s -> mapsTo(s.endpoint()))
                                    .map(StatusView.Store::reachable),
                            status.catalogs().stream()
                                    .filter(c -> mapsTo(c.endpoint()))
                                    .map(StatusView.CatalogState::reachable))
                    .reduce(Boolean::logicalAnd);
        }

        private boolean mapsTo(String endpoint) {
            return endpoint.equals(resource.remote().toString()) || endpoint.startsWith(resource.remote() + ":");
        }
    }

    /** An address without a row, and the resource that uses it. */
    public record Gap(String user, String address) {}

    /**
     * An identifier as resolved for DR.
     *
     * @param parts the segments of the result, of which every second one is a replaced address; empty if resolution failed
     */
    public record Tried(String input, List<String> parts, String explanation) {}

    private record Use(String user, Identifier identifier, List<String> clients) {}

    static ReplicationTable of(Function<String, List<ResourceView>> views, ParsedClientCache clientCache) {
        Function<String, Stream<Resource>> resourcesByType =
                type -> views.apply(type).stream().map(ResourceView::toResource);
        List<ClientResource> read =
                views.apply("client").stream().map(clientCache::parse).toList();
        AddressMap table = AddressMap.of(
                resourcesByType
                        .apply("replication")
                        .map(ReplicationResource::of)
                        .toList(),
                read);
        List<ClientResource> clients = read.stream().filter(c -> !c.retired()).toList();
        Map<String, List<Use>> byRule = new HashMap<>();
        List<Gap> gaps = new ArrayList<>();
        Map<String, String> examples = new LinkedHashMap<>();
        for (Use use : findUses(resourcesByType, clients)) {
            String type = use.user().split(" ", 2)[0];
            examples.putIfAbsent("a " + type, use.identifier().toString());
            switch (AddressResolver.resolve(use.identifier(), EndpointSiteMap.allAt(Site.DR), table)) {
                case AddressResolution.Resolved(var _, var rewrites) ->
                    rewrites.stream()
                            .map(AddressResolution.Rewrite::rule)
                            .distinct()
                            .forEach(rule -> byRule.computeIfAbsent(rule, _ -> new ArrayList<>())
                                    .add(use));
                case AddressResolution.Refused(var address, var _) -> {
                    if (!type.equals("client")) {
                        gaps.add(new Gap(use.user(), address));
                    }
                }
            }
        }
        List<Row> rows = new ArrayList<>();
        for (ReplicationResource row : table.rows()) {
            List<Use> uses = byRule.getOrDefault(AddressResolver.describeRule(row), List.of());
            rows.add(new Row(
                    rows.size() + 1,
                    row,
                    uses.stream().map(Use::user).distinct().toList(),
                    (int) uses.stream()
                            .flatMap(u -> u.clients().stream())
                            .distinct()
                            .count()));
        }
        long standIns = clients.stream().filter(c -> c.drAddress().isPresent()).count();
        return new ReplicationTable(
                table,
                rows,
                gaps.stream().distinct().toList(),
                standIns,
                clients.stream()
                        .filter(c -> c.drAddress().isEmpty() && !c.isAtNeitherSite())
                        .count(),
                examples);
    }

    private static List<Use> findUses(
            Function<String, Stream<Resource>> resourcesByType, List<ClientResource> clients) {
        Map<String, String> deviceOf = resourcesByType
                .apply("group")
                .map(GroupResource::of)
                .collect(Collectors.toMap(GroupResource::name, GroupResource::device));
        Map<String, List<String>> stored = clients.stream()
                .collect(Collectors.groupingBy(
                        c -> deviceOf.getOrDefault(c.group(), ""),
                        Collectors.mapping(ClientResource::name, Collectors.toList())));
        List<Use> uses = new ArrayList<>();
        for (DeviceResource d :
                resourcesByType.apply("device").map(DeviceResource::of).toList()) {
            List<String> own = stored.getOrDefault(d.name(), List.of());
            uses.add(new Use(
                    "device " + d.name(),
                    new Identifier(
                            d.storage(),
                            "WRITE",
                            List.of(
                                    new Identifier.Param.KeyValue("IP", d.ip()),
                                    new Identifier.Param.Positional("dedupe")),
                            d.location()),
                    own));
            // Also the storage address alone: its row is in use even if the media address
            // has none.
            uses.add(new Use("device " + d.name(), readIdentifier(d.storage(), ""), own));
        }
        for (CatalogResource c :
                resourcesByType.apply("catalog").map(CatalogResource::of).toList()) {
            if (!c.combined()) {
                uses.add(new Use("catalog " + c.name(), readIdentifier(c.address(), ""), List.of()));
            }
        }
        for (ClientResource c : clients) {
            Identifier input = Source.input(c.address(), c.backupRoot(), List.of());
            uses.add(new Use("client " + c.name(), input, List.of(c.name())));
        }
        return uses;
    }

    private static Identifier readIdentifier(Endpoint endpoint, String location) {
        return new Identifier(endpoint, "READ", List.of(), location);
    }

    public String title() {
        if (gaps.isEmpty()) {
            return "Every storage and catalog has an address at DR";
        }
        long addresses = gaps.stream().map(Gap::address).distinct().count();
        return addresses == 1
                ? "No DR address for " + gaps.getFirst().address()
                : "No DR address for " + addresses + " addresses in use";
    }

    /** Resolves the typed identifier for DR, or the first example if the input is blank. */
    public Tried tryResolve(String input) {
        String text = input.isBlank() ? examples.values().stream().findFirst().orElse("") : input.strip();
        try {
            return switch (AddressResolver.resolve(Identifier.parse(text), EndpointSiteMap.allAt(Site.DR), table)) {
                case AddressResolution.Resolved(var physical, var rewrites) ->
                    new Tried(text, splitAtRewrites(physical.toString(), rewrites), describeRewrites(rewrites));
                case AddressResolution.Refused(var address, var _) ->
                    new Tried(
                            text,
                            List.of(),
                            "Refused: neither a row nor a client's DR address maps %s. No connection would be made."
                                    .formatted(address));
            };
        } catch (FormatException e) {
            return new Tried(text, List.of(), "This is not an identifier yet: expected " + e.expected() + ".");
        }
    }

    private static List<String> splitAtRewrites(String physical, List<AddressResolution.Rewrite> rewrites) {
        List<String> parts = new ArrayList<>();
        int from = 0;
        for (AddressResolution.Rewrite rewrite : rewrites) {
            int at = physical.indexOf(
                    rewrite.to(), rewrite.place().equals("head") ? 0 : Math.max(from, physical.indexOf('?')));
            if (at >= 0) {
                parts.addAll(List.of(physical.substring(from, at), rewrite.to()));
                from = at + rewrite.to().length();
            }
        }
        parts.add(physical.substring(from));
        return parts;
    }

    private String describeRewrites(List<AddressResolution.Rewrite> rewrites) {
        if (rewrites.isEmpty()) {
            return "Nothing is replaced: its addresses are those of DR already.";
        }
        String by = rewrites.stream()
                .map(AddressResolution.Rewrite::rule)
                .distinct()
                .map(this::ruleLabel)
                .collect(Collectors.joining(" and "));
        return Counts.of(rewrites.size(), "address", "addresses") + " replaced, by " + by + ".";
    }

    private String ruleLabel(String rule) {
        return rows.stream()
                .filter(r -> AddressResolver.describeRule(r.resource()).equals(rule))
                .findFirst()
                .map(r -> "row " + r.number())
                .orElse("the DR address of " + rule);
    }
}
