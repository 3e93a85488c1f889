package io.holdfast.node.config;

import java.nio.file.Files;
import java.nio.file.Path;

/** How a person starts a node, for advice. */
public final class NodeStart {
    private static final boolean INSTALLED =
            System.getProperty("holdfast.home", "").equals("/opt/holdfast")
                    && Files.isDirectory(Path.of("/run/systemd/system"));

    private NodeStart() {}

    /** The unit where this program is an installed one beside systemd; else the server in the foreground. */
    public static String command(String node) {
        return INSTALLED
                ? "systemctl start holdfast-server@" + node
                : "holdfast server --config node.yml";
    }
}
