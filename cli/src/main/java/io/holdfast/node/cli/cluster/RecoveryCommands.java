package io.holdfast.node.cli.cluster;

import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.chunk.folder.LegacyStoreDetector;
import io.holdfast.chunk.folder.VaultMarker;
import io.holdfast.common.BindAddressChooser;
import io.holdfast.common.InputFiles;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.node.cli.spi.RecoveryReport;
import io.holdfast.node.cli.spi.RecoveryRunner;
import io.holdfast.node.cli.support.BucketOptions;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JsonOption;
import io.holdfast.node.cli.support.Passphrase;
import io.holdfast.node.cli.support.PassphraseReader;
import io.holdfast.node.cli.support.StoreFolder;
import io.holdfast.node.config.MbrNodeBootstrap;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.StoreKeysFile;
import io.holdfast.node.init.UnlockedMbr;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that work on a node's own files or the MBR, without a running cluster or an operator's context. */
public final class RecoveryCommands {
    private static final String STORE_FORMS = "A folder, s3://BUCKET/PREFIX or azure://ACCOUNT/CONTAINER/PREFIX.";

    private RecoveryCommands() {}

    /** Returns null without {@code --store}, which a {@code try} accepts as a resource. */
    private static @Nullable StoreFolder openStore(
            @Nullable String location, BucketOptions bucket, RecoveryReport report)
            throws IOException, InterruptedException {
        bucket.requireApplicable(location == null ? List.of() : List.of(location));
        if (location == null) {
            return null;
        }
        report.progress("Reading the indexes of " + location);
        StoreFolder store = StoreFolder.open(location, bucket);
        report.progress("");
        store.problems().forEach(report::addProblem);
        return store;
    }

    /** Returns {@code --host} in canonical form, after checking that it can refer to this machine. */
    private static String requireLocalHost(String given) {
        InitCommand.requireNoPorts("--host", List.of(given), "");
        Endpoint named = Endpoint.ofHost(given);
        InetSocketAddress at = new InetSocketAddress(named.host(), 0);
        // A name may resolve to the external address of a NAT.
        if (at.isUnresolved()
                || at.getAddress().isAnyLocalAddress()
                || !MbrNodeBootstrap.canBind(BindAddressChooser.bindHost(named.host()))) {
            throw CliException.usage(
                    given + " is not a name or address of this machine; nothing was done.",
                    "Give it that address, or make the name resolve, first.");
        }
        return named.host();
    }

    /** Base class that loads the {@link RecoveryRunner} and prints its report. */
    abstract static class Offline implements Callable<Integer> {
        @Mixin
        private JsonOption json = new JsonOption();

        @Override
        public final Integer call() throws Exception {
            CommandOutput output = json.output();
            RecoveryReport report;
            try (CommandOutput.Progress progress = output.progress()) {
                report = new RecoveryReport(progress::show);
                run(ServiceLoader.load(RecoveryRunner.class).findFirst().orElseThrow(), report, output);
            }
            report.print(output);
            return report.isClean() ? ExitCode.DONE : exitCodeOnProblems();
        }

        abstract void run(RecoveryRunner runner, RecoveryReport report, CommandOutput output) throws Exception;

        int exitCodeOnProblems() {
            return ExitCode.INCOMPLETE;
        }
    }

    /** The options that locate and unlock the MBR. */
    static final class MbrOptions {
        @Option(
                names = "--mbr",
                paramLabel = "FILE",
                description =
                        "A copy of mbr.json, of any node; it may be old, but not older than the last key rotation. Default: the one in the store.")
        private @Nullable Path mbrFile;

        @Option(
                names = "--passphrase-file",
                paramLabel = "FILE",
                description = "First line: the passphrase. Default: ask.")
        private @Nullable Path passphraseFile;

        /** @param store the store that the command will read; rejected up front if it has format 1 */
        UnlockedMbr open(@Nullable Path store) throws IOException {
            if (store != null) {
                LegacyStoreDetector.requireNotLegacy(store);
            }
            Path from;
            String text;
            if (mbrFile != null) {
                UnlockedMbr.requireKeys(mbrFile);
                from = mbrFile;
                text = InputFiles.readText(mbrFile);
            } else if (store != null) {
                from = StoreKeysFile.copyPaths(store).getFirst();
                text = readMbrFromStore(store);
            } else {
                throw CliException.usage(
                        "Missing --mbr FILE or --store DIR.",
                        "Name a copy of any node's mbr.json, or a store, which carries one.");
            }
            return unlock(text, from, passphraseFile);
        }

        static UnlockedMbr unlock(String text, Path from, @Nullable Path passphraseFile) throws IOException {
            try (Passphrase passphrase = Passphrase.read(passphraseFile)) {
                return UnlockedMbr.open(text, from, passphrase.chars(), InstantSource.system(), new SecureRandom());
            } catch (WrongPassphrase e) {
                throw CliException.failed(
                        "The passphrase does not open the keys in " + from + "; nothing was done.",
                        "An MBR opens with the passphrases that the cluster had when it was copied. Use one of those, or a newer copy. A store carries one: --store DIR, without --mbr."
                                + PassphraseReader.RAW_ADVICE);
            }
        }

        private static String readMbrFromStore(Path store) {
            StringJoiner why = new StringJoiner(" ").add("The store " + store + " carries no MBR.");
            return StoreKeysFile.read(store, why::add)
                    .map(StoreKeysFile::mbr)
                    .orElseThrow(
                            () -> CliException.usage(why.toString(), "Add --mbr FILE, a copy of any node's mbr.json."));
        }
    }

    @Command(
            name = "recover",
            description = {
                "Rebuild a lost node on this machine from the Master Backup Record (MBR) and the passphrase.",
                "",
                "It needs the lost node's address or host name, or --host, and either other nodes that"
                        + " run, or a store or vault. It writes the folders of the node and of an operator, and"
                        + " says how to start. Exit code 6: recovered, but with problems that are listed."
            },
            footer = {
                "",
                "Example: holdfast recover --mbr /mnt/usb/mbr.json",
                "         holdfast recover --store /mnt/old/store",
                "         holdfast recover --store s3://acme-vault --credentials /root/vault-key",
                "         holdfast recover --mbr /mnt/usb/mbr.json --node l1 --host backup7.acme.example"
            })
    public static final class Recover extends Offline {
        @Mixin
        private MbrOptions mbrOptions = new MbrOptions();

        @Option(
                names = "--dir",
                paramLabel = "DIR",
                defaultValue = "/srv/holdfast",
                description = "Where nodes/ID and operator are made. Default: ${DEFAULT-VALUE}.")
        private Path folder = Path.of("");

        @Option(
                names = "--store",
                paramLabel = "DIR",
                description =
                        "A store that has survived, of either site; it becomes this node's. Or a vault, which is only read, and"
                                + " copied to this node. " + STORE_FORMS
                                + " Default: nodes/ID/data/store, if one is there.")
        private @Nullable String store;

        @Mixin
        private BucketOptions bucket = new BucketOptions();

        @Option(
                names = "--node",
                paramLabel = "ID",
                description = "Which node this machine is. Default: the one whose address it has.")
        private @Nullable String node;

        @Option(
                names = "--host",
                paramLabel = "HOST",
                description = "This machine's name or address, if it is not the lost node's: the node moves here.")
        private @Nullable String host;

        @Option(
                names = "--operator",
                paramLabel = "NAME",
                defaultValue = "recovery",
                description = "Name of the operator to create. Default: ${DEFAULT-VALUE}.")
        private String operator = "";

        @Option(
                names = "--lost",
                paramLabel = "NODE",
                description = "Another node of this site that is permanently lost; may be repeated.")
        private Set<String> lostNodes = new TreeSet<>();

        @Option(
                names = "--above",
                paramLabel = "EPOCH",
                description =
                        "Continue above this epoch (failover counter). Needed if the store is a copy from before an earlier recovery.")
        private @Nullable String aboveEpoch;

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        void run(RecoveryRunner runner, RecoveryReport report, CommandOutput output) throws Exception {
            Optional<Epoch> above = Optional.ofNullable(aboveEpoch).map(Epoch::parse);
            Optional<String> newHost = Optional.ofNullable(host).map(RecoveryCommands::requireLocalHost);
            try (StoreFolder opened = openStore(store, bucket, report);
                    UnlockedMbr mbr = mbrOptions.open(opened == null ? null : opened.path())) {
                RecoveryRunner.Request request = new RecoveryRunner.Request(
                        folder.toAbsolutePath().normalize(),
                        Optional.ofNullable(opened).map(StoreFolder::path),
                        Optional.ofNullable(opened).flatMap(StoreFolder::bucket),
                        Optional.ofNullable(node),
                        operator,
                        confirmation.reason(),
                        lostNodes,
                        above,
                        newHost);
                runner.recover(
                        mbr,
                        request,
                        what -> {
                            report.progress("");
                            confirmation.require(mbr.mbr().name(), what, output);
                        },
                        report);
            }
        }
    }

    @Command(
            name = "move",
            description = {
                "Give a node another IP address or host name. It keeps its backups, keys and settings.",
                "Run it on the node's machine, which has the new address, with the node stopped. With two"
                        + " sites, the other one must be active. It needs the passphrase, and may be repeated."
                        + " Each site must have one node, and there must be no witness."
            },
            footer = {"", "Example: holdfast node move l1 --host backup7.acme.example"})
    static final class MoveNode extends Offline {
        @Parameters(index = "0", paramLabel = "NODE", description = "Its id, such as l1.")
        private String node = "";

        @Option(
                names = "--host",
                required = true,
                paramLabel = "HOST",
                description = "Name or address by which all machines will reach it.")
        private String host = "";

        @Option(
                names = "--dir",
                paramLabel = "DIR",
                defaultValue = "/srv/holdfast",
                description = "The folder that has nodes/ID. Default: ${DEFAULT-VALUE}.")
        private Path folder = Path.of("");

        @Option(names = "--config", paramLabel = "FILE", description = "The node's node.yml, if it is not below --dir.")
        private @Nullable Path configFile;

        @Option(
                names = "--passphrase-file",
                paramLabel = "FILE",
                description = "First line: the passphrase. Default: ask.")
        private @Nullable Path passphraseFile;

        @Override
        void run(RecoveryRunner runner, RecoveryReport report, CommandOutput output) throws Exception {
            String to = requireLocalHost(host);
            Path yaml = configFile != null
                    ? configFile
                    : ClusterFolderLayout.nodeFolder(folder, node).resolve("node.yml");
            UnreadableFileExplainer.requireReadable(yaml);
            NodeConfig config = Files.isRegularFile(yaml) ? NodeConfig.load(yaml) : null;
            if (config == null || !config.node().equals(node)) {
                throw CliException.usage(
                        "There is no configuration of node " + node + " at " + yaml + ".",
                        "Run this on the node's machine, or name its node.yml with --config. If its folder is lost: holdfast recover --help");
            }
            UnlockedMbr.requireKeys(config.mbr());
            String text = InputFiles.readText(config.mbr());
            try (UnlockedMbr mbr = MbrOptions.unlock(text, config.mbr(), passphraseFile)) {
                runner.moveNode(mbr, config, to, report);
            }
        }
    }

    @Command(
            name = "verify-mbr",
            description = {
                "Test in a sandbox that a Master Backup Record (MBR) and passphrase can recover the cluster.",
                "",
                "It runs on any machine, beside production, and only reads. With"
                        + " --store it proves a recovery from that store alone; without, from"
                        + " the nodes that run. Exit code 1: the recovery would be incomplete."
            },
            footer = {
                "",
                "Example: holdfast verify-mbr --mbr /mnt/usb/mbr.json --store /srv/holdfast/nodes/l1/data/store"
            })
    public static final class VerifyMbr extends Offline {
        @Mixin
        private MbrOptions mbrOptions = new MbrOptions();

        @Option(
                names = "--store",
                paramLabel = "DIR",
                description = "A store or a vault; it may be in use. " + STORE_FORMS)
        private @Nullable String store;

        @Mixin
        private BucketOptions bucket = new BucketOptions();

        @Option(
                names = "--pieces",
                paramLabel = "N",
                defaultValue = "1",
                description = "How many of its newest backups are read in full. Default: ${DEFAULT-VALUE}.")
        private int sampleCount;

        @Override
        void run(RecoveryRunner runner, RecoveryReport report, CommandOutput output) throws Exception {
            if (sampleCount < 0) {
                throw CliException.usage("--pieces is " + sampleCount + ".", "Give 0 or more.");
            }
            try (StoreFolder opened = openStore(store, bucket, report);
                    UnlockedMbr mbr = mbrOptions.open(opened == null ? null : opened.path())) {
                runner.verify(mbr, Optional.ofNullable(opened).map(StoreFolder::path), sampleCount, report);
            }
        }

        @Override
        int exitCodeOnProblems() {
            return ExitCode.FAILED;
        }
    }

    @Command(
            name = "rebuild",
            description = {
                "Rebuild missing catalog rows from the backups in the store.",
                "Run it on the node's machine, with the node stopped. It needs no passphrase,"
                        + " and may be repeated. Exit code 6: some backups are incomplete; they are listed."
            },
            footer = {"", "Example: holdfast catalog rebuild --config /srv/holdfast/nodes/l1/node.yml"})
    public static final class Rebuild extends Offline {
        @Option(
                names = "--config",
                required = true,
                paramLabel = "FILE",
                description = "The node.yml of the node that serves the catalog.")
        private Path configFile = Path.of("");

        @Option(
                names = "--store",
                paramLabel = "DIR",
                description = "A store of the same site; it is only read. Default: the node's own.")
        private @Nullable Path store;

        @Option(names = "--anew", description = "Set the SQLite database aside first: for one that is damaged.")
        private boolean recreate;

        @Override
        void run(RecoveryRunner runner, RecoveryReport report, CommandOutput output) throws Exception {
            NodeConfig node = NodeConfig.load(configFile);
            Path folder = store == null ? new NodeStoreBinding(node).storeFolder() : store;
            LegacyStoreDetector.requireNotLegacy(folder);
            if (VaultMarker.isIn(folder)) {
                throw CliException.usage(
                        folder + " is a vault, which has other backups than the site.", "Name a store of the site.");
            }
            runner.rebuildCatalog(node, folder, recreate, report);
        }
    }

    @Command(
            name = "move",
            description = {
                "Move a catalog between SQLite and MariaDB, with every row.",
                "Run it on the node's machine, with the node stopped. It copies, compares, and then"
                        + " changes node.yml. The old database keeps its rows."
            },
            footer = {
                "",
                "Example: holdfast catalog move --config node.yml --to sqlite",
                "         holdfast catalog move --config node.yml --to jdbc:mariadb://db:3306/catalog --password-file db.txt"
            })
    public static final class Move extends Offline {
        @Option(
                names = "--config",
                required = true,
                paramLabel = "FILE",
                description = "The node.yml of the node that serves the catalog.")
        private Path configFile = Path.of("");

        @Option(
                names = "--to",
                required = true,
                paramLabel = "DATABASE",
                description = "sqlite, or jdbc:mariadb://HOST:PORT/DATABASE of an empty database.")
        private String targetDatabase = "";

        @Option(
                names = "--user",
                paramLabel = "NAME",
                defaultValue = "holdfast",
                description = "Who logs on to MariaDB. Default: ${DEFAULT-VALUE}.")
        private String user = "";

        @Option(
                names = "--password-file",
                paramLabel = "FILE",
                description = "First line: that user's password. The node reads it at every start.")
        private @Nullable Path passwordFile;

        @Override
        void run(RecoveryRunner runner, RecoveryReport report, CommandOutput output) throws Exception {
            Optional<NodeConfig.MariaDb> mariaDb = Optional.ofNullable(passwordFile)
                    .map(password -> new NodeConfig.MariaDb(
                            targetDatabase, user, password.toAbsolutePath().normalize()));
            if (mariaDb.isPresent()
                    ? !targetDatabase.startsWith("jdbc:mariadb://")
                    : !targetDatabase.equals("sqlite")) {
                throw CliException.usage(
                        "--to takes sqlite alone, or jdbc:mariadb://HOST:PORT/DATABASE with --password-file.",
                        "See: holdfast catalog move --help");
            }
            runner.moveCatalog(NodeConfig.load(configFile), mariaDb, report);
        }
    }
}
