package io.holdfast.chaos.compat;

import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.StatementTree;
import com.sun.source.util.TreePath;
import com.sun.source.util.TreePathScanner;
import io.holdfast.common.config.ConfigException;
import io.holdfast.common.config.PortalConfig;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.resourcefile.ResourceFileSchema;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Lists the names that users write into dashboards and configuration files: metrics, their labels, and keys. */
final class PublicNames {
    private static final String METRICS = "NodeMetrics";

    /** The readers that compare a file's keys with a list. */
    private static final List<KeyList> KEY_LISTS =
            List.of(
                    new KeyList("agent.json", "AgentConfig", "KEYS.contains"),
                    new KeyList(
                            "databases/*.conf", "DatabaseConnectionConfig", "SettingsFile.read"),
                    new KeyList("libvirt.conf", "LibvirtHost", "SettingsFile.read"),
                    new KeyList("device settings", "SettingsAdapterFactory", "config.requireOnly"));

    private static final Pattern KNOWN_KEYS =
            Pattern.compile("noSuchKey\\W+is an unknown key; expected one of ([\\w, -]+)");

    /** The keys of a file are the lists that this call of its reader uses. */
    private record KeyList(String file, String reader, String call) {}

    private interface YamlReader {
        Object load(Path file) throws IOException, ConfigException;
    }

    private final SortedSet<String> names = new TreeSet<>();
    private final CommandSources sources;

    private PublicNames(CommandSources sources) {
        this.sources = sources;
    }

    /** One line for each name, of the build on the class path. */
    static SortedSet<String> describe(Checkout checkout, Path scratch) throws IOException {
        Set<String> files = new TreeSet<>(Set.of(METRICS + ".java"));
        KEY_LISTS.forEach(list -> files.add(list.reader + ".java"));
        try (CommandSources sources =
                new CommandSources(
                        checkout.sources().stream()
                                .filter(file -> files.contains(file.getFileName().toString()))
                                .toList())) {
            PublicNames found = new PublicNames(sources);
            found.addMetrics("gauge");
            found.addMetrics("counter");
            KEY_LISTS.forEach(found::addKeys);
            found.addYamlKeys(
                    scratch.resolve("node.yml"), NodeConfig::load, "roles: [catalog-server]\n");
            found.addYamlKeys(scratch.resolve("portal.yml"), PortalConfig::load, "");
            found.addResourceKeys();
            return found.names;
        }
    }

    private void addMetrics(String kind) {
        for (TreePath call : calls(sources.unit(METRICS), "\\w+\\." + kind)) {
            String metric = kind + " " + text(arguments(call).getFirst());
            names.add(metric);
            List<TreePath> maps = calls(arguments(call).get(2), "Map.of");
            // Labels that are a lambda's parameter are made earlier in the same statement.
            for (TreePath map : maps.isEmpty() ? calls(statement(call), "Map.of") : maps) {
                List<TreePath> pairs = arguments(map);
                for (int i = 0; i < pairs.size(); i += 2) {
                    names.add(metric + ": label " + text(pairs.get(i)));
                }
            }
        }
    }

    private void addKeys(KeyList list) {
        calls(sources.unit(list.reader), list.call).stream()
                .flatMap(call -> calls(call, "(List|Set).of").stream())
                .flatMap(keys -> arguments(keys).stream())
                .forEach(key -> names.add(list.file + ": " + text(key)));
    }

    /** @param preamble the lines without which the reader skips a section */
    private void addYamlKeys(Path file, YamlReader reader, String preamble) throws IOException {
        for (String key : knownKeys(file, reader, preamble + "noSuchKey: 1")) {
            String name = file.getFileName() + ": " + key;
            names.add(name);
            knownKeys(file, reader, preamble + key + ": {noSuchKey: 1}")
                    .forEach(inner -> names.add(name + "." + inner));
        }
    }

    /** The keys that the reader offers in place of an unknown one. */
    private static List<String> knownKeys(Path file, YamlReader reader, String yaml)
            throws IOException {
        try {
            throw new AssertionError(
                    "Accepted an unknown key: " + reader.load(Files.writeString(file, yaml)));
        } catch (ConfigException e) {
            Matcher known = KNOWN_KEYS.matcher(e.getMessage());
            return known.find() ? List.of(known.group(1).split(", ")) : List.of();
        }
    }

    private void addResourceKeys() {
        for (var section :
                Schemas.JSON
                        .valueToTree(ResourceFileSchema.build())
                        .get("properties")
                        .properties()) {
            section.getValue()
                    .at("/additionalProperties/properties")
                    .propertyStream()
                    .map(Map.Entry::getKey)
                    .forEach(key -> names.add("apply -f: " + section.getKey() + "." + key));
        }
    }

    /** The calls of matching methods in some code, and in the initializers of the variables that it uses. */
    private List<TreePath> calls(TreePath code, String method) {
        List<TreePath> calls = new ArrayList<>();
        new TreePathScanner<Void, Void>() {
            @Override
            public Void visitMethodInvocation(MethodInvocationTree call, Void unused) {
                if (call.getMethodSelect().toString().matches(method)) {
                    calls.add(getCurrentPath());
                }
                return super.visitMethodInvocation(call, null);
            }

            @Override
            public Void visitIdentifier(IdentifierTree name, Void unused) {
                sources.initializer(sources.element(getCurrentPath()))
                        .ifPresent(value -> calls.addAll(calls(value, method)));
                return null;
            }
        }.scan(code, null);
        return calls;
    }

    private static List<TreePath> arguments(TreePath call) {
        return ((MethodInvocationTree) call.getLeaf())
                .getArguments().stream().map(argument -> new TreePath(call, argument)).toList();
    }

    private static TreePath statement(TreePath code) {
        return code.getLeaf() instanceof StatementTree ? code : statement(code.getParentPath());
    }

    private String text(TreePath expression) {
        return expression.getLeaf() instanceof LiteralTree literal
                ? literal.getValue().toString()
                : text(
                        sources.initializer(sources.element(expression))
                                .orElseThrow(() ->
                                        new AssertionError(
                                                "Use a literal as the name of a metric, label or key: "
                                                        + expression.getLeaf())));
    }
}
