package io.holdfast.node.config;

import java.nio.file.Files;
import java.nio.file.Path;

/** The advice on how to start a node, for messages. */
public final class NodeStartHint {
    private static final boolean USES_SYSTEMD =
            System.getProperty("holdfast.home", "").equals("/opt/holdfast")
                    && Files.isDirectory(Path.of("/run/systemd/system"));

    private NodeStartHint() {}

    /** Returns the systemctl command on a packaged installation with systemd, otherwise the foreground command. */
    public static String startCommand(String node) {
        return USES_SYSTEMD ? "systemctl start holdfast-server@" + node : "holdfast server --config node.yml";
    }
}
