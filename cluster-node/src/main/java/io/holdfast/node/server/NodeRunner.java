package io.holdfast.node.server;

import io.holdfast.node.cli.spi.ServerRunner;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.state.Timing;

/** Implements {@code holdfast server}: runs a node in this process until shutdown. */
public final class NodeRunner implements ServerRunner {
    /** Required by {@code ServiceLoader}. */
    public NodeRunner() {}

    @Override
    public int run(NodeConfig config) throws Exception {
        // Halt on a fatal error so that the supervisor restarts the process.
        NodeServer server =
                NodeServer.start(
                        config,
                        Timing.REAL,
                        why -> {
                            System.err.println(
                                    "holdfast server " + config.node() + " ends: " + why);
                            Runtime.getRuntime().halt(70);
                        });
        Thread hook = Thread.ofPlatform().unstarted(server::close);
        Runtime.getRuntime().addShutdownHook(hook);
        System.out.println(
                "holdfast server %s (%s) listens on %s"
                        .formatted(
                                config.node(),
                                config.site().word(),
                                config.listen().endpointAt(config.listen().rest())));
        System.out.flush();
        server.join();
        return 0;
    }
}
