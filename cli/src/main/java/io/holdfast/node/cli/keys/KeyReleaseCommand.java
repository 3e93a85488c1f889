package io.holdfast.node.cli.keys;

import com.google.common.collect.Lists;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.enrolment.UnprotectedKeyOption;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.standard.Resource;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Releases dedup domain moves that are waiting for an unreachable DR site. */
@Command(
        name = "release",
        description = {
            "Let agents use new keys that have not reached DR, so that their backups go on.",
            UnprotectedKeyOption.RISK_WARNING
        },
        footer = {"", "Example: holdfast key release --yes"})
public final class KeyReleaseCommand extends ApiCommand {
    private static final int BATCH_SIZE = 200;

    @Mixin
    private ConfirmationOptions confirmation = new ConfirmationOptions();

    private static List<ResourceView> pendingClients(ClusterClient cluster) {
        return cluster.write(api -> api.resources(Resource.Type.CLIENT.word())).stream()
                .filter(client -> DedupDomainMoveFields.isPending(client.toResource()))
                .toList();
    }

    /**
     * Warns about clients whose new keys have not reached DR.
     *
     * @return whether there are any
     */
    public static boolean warnOfPending(ClusterClient cluster) {
        int clients = pendingClients(cluster).size();
        if (clients > 0) {
            cluster.note(
                    "Backups of %s are stopped until DR has their new keys. To accept the risk instead: holdfast key release"
                            .formatted(Counts.of(clients, "client")));
        }
        return clients > 0;
    }

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        List<ResourceView> released = pendingClients(cluster).stream()
                .map(client -> ResourceView.of(
                        DedupDomainMoveFields.withPending(client.toResource(), false), client.version()))
                .toList();
        List<String> names = released.stream().map(ResourceView::name).toList();
        if (names.isEmpty()) {
            output.result(names, "No key waits for DR.");
            return ExitCode.DONE;
        }
        String what = "The agents of %s get keys that DR may lack.".formatted(Counts.of(names.size(), "client"));
        confirmation.require(cluster, what + " " + UnprotectedKeyOption.RISK_WARNING, output);
        List<Saved<?>> saved = new ArrayList<>();
        for (List<ResourceView> batch : Lists.partition(released, BATCH_SIZE)) {
            saved.add(cluster.putAll(batch));
        }
        output.printSaved(saved.getLast().with(names), what);
        return ExitCode.DONE;
    }
}
