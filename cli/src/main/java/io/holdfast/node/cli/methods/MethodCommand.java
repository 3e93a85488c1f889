package io.holdfast.node.cli.methods;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.holdfast.agent.packages.MethodRollout;
import io.holdfast.agent.packages.VendorKeys;
import io.holdfast.agent.packages.VendorTrustStatement;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.MethodApi;
import io.holdfast.node.api.MethodApi.Check;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.ResourceLookup;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Release;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands for the method repository and the versions installed on agents. */
@Command(
        name = "method",
        description = "Backup methods: signed plugin packages and their rollout to clients.",
        subcommands = {
            MethodCommand.Listing.class,
            MethodCommand.Show.class,
            MethodEditCommands.Add.class,
            MethodEditCommands.RollOut.class,
            MethodEditCommands.RollBack.class,
            MethodEditCommands.Remove.class,
            MethodCommand.Push.class,
            VendorCommands.Trust.class,
            VendorCommands.Distrust.class,
            VendorCommands.Keygen.class,
            VendorCommands.Sign.class
        },
        footer = {"", "Example: holdfast method list"})
public final class MethodCommand {
    /** The nodes' reports on their packages and agents. */
    private record Reports(List<MethodApi.Repository> responses, List<String> unreachableNodes) {
        static Reports of(MethodStatementClient repository, @Nullable String method) {
            Reports reports = new Reports(new ArrayList<>(), new ArrayList<>());
            for (ClusterClient.NodeHealth node : repository.packageNodes()) {
                try {
                    if (node.hasAnswered()) {
                        reports.responses.add(node.api().methods(method));
                        continue;
                    }
                } catch (ApiException e) {
                    if (e.isForbidden()) {
                        throw e;
                    }
                }
                reports.unreachableNodes.add(node.node().id());
            }
            return reports;
        }

        List<String> nodes(MethodRollout.Item item, boolean hasPackage) {
            return responses.stream()
                    .filter(node -> node.packages().contains(item.sha256()) == hasPackage)
                    .map(MethodApi.Repository::node)
                    .sorted()
                    .toList();
        }

        /** Returns the newest check of each agent. */
        List<Check> latestChecks(String method) {
            Map<String, Check> newest = new TreeMap<>();
            responses.stream()
                    .flatMap(node -> node.checks().stream())
                    .filter(check -> check.method().equals(method))
                    .sorted(Comparator.comparingLong(check -> check.at().micros()))
                    .forEach(check -> newest.put(check.client() + " " + check.site(), check));
            return List.copyOf(newest.values());
        }

        String unreachableWarning() {
            return unreachableNodes.isEmpty()
                    ? ""
                    : "! No answer from node %s: nothing is known of its packages and agents.\n"
                            .formatted(String.join(", ", unreachableNodes));
        }
    }

    /** A method, as commands print it with {@code --json}. */
    record Shown(
            String method,
            String plan,
            @Nullable String current,
            @Nullable String next,
            @Nullable Integer percent,
            List<String> versions,
            List<String> withdrawn,
            List<String> problems) {
        static Shown of(MethodRollout rollout, List<String> problems) {
            return new Shown(
                    rollout.name(),
                    rollout.plan(),
                    rollout.current().map(Release::toString).orElse(null),
                    rollout.next().map(stage -> stage.version().toString()).orElse(null),
                    rollout.next().map(MethodRollout.Stage::percent).orElse(null),
                    rollout.versions().stream().map(Release::toString).toList(),
                    rollout.withdrawn().stream().map(Release::toString).toList(),
                    problems);
        }

        private static Shown of(MethodStatementClient.Entry entry, MethodStatementClient repository, Reports reports) {
            MethodRollout rollout = (MethodRollout) entry.statement();
            Set<String> problems = new LinkedHashSet<>();
            if (entry.signer().isEmpty()) {
                problems.add("agents refuse it until it is added again: " + entry.problem());
            }
            for (MethodRollout.Item item : rollout.packages()) {
                if (repository.trustedKeys(item.vendor()).isEmpty()) {
                    problems.add("vendor " + item.vendor() + " is not trusted");
                }
                reports.nodes(item, false).forEach(node -> problems.add("node " + node + " lacks " + item.version()));
            }
            long behind = reports.latestChecks(rollout.name()).stream()
                    .filter(c -> c.problem() != null)
                    .count();
            if (behind > 0) {
                problems.add("agents outdated or unreachable: " + behind);
            }
            return of(rollout, List.copyOf(problems));
        }

        private String formatProblems() {
            return problems.stream().map(p -> "! " + method + ": " + p + "\n").collect(Collectors.joining());
        }
    }

    /** A vendor, as commands print it with {@code --json}. */
    record Vendor(
            String vendor,
            List<String> fingerprints,
            @Nullable String problem) {
        static Vendor of(VendorTrustStatement trust, @Nullable String problem) {
            return new Vendor(
                    trust.name(),
                    trust.keys().stream().map(VendorKeys::fingerprint).toList(),
                    problem);
        }
    }

    @Command(
            name = "list",
            description = "List the methods of the repository, and the vendors that are trusted.",
            footer = {"", "Example: holdfast method list --json"})
    static final class Listing extends ApiCommand {
        private record All(
                @Nullable String repository, List<Shown> methods, List<Vendor> vendors, List<String> silentNodes) {}

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            MethodStatementClient repository = new MethodStatementClient(cluster);
            Reports reports = Reports.of(repository, null);
            All all = new All(
                    reports.responses().stream()
                            .map(MethodApi.Repository::location)
                            .findFirst()
                            .orElse(null),
                    repository.entries(Resource.Type.METHOD).stream()
                            .map(entry -> Shown.of(entry, repository, reports))
                            .filter(method -> !method.versions().isEmpty())
                            .toList(),
                    repository.entries(Resource.Type.VENDOR).stream()
                            .map(e -> Vendor.of(
                                    (VendorTrustStatement) e.statement(),
                                    e.signer().isPresent() ? null : e.problem()))
                            .filter(vendor -> !vendor.fingerprints().isEmpty())
                            .toList(),
                    reports.unreachableNodes());
            CliFormat.Table methods = new CliFormat.Table("METHOD", "HANDED OUT", "VERSIONS");
            all.methods().forEach(m -> methods.row(m.method(), m.plan(), String.join(", ", m.versions())));
            CliFormat.Table vendors = new CliFormat.Table("VENDOR", "KEY", "");
            all.vendors()
                    .forEach(v -> vendors.row(
                            v.vendor(),
                            String.join(", ", v.fingerprints()),
                            v.problem() == null ? "" : "trust it again: " + v.problem()));
            String methodTable = methods.toStringOr(
                    "No packages: agents use what they have built in. See: holdfast method add --help\n");
            String vendorTable = vendors.isEmpty() ? "" : "\n" + vendors;
            String problemLines =
                    all.methods().stream().map(Shown::formatProblems).collect(Collectors.joining());
            output.result(all, methodTable + vendorTable + problemLines + reports.unreachableWarning());
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "show",
            description = "Show a method's packages, the nodes that keep them, and the version at each agent.",
            footer = {"", "Example: holdfast method show tar"})
    static final class Show extends ApiCommand {
        @Parameters(index = "0", paramLabel = "METHOD", description = "Its name.")
        private String name = "";

        private record Kept(
                String version, String vendor, List<String> platforms, String sha256, long bytes, List<String> nodes) {}

        private record Whole(
                @JsonUnwrapped Shown method,
                @Nullable String signedBy,
                List<Kept> packages,
                List<Check> agents,
                List<String> silentNodes) {}

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            MethodStatementClient repository = new MethodStatementClient(cluster);
            MethodStatementClient.Entry entry = repository.requireMethod(name);
            Reports reports = Reports.of(repository, name);
            Shown shown = Shown.of(entry, repository, reports);
            List<Kept> kept = ((MethodRollout) entry.statement())
                    .packages().stream()
                            .map(p -> new Kept(
                                    p.version().toString(),
                                    p.vendor(),
                                    p.platforms(),
                                    p.sha256(),
                                    p.bytes(),
                                    reports.nodes(p, true)))
                            .toList();
            CliFormat.Table packages =
                    new CliFormat.Table("VERSION", "VENDOR", "PLATFORMS", ">SIZE", "AT NODES", "SHA-256");
            kept.forEach(p -> packages.row(
                    p.version() + (shown.withdrawn().contains(p.version()) ? " (withdrawn)" : ""),
                    p.vendor(),
                    String.join(", ", p.platforms()),
                    CliFormat.bytes(p.bytes()),
                    String.join(", ", p.nodes()),
                    p.sha256()));
            CliFormat.Table agents = new CliFormat.Table("CLIENT", "SITE", "HAS", "ASKED", "");
            List<Check> checks = reports.latestChecks(name);
            checks.forEach(c -> agents.row(
                    c.client(),
                    c.site(),
                    Objects.requireNonNullElse(c.version(), "-"),
                    CliFormat.time(c.at()),
                    Objects.requireNonNullElse(c.problem(), "")));
            String signerNote = entry.signer().map(who -> "; signed by " + who).orElse("");
            String packageTable = packages.isEmpty() ? "" : "\n" + packages;
            output.result(
                    new Whole(shown, entry.signer().orElse(null), kept, checks, reports.unreachableNodes()),
                    "Method %s: %s%s.\n%s\n%s%s%s"
                            .formatted(
                                    name,
                                    shown.plan(),
                                    signerNote,
                                    packageTable,
                                    agents.isEmpty() ? "No agent was asked for it yet.\n" : agents,
                                    shown.formatProblems(),
                                    reports.unreachableWarning()));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "push",
            description = {
                "Ask a client's agents for their methods now, at both sites, and push what is missing or older.",
                "The cluster does the same automatically: before each job, after each change, and every hour."
            },
            footer = {"", "Example: holdfast method push db1"})
    static final class Push extends ApiCommand {
        @Parameters(index = "0", paramLabel = "CLIENT", description = "Its name or id.")
        private String client = "";

        @Option(
                names = "--method",
                paramLabel = "METHOD",
                description = "Only this method, even if the client does not use it yet.")
        private @Nullable String method;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            ResourceView view = ResourceLookup.requireClient(cluster, client);
            boolean standIn = ClientResource.of(view.toResource()).drAddress().isPresent();
            List<Check> checks = new ArrayList<>();
            for (Site site : standIn ? List.of(Site.LOCAL, Site.DR) : List.of(Site.LOCAL)) {
                if (!cluster.context().nodes(site).isEmpty()) {
                    output.note("Asking the agent at site " + site.word() + ".");
                    checks.addAll(pushAtSite(cluster, site, view.name()));
                }
            }
            StringBuilder text = new StringBuilder();
            for (Check check : checks) {
                String who = check.client() + " at " + check.site() + ": ";
                check.steps().forEach(step -> text.append(who).append(step).append(".\n"));
                if (check.problem() != null) {
                    text.append("! ").append(who).append(check.problem()).append('\n');
                }
            }
            output.result(checks, text.toString());
            return checks.stream().allMatch(c -> c.problem() == null) ? ExitCode.DONE : ExitCode.FAILED;
        }

        private List<Check> pushAtSite(ClusterClient cluster, Site site, String name) {
            ClusterClient.NodeHealth node =
                    cluster.rankByHealth(cluster.context().nodes(site)).getFirst();
            return node.hasAnswered()
                    ? node.api().pushMethods(new MethodApi.Push(name, method))
                    : List.of(new Check(
                            name,
                            site.word(),
                            Objects.requireNonNullElse(method, ""),
                            null,
                            "No node of that site answers",
                            Moment.of(Micros.now(InstantSource.system())),
                            List.of()));
        }
    }
}
