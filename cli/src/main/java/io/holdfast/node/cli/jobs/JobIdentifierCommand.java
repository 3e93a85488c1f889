package io.holdfast.node.cli.jobs;

import io.holdfast.common.InputFiles;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.modeswitch.AddressMap;
import io.holdfast.modeswitch.AddressResolution;
import io.holdfast.modeswitch.AddressResolver;
import io.holdfast.modeswitch.EndpointSiteMap;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommonOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JsonOption;
import io.holdfast.node.init.ResourceSeedFile;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands to parse and resolve identifiers. */
@Command(
        name = "identifier",
        description = "Parse job identifiers and show the addresses they resolve to.",
        subcommands = {JobIdentifierCommand.Parse.class, JobIdentifierCommand.Rewrite.class},
        footer = {"", "Example: holdfast identifier parse '10.10.11.22:3456?READ?/home'"})
public final class JobIdentifierCommand {
    @Command(
            name = "parse",
            description = "Show the parts of an identifier. Works offline.",
            footer = {
                "",
                "Example: holdfast identifier parse" + " '10.10.11.44:6543?WRITE:IP:10.10.11.45,dedupe?/mtree/backup'"
            })
    static final class Parse implements Callable<Integer> {
        @Parameters(index = "0", paramLabel = "ID", description = "host:port?METHOD:params?location")
        private String identifierText = "";

        @Mixin
        private JsonOption json = new JsonOption();

        @Override
        public Integer call() {
            Identifier id = Identifier.parse(identifierText);
            List<Map<String, String>> params = new ArrayList<>();
            StringBuilder report = new StringBuilder();
            report.append("host      ").append(id.endpoint().host()).append('\n');
            id.endpoint()
                    .port()
                    .ifPresent(p -> report.append("port      ").append(p).append('\n'));
            report.append("method    ").append(id.method()).append('\n');
            for (Identifier.Param param : id.params()) {
                Map<String, String> one = new LinkedHashMap<>();
                switch (param) {
                    case Identifier.Param.Positional p -> {
                        one.put("value", p.value());
                        report.append("param     ").append(p.value()).append('\n');
                    }
                    case Identifier.Param.KeyValue kv -> {
                        one.put("key", kv.key());
                        one.put("value", kv.value());
                        report.append("param     ").append(kv.key()).append(" = ");
                        report.append(kv.value()).append('\n');
                    }
                }
                params.add(one);
            }
            report.append("location  ").append(id.location().isEmpty() ? "-" : id.location());
            report.append("\ncanonical ").append(id).append('\n');
            Map<String, Object> value = new LinkedHashMap<>();
            value.put("host", id.endpoint().host());
            id.endpoint().port().ifPresent(p -> value.put("port", p));
            value.put("method", id.method());
            value.put("params", params);
            value.put("location", id.location());
            value.put("canonical", id.toString());
            json.output().result(value, report.toString());
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "rewrite",
            description = {
                "Show the address that an identifier resolves to, now or at a given site.",
                "Asks the cluster, or works offline from a file of rows: LOCAL[:port]"
                        + " REMOTE[:port] on each line, or a resources.json."
            },
            footer = {
                "",
                "Example: holdfast identifier rewrite '10.10.11.44:6543?READ?/x' --site dr",
                "         holdfast identifier rewrite '...' --replication rows.txt"
            })
    static final class Rewrite implements Callable<Integer> {
        @Mixin
        CommonOptions options = new CommonOptions();

        @Parameters(index = "0", paramLabel = "ID", description = "A logical identifier.")
        private String identifierText = "";

        @Option(
                names = "--site",
                paramLabel = "SITE",
                description = "As if this site were active. Default: now; offline: dr.")
        private @Nullable String site;

        @Option(names = "--replication", paramLabel = "FILE", description = "Work offline from these rows.")
        private @Nullable Path replicationFile;

        @Override
        public Integer call() throws Exception {
            Identifier identifier = Identifier.parse(identifierText);
            IdentifierView view;
            if (replicationFile != null) {
                view = resolve(identifier, site == null ? "dr" : site, readAddressMap(replicationFile));
            } else {
                try (ClusterClient cluster = ClusterClient.open(options.context(), options.output()::note)) {
                    view = site == null
                            ? cluster.read(api -> api.resolve(identifier.toString()))
                            : resolve(identifier, site, fetchAddressMap(cluster));
                }
            }
            StringBuilder report = new StringBuilder();
            report.append("logical   ").append(view.logical()).append('\n');
            report.append("physical  ")
                    .append(view.physical() != null ? view.physical() : "refused: " + view.refusal())
                    .append('\n');
            for (IdentifierView.Rewrite r : view.rewrites()) {
                report.append("  ")
                        .append(r.where())
                        .append(": ")
                        .append(r.from())
                        .append(" -> ");
                report.append(r.to()).append("  (").append(r.rule()).append(")\n");
            }
            options.output().result(view, report.toString());
            return view.physical() != null ? ExitCode.DONE : ExitCode.REFUSED;
        }

        private static AddressMap fetchAddressMap(ClusterClient cluster) {
            return AddressMap.of(cluster.read(api -> api.resources(null)).stream()
                    .map(ResourceView::toResource)
                    .toList());
        }

        private static AddressMap readAddressMap(Path file) throws IOException {
            UnreadableFileExplainer.requireReadable(file);
            if (!Files.isRegularFile(file)) {
                throw CliException.usage(
                        "There is no file of rows " + file + ".", "Each line: LOCAL[:port] REMOTE[:port].");
            }
            if (InputFiles.readText(file).stripLeading().startsWith("{")) {
                List<Resource> resources = ResourceSeedFile.read(file);
                return AddressMap.of(resources);
            }
            List<ReplicationResource> parsed = new ArrayList<>();
            int number = 0;
            for (String line : InputFiles.readText(file).lines().toList()) {
                number++;
                String row = line.strip();
                if (row.isEmpty() || row.startsWith("#")) {
                    continue;
                }
                String[] words = row.replace("->", " ").strip().split("\\s+");
                try {
                    if (words.length != 2) {
                        throw new FormatException("replication row", row, "LOCAL[:port] REMOTE[:port]");
                    }
                    parsed.add(new ReplicationResource(Endpoint.parse(words[0]), Endpoint.parse(words[1])));
                } catch (FormatException e) {
                    throw CliException.usage(file + ":" + number + ": " + e.getMessage(), "Correct that line.");
                }
            }
            return new AddressMap(parsed, List.of());
        }

        private static IdentifierView resolve(Identifier identifier, String site, AddressMap table) {
            return switch (AddressResolver.resolve(identifier, EndpointSiteMap.allAt(Site.ofWord(site)), table)) {
                case AddressResolution.Resolved(var physical, var rewrites) ->
                    new IdentifierView(
                            identifier.toString(),
                            physical.toString(),
                            null,
                            rewrites.stream()
                                    .map(r -> new IdentifierView.Rewrite(r.place(), r.from(), r.to(), r.rule()))
                                    .toList());
                case AddressResolution.Refused(var address, var message) ->
                    new IdentifierView(identifier.toString(), null, message, List.of());
            };
        }
    }
}
