package io.holdfast.node.console;

import io.holdfast.standard.Endpoint;

/**
 * The node that serves the console.
 *
 * @param cluster the cluster's display name
 * @param node the node's id
 * @param site {@code local} or {@code dr}
 * @param restEndpoint where this process reaches the node's own REST API
 */
public record ConsoleNodeInfo(String cluster, String node, String site, Endpoint restEndpoint) {}
