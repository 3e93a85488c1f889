package io.holdfast.node.cli;

import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Base class of the commands that call a cluster's API. */
abstract class ApiCommand implements Callable<Integer> {
    @Mixin CommonOptions options = new CommonOptions();

    @Spec CommandSpec spec = CommandSpec.create();

    @Override
    public final Integer call() throws Exception {
        if (readsBackupsLocally()) {
            return runLocally(output());
        }
        try (ClusterClient cluster = connect()) {
            return run(cluster, output().withOneSite(cluster::hasOneSite));
        }
    }

    /** Whether the options select {@link #runLocally}, which may need no cluster. */
    boolean readsBackupsLocally() {
        return false;
    }

    int runLocally(CommandOutput output) throws Exception {
        throw new UnsupportedOperationException();
    }

    /** Connects to the cluster with the operator's identity. */
    ClusterClient connect() throws Exception {
        return ClusterClient.open(options.context(), output()::note);
    }

    /** Runs the command and returns its exit code. */
    abstract int run(ClusterClient cluster, CommandOutput output) throws Exception;

    CommandOutput output() {
        return new CommandOutput(
                spec.commandLine().getOut(), spec.commandLine().getErr(), options.json());
    }
}
