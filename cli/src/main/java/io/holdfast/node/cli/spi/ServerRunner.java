package io.holdfast.node.cli.spi;

import io.holdfast.node.config.NodeConfig;

/** The implementation of {@code holdfast server}. Found by {@link java.util.ServiceLoader}. */
public interface ServerRunner {
    /**
     * Runs a node until it is stopped.
     *
     * @param config a complete and valid configuration
     * @return the exit code of the process
     * @throws Exception if the node cannot start; the message is meant for the operator
     */
    int run(NodeConfig config) throws Exception;
}
