package io.holdfast.node.cli.storage;

import io.holdfast.common.Retry;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import io.holdfast.node.api.StorageView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.DurationConverter;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JsonOption;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands for storage services, including the loss of one whose site is still up. */
@Command(
        name = "storage",
        description = {
            "Manage storage services, their buckets, and failover of a single storage.",
            "failover: jobs continue on the other site's store, at the same identifiers. Then replace the",
            "disk and start its node: missing data is copied back. failback: it takes over again."
        },
        subcommands = {
            StorageCommand.Listing.class,
            PoolCommand.class,
            BucketCommands.Attach.class,
            BucketCommands.Fetch.class,
            StorageCommand.GiveUp.class,
            StorageCommand.Failover.class,
            StorageCommand.Failback.class
        },
        footer = {"", "Example: holdfast storage list"})
public final class StorageCommand {
    @Command(
            name = "list",
            description = "List the storages: which site's store is in use, and what is not yet copied back.",
            footer = {"", "Example: holdfast storage list"})
    static final class Listing extends ApiCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            List<StorageView> storages = cluster.write(api -> api.storages());
            output.result(storages, formatTable(storages));
            return ExitCode.DONE;
        }
    }

    /** Like {@code server --new-store}, for a node whose command line is fixed by a service manager. */
    @Command(
            name = "give-up",
            description =
                    "Let a node start without its chunk store, which is permanently lost: it creates a new one, or"
                            + " uses the one present. Run it on the node's machine; it works offline and deletes no backup.",
            footer = {
                "",
                "Example: holdfast storage give-up 0192f3c4-5e6f-7a8b-9c0d-1e2f3a4b5c6d \\",
                "             --config /srv/holdfast/nodes/l1/node.yml"
            })
    static final class GiveUp implements Callable<Integer> {
        @Parameters(
                index = "0",
                paramLabel = "ID",
                description = "The store's id, as printed by the node when it refuses to start.")
        private UUID store = new UUID(0, 0);

        @Option(names = "--config", required = true, paramLabel = "FILE", description = "The node's node.yml.")
        private Path configFile = Path.of("");

        @Mixin
        private JsonOption json = new JsonOption();

        @Override
        public Integer call() throws IOException, ConfigException {
            NodeConfig config = NodeConfig.load(configFile);
            NodeStoreBinding binding = new NodeStoreBinding(config);
            binding.unbindLost(store);
            // If the id was wrong, this fails and reports the right one.
            binding.requirePresent();
            json.output()
                    .result(
                            Map.of("node", config.node(), "store", store),
                            "Node %s does not wait for store %s. Start it.\n".formatted(config.node(), store));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "failover",
            description = "Use the other site's store in place of one that is lost.",
            footer = {"", "Example: holdfast storage failover disk --reason 'array burnt'"})
    static final class Failover extends ApiCommand {
        @Parameters(index = "0", paramLabel = "STORAGE", description = "Device name or address.")
        private String device = "";

        @Option(names = "--force", description = "Even if its own store is reachable.")
        private boolean force;

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            confirmation.require(
                    cluster, "Jobs of storage " + device + " use the other site's store from now on.", output);
            var request =
                    new Requests.StorageMove(device, force, cluster.context().operator(), confirmation.reason());
            Saved<StorageView> saved = cluster.write(api -> api.storageFailover(request));
            output.printSaved(saved, formatTable(List.of(saved.result())));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "failback",
            description = "Switch back to a storage's own store once it has all data.",
            footer = {"", "Example: holdfast storage failback disk --wait 3600"})
    static final class Failback extends ApiCommand {
        @Parameters(index = "0", paramLabel = "STORAGE", description = "Device name or address.")
        private String device = "";

        @Option(
                names = "--wait",
                paramLabel = "SECONDS",
                converter = DurationConverter.Seconds.class,
                defaultValue = "0",
                description = "How long to wait for it to catch up. Default: ${DEFAULT-VALUE}.")
        private long waitSeconds;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws InterruptedException {
            Requests.StorageMove request =
                    new Requests.StorageMove(device, false, cluster.context().operator(), "");
            Retry retry = Retry.upTo(Duration.ofSeconds(waitSeconds), Duration.ofSeconds(1));
            while (true) {
                try {
                    Saved<StorageView> saved = cluster.write(api -> api.storageFailback(request));
                    output.printSaved(saved, formatTable(List.of(saved.result())));
                    return ExitCode.DONE;
                } catch (ApiException e) {
                    boolean retryable =
                            e.kind() == ApiException.Kind.REFUSED || e.kind() == ApiException.Kind.UNAVAILABLE;
                    if (!retryable || !retry.pause()) {
                        throw e;
                    }
                }
            }
        }
    }

    static String formatTable(List<StorageView> storages) {
        CliFormat.Table table = new CliFormat.Table("STORAGE", "ADDRESS", "USES", "SITE", "STORE", ">CHUNKS", ">BYTES");
        StringBuilder notes = new StringBuilder();
        for (StorageView s : storages) {
            addRow(table, s, s.home());
            if (s.other() != null) {
                addRow(table, s, s.other());
            }
            if (s.since() != null) {
                notes.append("%s is lost since %s".formatted(s.device(), CliFormat.time(s.since())));
                notes.append(": ").append(s.reason()).append('\n');
            }
            if (s.piecesMissing() > 0) {
                notes.append(s.device()).append(" lacks ").append(s.piecesMissing());
                notes.append(" of ").append(s.pieces()).append(" backups in its own store\n");
            }
            s.lost().forEach(job -> notes.append("lost with %s: the backup of job %s\n".formatted(s.device(), job)));
        }
        return table.toString() + notes;
    }

    private static void addRow(CliFormat.Table table, StorageView s, StorageView.Store store) {
        table.row(
                s.device(),
                s.storage(),
                store.site().equals(s.servedAt()) ? "this" : "",
                store.site(),
                store.reachable() ? store.endpoint() : store.endpoint() + " no answer",
                CliFormat.count(store.chunks()),
                CliFormat.bytes(store.bytes()));
    }
}
