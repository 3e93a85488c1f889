package io.holdfast.node.cli.support;

import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Base class of the commands that call a cluster's API. */
public abstract class ApiCommand implements Callable<Integer> {
    public @Mixin CommonOptions options = new CommonOptions();

    public @Spec CommandSpec spec = CommandSpec.create();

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
    public boolean readsBackupsLocally() {
        return false;
    }

    public int runLocally(CommandOutput output) throws Exception {
        throw new UnsupportedOperationException();
    }

    /** Connects to the cluster with the operator's identity. */
    public ClusterClient connect() throws Exception {
        return ClusterClient.open(options.context(), output()::note);
    }

    /** Runs the command and returns its exit code. */
    public abstract int run(ClusterClient cluster, CommandOutput output) throws Exception;

    public CommandOutput output() {
        return options.output();
    }
}
