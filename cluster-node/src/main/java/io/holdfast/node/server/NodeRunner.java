package io.holdfast.node.server;

import io.holdfast.node.cli.spi.ServerRunner;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.service.status.RecentLog;
import io.holdfast.node.state.Timing;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;

/** Implements {@code holdfast server}: runs a node in this process until shutdown. */
public final class NodeRunner implements ServerRunner {
    /** Required by {@code ServiceLoader}. */
    public NodeRunner() {}

    @Override
    public int run(NodeConfig config) throws Exception {
        RecentLog recentLog = new RecentLog(config.data());
        // Without its role, the data folder may be the mount point of a missing disk.
        if (Files.exists(config.roleFile())) {
            System.setErr(new PrintStream(recentLog.tee(System.err), true, StandardCharsets.UTF_8));
        }
        // Halt on a fatal error so that the supervisor restarts the process.
        NodeServer server = NodeServer.start(
                config,
                Timing.REAL,
                why -> {
                    System.err.println("holdfast server " + config.node() + " ends: " + why);
                    var _ = recentLog.flush();
                    Runtime.getRuntime().halt(70);
                },
                recentLog);
        Thread hook = Thread.ofPlatform().unstarted(() -> {
            server.close();
            var _ = recentLog.flush();
        });
        Runtime.getRuntime().addShutdownHook(hook);
        System.out.println("holdfast server %s (%s) listens on %s"
                .formatted(
                        config.node(),
                        config.site().word(),
                        config.listen().endpointAt(config.listen().rest())));
        System.out.flush();
        server.join();
        return 0;
    }
}
