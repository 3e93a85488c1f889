package io.holdfast.node.cli;

import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** A command that asks a cluster. */
abstract class ApiCommand implements Callable<Integer> {
    @Mixin CommonOptions options = new CommonOptions();

    @Spec CommandSpec spec = CommandSpec.create();

    @Override
    public final Integer call() throws Exception {
        try (ClusterClient cluster = connect()) {
            return run(cluster, output().withOneSite(cluster::hasOneSite));
        }
    }

    /** Whom it asks, and as whom. */
    ClusterClient connect() throws Exception {
        return ClusterClient.open(options.context(), output()::note);
    }

    /** Does it; answers an exit code. */
    abstract int run(ClusterClient cluster, CommandOutput output) throws Exception;

    CommandOutput output() {
        return new CommandOutput(
                spec.commandLine().getOut(), spec.commandLine().getErr(), options.json());
    }
}
