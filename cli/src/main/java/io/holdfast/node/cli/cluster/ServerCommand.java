package io.holdfast.node.cli.cluster;

import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.node.cli.spi.ServerRunner;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.config.MbrNodeBootstrap;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Runs a node. */
@Command(
        name = "server",
        description = {
            "Run a node until it is stopped (SIGTERM). Logs go to stderr.",
            "",
            "With --mbr this machine is the node of the MBR whose address it can bind; its node.yml is"
                    + " looked for beside the MBR, then in nodes/ID beside it. The MBR must be signed"
                    + " by the node's own cluster, and becomes the node's copy."
        },
        footer = {
            "",
            "Example: holdfast server --config /srv/holdfast/nodes/l1/node.yml",
            "         holdfast server --mbr /srv/holdfast/mbr.json",
            "         holdfast server --mbr /mnt/usb/mbr.json --config /srv/holdfast/nodes/d1/node.yml"
        })
public final class ServerCommand implements Callable<Integer> {
    @Option(names = "--config", paramLabel = "FILE", description = "The node's node.yml.")
    private @Nullable Path config;

    @Option(
            names = "--mbr",
            paramLabel = "PATH",
            description = "A copy of the MBR to boot from, instead of the one node.yml names.")
    private @Nullable Path mbr;

    @Option(
            names = "--new-store",
            paramLabel = "ID",
            description = {
                "Abandon the permanently lost chunk store with this id: create a new one, or use the one present.",
                "Without it, a node whose store is missing (e.g. an unmounted disk) refuses to start and prints the id."
            })
    private @Nullable UUID lostStore;

    @Override
    public Integer call() throws Exception {
        Path yml = config;
        if (yml == null && mbr == null) {
            throw CliException.usage(
                    "Which node? Name its configuration with --config, or an MBR" + " with --mbr.",
                    "See: holdfast server --help");
        }
        if (yml != null) {
            UnreadableFileExplainer.requireReadable(yml);
        }
        if (yml != null && !Files.isRegularFile(yml)) {
            throw CliException.usage(
                    "There is no configuration " + yml + ".", "Name the node.yml of the node: DIR/nodes/ID/node.yml.");
        }
        Path mbrFile = mbr;
        NodeConfig complete = mbrFile != null
                ? new MbrNodeBootstrap().load(mbrFile, Optional.ofNullable(yml))
                : NodeConfig.load(java.util.Objects.requireNonNull(yml));
        ServerRunner runner = ServiceLoader.load(ServerRunner.class)
                .findFirst()
                .orElseThrow(() -> CliException.failed(
                        "This build of holdfast has no server in it.", "Use the distribution folder of cluster-node."));
        if (lostStore != null) {
            new NodeStoreBinding(complete).unbindLost(lostStore);
        }
        return runner.run(complete);
    }
}
