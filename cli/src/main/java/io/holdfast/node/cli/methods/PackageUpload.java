package io.holdfast.node.cli.methods;

import io.holdfast.agent.packages.PackageFileStore;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.MethodApi;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** Sends a method's package, or a hook, to the nodes. */
final class PackageUpload {
    private PackageUpload() {}

    /**
     * Uploads a file to every node, before the cluster state refers to it.
     *
     * @return a warning for each node that did not receive it
     */
    static List<String> toAllNodes(
            MethodStatementClient repository, Path path, PackageFileStore.Content item, CommandOutput output)
            throws IOException {
        List<ClusterClient.NodeHealth> nodes = repository.packageNodes();
        List<String> lacking = new ArrayList<>();
        for (ClusterClient.NodeHealth node : nodes) {
            String why = "it does not answer";
            try (CommandOutput.Progress progress = output.progress()) {
                if (node.hasAnswered() || node.equals(nodes.getFirst())) {
                    send(node, path, item, progress);
                    continue;
                }
            } catch (ApiException e) {
                if (node.equals(nodes.getFirst())) {
                    throw e;
                }
                why = e.getMessage();
            }
            lacking.add("Node %s lacks the file (%s). It fetches it from another node when it can."
                    .formatted(node.node().id(), why));
        }
        return lacking;
    }

    private static void send(
            ClusterClient.NodeHealth node, Path path, PackageFileStore.Content item, CommandOutput.Progress progress)
            throws IOException {
        String id = node.node().id();
        long offset = 0;
        while (offset < item.bytes()) {
            progress.show("To node %s: %s of %s".formatted(id, CliFormat.bytes(offset), CliFormat.bytes(item.bytes())));
            String content = Base64.getEncoder().encodeToString(PackageFileStore.readPart(path, offset));
            long next = node.api()
                    .uploadPackage(new MethodApi.Part(item.sha256(), item.bytes(), offset, content))
                    .bytes();
            if (next <= offset) {
                throw ApiException.failed("Node " + id + " stopped accepting the file", "Repeat it");
            }
            offset = next;
        }
    }
}
