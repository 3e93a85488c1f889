package io.holdfast.node.console;

import io.holdfast.standard.Endpoint;

/**
 * The node that serves the console.
 *
 * @param cluster what people call the cluster
 * @param node its id
 * @param site {@code local} or {@code dr}
 * @param rest where this process reaches the node's own REST API
 */
public record ConsoleNodeInfo(String cluster, String node, String site, Endpoint rest) {}
