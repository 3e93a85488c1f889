package io.holdfast.node.resourcefile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.common.config.ConfigException;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.resourcefile.ApplyPlan.Verb;
import io.holdfast.standard.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ResourceYamlFileTest {
    private static final String COMPANY = """
            schedules:
              nightly:
                cron: 30 1 * * *
                zone: Europe/Berlin
            policies:
              gold:
                retention: P35D, monthly 12
              yes:
                retention: forever
            devices:
              storage:
                ip: 10.10.11.45
                storage: 10.10.11.44:6543
                location: /backup
            replication:
              10.10.11.44:6543:
                remote: 10.50.4.4:3456
            groups:
              # Accounts and their servers.
              # Ask Mia.
              "sales: north #1":
                schedule: nightly
                policy: gold
                device: storage
                notes:
                  cost centre: "0815"
            clients:
              db1:
                address: 10.1.0.1:3456
                drAddress: 10.2.0.1:3456
                critical: true
                source: "/srv/a: b # c"
                owner: finance
                group: "sales: north #1"
                exclude:
                  - "*.tmp"
                  - /var/cache
                oneFileSystem: true
                region: North Africa
            """;

    private final Supplier<UUID> ids = new Supplier<>() {
        private long next;

        @Override
        public UUID get() {
            return new UUID(7, next++);
        }
    };

    private final List<ResourceView> record = new ArrayList<>(List.of(ResourceView.of(
            new Resource(
                    new UUID(1, 1),
                    "",
                    "",
                    "main-key",
                    Resource.Type.DOMAIN_KEY,
                    Map.of("domain", new UUID(0, 1).toString()),
                    Optional.empty(),
                    Map.of()),
            1)));

    @Test
    void aBadValueOfAStepIsReportedAtItsKey() {
        for (String field : List.of("check: 99999", "start: service shop start", "timeout: 48h")) {
            String text = "plans:\n  shop:\n    steps:\n      - name: web\n        restore: web1\n        " + field;
            assertThatThrownBy(() -> ResourceYamlFile.parse("f", text))
                    .hasMessageContaining("f:6: ")
                    .hasMessageContaining("]." + field.substring(0, field.indexOf(' ')));
        }
    }

    private ApplyPlan plan(String text, boolean prune) throws ConfigException {
        return ApplyPlan.of("f", ResourceYamlFile.parse("f", text), record, prune, ids);
    }

    private void apply(ApplyPlan plan) {
        for (ApplyPlan.Change change : plan.changes()) {
            record.removeIf(r -> r.id().equals(change.resource().id()));
            if (change.verb() != Verb.REMOVE) {
                record.add(ResourceView.of(change.resource().toResource(), 3));
            }
        }
    }

    private String printed() {
        return ResourceYamlFile.print(
                record.stream().map(ResourceView::toResource).toList(), List.of("x"));
    }

    @Test
    void whatIsPrintedSaysTheSameWhenItIsRead() throws ConfigException {
        ApplyPlan first = plan(COMPANY, false);
        assertThat(first.changes()).hasSize(7).allMatch(c -> c.verb() == Verb.ADD);
        assertThat(first.changes().getLast().kind()).as("after its group").isEqualTo(EditableResourceType.CLIENT);
        apply(first);
        assertThat(plan(COMPANY, true).isEmpty()).as("it is so now").isTrue();
        String text = printed();
        assertThat(text)
                .startsWith("# x\n\nschedules:\n")
                .contains("  # Accounts and their servers.\n  # Ask Mia.\n")
                .contains("critical: true\n", "    exclude:\n", "- /var/cache\n")
                .contains("'yes':")
                .doesNotContain("main-key");
        assertThat(plan(text, true).isEmpty()).as(text).isTrue();
        assertThat(record)
                .filteredOn(r -> r.name().equals("db1"))
                .singleElement()
                .satisfies(r -> {
                    assertThat(r.category()).isEqualTo("critical");
                    assertThat(r.domain()).isEqualTo("North Africa");
                    assertThat(r.info())
                            .containsEntry("domainKey", "main-key")
                            .containsEntry("exclude", "*.tmp\n/var/cache")
                            .containsEntry("sourcePath", "/srv/a: b # c");
                });
    }

    @Test
    void aChangeNamesItsFields() throws ConfigException {
        apply(plan(COMPANY, false));
        ApplyPlan plan = plan(COMPANY.replace("P35D, monthly 12", "P90D").replace("    critical: true\n", ""), false);
        assertThat(plan.changes()).hasSize(2).allMatch(c -> c.verb() == Verb.CHANGE);
        assertThat(plan.changes().getFirst().fields())
                .containsExactly(new ApplyPlan.Difference("retention", "P35D, monthly 12", "P90D"));
        assertThat(plan.changes().getLast().fields()).containsExactly(new ApplyPlan.Difference("critical", "true", ""));
        assertThat(plan.changes().getLast().resource().version()).isEqualTo(3);
        assertThat(plan(COMPANY.replace("Ask Mia", "Ask Tom"), false).changes())
                .singleElement()
                .satisfies(c -> assertThat(c.fields().getFirst().key()).isEqualTo("comment"));
    }

    @Test
    void onlyWhatIsAskedForGoes() throws ConfigException {
        apply(plan(COMPANY, false));
        String without = COMPANY.substring(0, COMPANY.indexOf("groups:"));
        assertThat(plan(without, true).changes())
                .as("types without a section stay")
                .isEmpty();
        String less = COMPANY.replace("  yes:\n    retention: forever\n", "");
        assertThat(plan(less, false).others()).containsExactly("policy yes");
        ApplyPlan pruned = plan(less, true);
        assertThat(pruned.changesOf(Verb.REMOVE)).hasSize(1);
        assertThat(pruned.toRequest().delete()).hasSize(1);
        assertThat(plan("groups:\nclients:\n", true).changes())
                .as("no names, no section")
                .isEmpty();
    }

    /** What a program has written into a client stays, whatever the file says. */
    @Test
    void theKeysOfAClientStay() throws ConfigException {
        apply(plan(COMPANY, false));
        ResourceView client = record.getLast();
        record.set(
                record.size() - 1,
                new ResourceView(
                        client.id(),
                        4,
                        client.domain(),
                        client.category(),
                        client.name(),
                        client.type(),
                        client.info(),
                        client.catalog(),
                        Map.of("agentKey.local", "k", "clientSecret.1", "s")));
        assertThat(printed()).doesNotContain("agentKey", "clientSecret");
        ApplyPlan plan = plan(COMPANY.replace("owner: finance", "owner: it"), false);
        assertThat(plan.changes().getFirst().resource().optional())
                .containsExactly(Map.entry("agentKey.local", "k"), Map.entry("clientSecret.1", "s"));
    }

    @Test
    void everyMistakeIsToldWithItsLine() {
        assertThatThrownBy(() -> plan("""
                                groups:
                                  sales:
                                    schedule: weekly
                                    polcy: gold
                                    device: storage
                                client:
                                  x: 1
                                """, false))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("f:4: groups.sales.polcy: is an unknown key")
                .hasMessageContaining("f:2: groups.sales.policy: is missing")
                .hasMessageContaining("f:6: client: is an unknown key; expected one of");
        assertThatThrownBy(() -> plan(COMPANY.replace("policy: gold", "policy: glod"), false))
                .hasMessageContaining("f:21: group sales: north #1 names the policy 'glod'")
                .hasMessageContaining("available: gold, yes");
        assertThatThrownBy(() -> plan(COMPANY.replace("30 1 * * *", "30 25 * * *"), false))
                .hasMessageContaining("f:2:")
                .hasMessageContaining("cron");
        assertThatThrownBy(() -> plan("clients: [a", false)).hasMessageContaining("is not YAML");
        assertThatThrownBy(() -> plan("", false)).hasMessageContaining("expected sections");
        String twin = COMPANY
                + "  db2:\n    address: 10.2.0.1:3456\n    source: /\n    owner: it\n"
                + "    group: 'sales: north #1'\n";
        assertThatThrownBy(() -> plan(twin, false))
                .hasMessageContaining("address 10.2.0.1:3456 is already used by client db1");
    }

    @Test
    void aFileMovesAClientOnlyToADomainThatItNames() throws ConfigException {
        apply(plan(COMPANY, false));
        record.add(ResourceView.of(
                new Resource(
                        new UUID(1, 2),
                        "",
                        "",
                        "other-key",
                        Resource.Type.DOMAIN_KEY,
                        Map.of(),
                        Optional.empty(),
                        Map.of()),
                1));
        String moved = COMPANY.replace("    owner: finance", "    owner: finance\n    domainKey: other-key");
        ApplyPlan plan = plan(moved, false);
        assertThat(plan.changes().getFirst().fields())
                .containsExactly(new ApplyPlan.Difference("domainKey", "", "other-key"));
        apply(plan);
        assertThat(printed()).contains("domainKey: other-key");

        assertThatThrownBy(() -> plan(COMPANY, false))
                .hasMessageContaining("'other-key', which it has; or 'main-key', to move it there");
        assertThat(plan(moved.replace("other-key", "main-key"), false).changes())
                .hasSize(1);
    }

    @Test
    void aMergedKeyYieldsToAnOwnOneAndToAnEarlierMerge() throws ConfigException {
        String text = """
                x-base: &base {source: [/etc], owner: it, group: all}
                x-web: &web {<<: *base, group: web}
                x-shop: &shop {group: shop, owner: sales, critical: true}
                clients:
                """
                + IntStream.range(0, 200)
                        .mapToObj("  w%d: {source: /srv, <<: [*web, *shop]}\n"::formatted)
                        .collect(Collectors.joining());
        assertThat(ResourceYamlFile.parse("f", text).entries())
                .hasSize(200)
                .extracting(ResourceYamlFile.Entry::values)
                .containsOnly(Map.of("source", "/srv", "owner", "it", "group", "web", "critical", "true"));
    }

    @Test
    void aWrongMergeIsToldWithItsLine() throws ConfigException {
        assertThatThrownBy(() ->
                        ResourceYamlFile.parse("f", "x-a: &a {sorce: /etc}\nclients:\n  a: {<<: *a}\n  b: {<<: a}\n"))
                .hasMessageContaining("f:1: clients.a.sorce: is an unknown key")
                .hasMessageContaining("f:4: clients.b.<<: is a single value");
        assertThat(ResourceYamlFile.parse("f", "clients:\n  a: &a {<<: *a, source: /etc}\n")
                        .entries())
                .as("one that merges itself")
                .hasSize(1);
    }

    @Test
    void aClientNeedsOnlyASourceAndKeepsItsOwner() throws ConfigException {
        apply(plan(COMPANY.replace("\"sales: north #1\"", "standard"), false));
        ResourceYamlFile file = ResourceYamlFile.parse("f", "clients:\n  web1: {source: /etc}\n");
        apply(ApplyPlan.of("f", file.withClientDefaults(record, "ada"), record, false, ids));
        assertThat(record.getLast().info())
                .containsEntry("address", "web1:3456")
                .containsEntry("owner", "ada")
                .containsEntry("group", "standard");
        assertThat(ApplyPlan.of("f", file.withClientDefaults(record, "bob"), record, false, ids)
                        .changes())
                .isEmpty();
    }

    @Test
    void onlyASystemHasADefaultSource() throws ConfigException {
        ResourceYamlFile file = ResourceYamlFile.parse("f", "clients:\n  a: {system: true}\n");
        assertThat(file.withClientDefaults(record, "ada").entries().getFirst().values())
                .containsEntry("source", "/");
        assertThatThrownBy(() -> ResourceYamlFile.parse("f", "clients:\n  a: {system: false}\n"))
                .hasMessageContaining("f:2: clients.a.source: is missing");
    }

    @Test
    void theSchemaKnowsEachField() {
        String schema = ResourceFileSchema.build().toString();
        for (EditableResourceType kind : EditableResourceType.values()) {
            assertThat(schema).contains(kind.section() + "={");
            kind.fields().forEach(f -> assertThat(schema).contains(f.key() + "={"));
        }
    }

    private static ResourceYamlFile withSource(String source) throws ConfigException {
        return ResourceYamlFile.parse(
                "f", "clients:\n  a:\n    address: a\n    owner: x\n    group: g\n    source:\n" + source.indent(6));
    }

    @Test
    void refusesWhatYamlWouldChangeSilently() {
        for (String tagged : List.of("- ! keep.log", "- !/srv/My Files", "- !*.log")) {
            assertThatThrownBy(() -> withSource(tagged)).hasMessageContainingAll("f:7: ", "! in quotes");
        }
        for (String joined : List.of("/srv\n/etc", "- a.log\n  b.log", "- /srv\n  - /etc", "-/srv\n-/etc")) {
            assertThatThrownBy(() -> withSource(joined)).hasMessageContainingAll("f:7: ", "Begin each item with '- '");
        }
    }

    @Test
    void keepsWrappedValuesInQuotesAndWarnsOfSeveralPathsInOne() throws ConfigException {
        String path = "/" + "long".repeat(20);
        assertThat(withSource("- '" + path + "\n  name!'").entries().getFirst().values())
                .containsEntry("source", path + " name!");
        assertThat(withSource("/etc, /srv").warnings("f"))
                .singleElement()
                .asString()
                .contains("one path");
    }

    @Test
    void namesTheLineOfASyntaxError() {
        assertThatThrownBy(() -> ResourceYamlFile.parse("f", "groups:\n  a:\u00a0b\n  c: d\n"))
                .hasMessageContaining("f:3: is not YAML");
        assertThatThrownBy(() -> withSource("- *.log")).hasMessageContainingAll("f:7: is not YAML", "alias");
    }

    @Test
    void aFileThatWouldFillTheHeapIsRefused() {
        String clients = IntStream.rangeClosed(0, 50_000)
                .mapToObj(n -> "  c" + n + ": {}\n")
                .collect(Collectors.joining());
        Map.of(
                        "#\n".repeat(500_001),
                        "500000 lines; split it",
                        "x-a:\n" + ("- [" + "a,".repeat(1000) + "]\n").repeat(500),
                        "500000 keys and values; split it",
                        "clients:\n" + clients,
                        "50000 resources; split it",
                        "\nx-a: " + "a".repeat(20_000),
                        "f:2: is longer than 16384 characters")
                .forEach((text, refusal) -> assertThatThrownBy(() -> ResourceYamlFile.parse("f", text))
                        .hasMessageContaining(refusal));
    }
}
