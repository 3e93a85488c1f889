package io.holdfast.node.cli.jobs;

import io.holdfast.node.api.JobView;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.JobCommandSupport;
import picocli.CommandLine.Option;

/** The option {@code --wait} of the commands that start a restore. */
final class JobWaitOption {
    @Option(
            names = "--wait",
            negatable = true,
            defaultValue = "true",
            fallbackValue = "true",
            description = "Wait for the outcome. Default: yes.")
    boolean shouldWait;

    /** Prints a job, after its end unless {@code --no-wait} is given, and returns the exit code. */
    int report(ClusterClient cluster, JobView started, CommandOutput output) {
        JobView job = shouldWait ? JobCommandSupport.await(cluster, started, output) : started;
        output.result(job, JobCommandSupport.formatDetails(job));
        return JobCommandSupport.exitCode(job);
    }
}
