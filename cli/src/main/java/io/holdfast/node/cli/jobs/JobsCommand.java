package io.holdfast.node.cli.jobs;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.ShortId;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows jobs, or one with its log. */
@Command(
        name = "jobs",
        description = "Show jobs, newest first, or one of them with its log.",
        footer = {"", "Example: holdfast jobs --client crit --limit 5", "         holdfast jobs 0192... --json"})
public final class JobsCommand extends ApiCommand {
    @Parameters(index = "0", arity = "0..1", paramLabel = "ID", description = "One job.")
    private @Nullable ShortId id;

    @Option(names = "--client", paramLabel = "CLIENT", description = "Only this client's.")
    private @Nullable String client;

    @Option(names = "--state", paramLabel = "STATE", description = "${COMPLETION-CANDIDATES}.")
    private JobView.@Nullable State state;

    @Option(
            names = "--limit",
            paramLabel = "N",
            defaultValue = "20",
            description = "Maximum number of jobs. Default: ${DEFAULT-VALUE}.")
    private int limit;

    @Option(names = "--cancel", description = "With ID: ask the job to stop.")
    private boolean cancel;

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        if (id != null) {
            UUID one = id.resolveJob(cluster);
            JobView job = cancel ? cluster.write(api -> api.cancelJob(one)) : cluster.read(api -> api.job(one));
            output.result(job, JobCommandSupport.formatDetails(job));
            return ExitCode.DONE;
        }
        if (cancel) {
            throw CliException.usage("--cancel needs the id of a job.", "See: jobs.");
        }
        List<JobView> jobs = cluster.read(api -> api.jobs(new Requests.JobFilter(client, state, limit)));
        CliFormat.Table table = new CliFormat.Table(
                "JOB", "KIND", "CLIENT", "STATE", "STARTED", ">TIME", ">READ", ">STORED", "SAFETY", "METADATA");
        for (JobView job : jobs) {
            String level = JobCommandSupport.isDryRun(job) ? "dry-run" : job.level();
            String waitSuffix =
                    job.state() == JobView.State.OPEN && job.progress().phase().startsWith(JobView.Progress.WAITS)
                            ? ", " + job.progress().phase()
                            : "";
            table.row(
                    job.id().toString(),
                    level == null ? job.kind() : job.kind() + "/" + level,
                    job.clientName(),
                    job.state().name()
                            + waitSuffix
                            + JobCommandSupport.greenSuffix(job)
                            + JobCommandSupport.successorSuffix(job),
                    CliFormat.time(job.started()),
                    CliFormat.seconds(job.progress().seconds()),
                    CliFormat.bytes(job.progress().bytesRead()),
                    CliFormat.bytes(job.progress().bytesStored()),
                    JobCommandSupport.formatProtection(job.protection()),
                    job.safety().level().name());
        }
        output.result(jobs, table.toStringOr("No jobs yet. Start one: holdfast backup CLIENT"));
        return ExitCode.DONE;
    }
}
