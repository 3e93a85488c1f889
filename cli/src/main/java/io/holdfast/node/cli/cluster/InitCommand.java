package io.holdfast.node.cli.cluster;

import io.holdfast.node.cli.enrolment.JoinCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JsonOption;
import io.holdfast.node.cli.support.Passphrase;
import io.holdfast.node.cli.support.PassphraseReader;
import io.holdfast.node.init.AccountToken;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.ClusterPlan;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Site;
import io.holdfast.standard.TimeSpan;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Creates a cluster's files. */
@Command(
        name = "init",
        description =
                "Create a cluster. Writes certificates, the Master Backup Record (MBR), each node's folder and an operator context.",
        footer = {
            "",
            "Example: holdfast init /srv/holdfast --name acme --local backup1.acme.example",
            "Two sites at once: --dr backup2.dr.example; or later: holdfast site add",
            "With a witness: --profile p3-small --witness 10.90.0.9",
            "Without --local and --dr: a test cluster on loopback addresses."
        })
public final class InitCommand implements Callable<Integer> {
    @Spec
    CommandSpec spec = CommandSpec.create();

    @Parameters(index = "0", paramLabel = "DIR", description = "A new or empty folder.")
    private Path folder = Path.of("");

    @Option(names = "--name", required = true, description = "The cluster's name.")
    private String name = "";

    @Option(
            names = "--profile",
            description = {
                "Nodes per site: one (p2-small) or three (p2); with a witness, one (p3-small) or two (p3).",
                "A witness is a small server at a third site; it lets DR take over automatically.",
                "Default: p2-small; with --local and without --dr: one-site."
            })
    private String profile = "";

    @Option(
            names = "--local",
            split = ",",
            paramLabel = "HOST",
            description = "Hosts of the local (primary) site; the first serves catalog and storage.")
    private List<String> local = List.of();

    @Option(
            names = "--dr",
            split = ",",
            paramLabel = "HOST",
            description = "Hosts of the DR site; the first serves catalog and storage.")
    private List<String> dr = List.of();

    @Option(names = "--witness", paramLabel = "HOST", description = "Host of the witness, with p3 and p3-small.")
    private @Nullable String witness;

    @Option(
            names = "--storage-port",
            defaultValue = "6543",
            paramLabel = "PORT",
            description = "Port of the local storage media agent. Default: ${DEFAULT-VALUE}.")
    private int storagePort;

    @Option(
            names = "--dr-storage-port",
            defaultValue = "3456",
            paramLabel = "PORT",
            description = "Port of the DR storage media agent. Default: ${DEFAULT-VALUE}.")
    private int drStoragePort;

    @Option(
            names = "--device",
            paramLabel = "IP",
            description = "Address of the local site's backup target. Default: its host.")
    private @Nullable String device;

    @Option(
            names = "--dr-device",
            paramLabel = "IP",
            description = "Address of the DR site's backup target. Default: its host.")
    private @Nullable String drDevice;

    @Option(
            names = "--schedule",
            paramLabel = "CRON",
            defaultValue = "0 1 * * *",
            description = "When scheduled backups start, in UTC. Default: ${DEFAULT-VALUE}.")
    private String cron = "";

    @Option(
            names = "--lock",
            paramLabel = "DURATION",
            defaultValue = ClusterFolderCreator.DEFAULT_LOCK,
            description =
                    "How long nobody can delete a new backup, or none. It can never be shortened. Default: ${DEFAULT-VALUE}.")
    private String lock = "";

    @Option(
            names = "--operator",
            defaultValue = "operator",
            description = "Name in the operator's certificate. Default: ${DEFAULT-VALUE}.")
    private String operator = "";

    @Option(
            names = "--passphrase-file",
            paramLabel = "FILE",
            description = "First line: the passphrase that opens the data key. Default: ask.")
    private @Nullable Path passphraseFile;

    @Mixin
    private JsonOption json = new JsonOption();

    static void requireNoPorts(String option, List<String> hosts, String portOption) {
        for (String host : hosts) {
            if (host.matches("[^:]*:[0-9]+|\\[.*\\]:[0-9]+")) {
                throw CliException.usage(
                        option + " takes a host without a port, and " + host + " has one.",
                        portOption.isEmpty()
                                ? "Omit the port."
                                : "Omit it; the storage's port is given by " + portOption + ".");
            }
        }
    }

    private Duration parseLock() {
        try {
            return lock.equalsIgnoreCase("none")
                    ? Duration.ZERO
                    : PolicyResource.lock(Map.of(PolicyResource.LOCK, lock));
        } catch (FormatException _) {
            throw CliException.usage(
                    "'" + lock + "' is not a lock.", "Give a duration such as P30D, at most P3660D; or none.");
        }
    }

    @Override
    public Integer call() throws Exception {
        boolean example = local.isEmpty();
        if (example && !dr.isEmpty()) {
            throw CliException.usage(
                    "--dr requires --local: site local has no hosts.",
                    "Name both sites' hosts; or neither, for a cluster on this machine alone.");
        }
        if (profile.isEmpty()) {
            profile = !example && dr.isEmpty() ? Mbr.ONE_SITE : "p2-small";
        }
        if (!example && dr.isEmpty() && !profile.equals(Mbr.ONE_SITE)) {
            throw CliException.usage(
                    "This profile requires --dr: site DR has no hosts.",
                    "Name its hosts; or omit --profile, to begin with one site.");
        }
        requireNoPorts("--local", local, "--storage-port");
        requireNoPorts("--dr", dr, "--dr-storage-port");
        requireNoPorts("--witness", witness == null ? List.of() : List.of(witness), "");
        List<String> localHosts = example ? ClusterPlan.exampleHosts(profile, Site.LOCAL) : local;
        List<String> drHosts = example ? ClusterPlan.exampleHosts(profile, Site.DR) : dr;
        ClusterPlan plan = new ClusterPlan(
                name,
                profile,
                localHosts,
                drHosts,
                storagePort,
                drStoragePort,
                device != null ? device : example ? "127.10.11.45" : localHosts.get(0),
                drDevice != null ? drDevice : drHosts.isEmpty() ? "" : drHosts.get(0),
                cron,
                witness != null
                        ? Optional.of(witness)
                        : example
                                ? ClusterPlan.exampleHosts(profile, Site.WITNESS).stream()
                                        .findFirst()
                                : Optional.empty());
        Duration locked = parseLock();
        char[] passphrase = PassphraseReader.read(passphraseFile, true);
        ClusterFolderCreator init = new ClusterFolderCreator(InstantSource.system(), new SecureRandom());
        init.lockBackupsFor(locked);
        AccountToken first = init.inviteFirstUser();
        Mbr mbr;
        try (Passphrase secret = new Passphrase(passphrase)) {
            mbr = init.create(folder, plan, operator, secret.chars());
        }
        Path context = ClusterFolderLayout.contextFile(folder).toAbsolutePath().normalize();
        Map<String, Object> result = new LinkedHashMap<>();
        result.put("cluster", mbr.cluster());
        result.put("name", mbr.name());
        result.put("profile", mbr.profile());
        result.put("epoch", mbr.epoch().toString());
        result.put("lineage", mbr.lineage());
        result.put("context", context.toString());
        String link = first.invitationLink(mbr.nodes(Site.LOCAL).getFirst().rest());
        result.put("user", ClusterFolderCreator.firstUserName(operator));
        result.put("link", link);
        StringBuilder text = new StringBuilder();
        text.append("Cluster ").append(mbr.name()).append(' ').append(mbr.cluster());
        text.append(" is written to ").append(folder).append("\n\n");
        CliFormat.Table table = new CliFormat.Table("NODE", "SITE", "ADDRESS", "START WITH");
        for (Site site : Site.values()) {
            for (NodeAddress node : mbr.nodes(site)) {
                Path config = folder.resolve("nodes").resolve(node.id()).resolve("node.yml");
                table.row(
                        node.id(),
                        site.word(),
                        node.host(),
                        JoinCommand.usesSystemd(folder)
                                ? "systemctl enable --now holdfast-server@" + node.id()
                                : "holdfast server --config " + config);
            }
        }
        text.append(table);
        if (locked.isPositive()) {
            text.append("\nEach backup is locked for %s: until then nobody can delete it.\n"
                    .formatted(TimeSpan.of(locked)));
        }
        if (!mbr.has(Site.DR)) {
            text.append("\nWith one site, backups are UNPROTECTED. Later: holdfast site add dr --host HOST\n");
        }
        text.append(
                "\nOnce the nodes run, choose the password of user %s in a browser. This link works once, within %d hours; keep it secret:\n  %s\n"
                        .formatted(
                                ClusterFolderCreator.firstUserName(operator),
                                ClusterFolderCreator.FIRST_USER_LINK_TTL.toHours(),
                                link));
        text.append("\nThen: export HOLDFAST_CONTEXT=").append(context);
        text.append("\nMove offline: ").append(ClusterFolderLayout.rootCaFolder(folder));
        text.append(", to a safe place, and delete it here: daily operation does not need it.");
        text.append("\nKeep safe: the passphrase. It decrypts every backup, and cannot be recovered.\n");
        text.append("Keep off-site, away from the passphrase: a copy of ")
                .append(ClusterFolderLayout.nodeFolder(
                                folder, mbr.nodes(Site.LOCAL).getFirst().id())
                        .resolve("mbr.json"))
                .append(
                        " (the Master Backup Record). With the passphrase and one site's backup data, it recovers the cluster. Copy it after the node's first start, which adds the keys, and again when sites or passphrases change.\n");
        json.output().result(result, text.toString());
        return ExitCode.DONE;
    }
}
