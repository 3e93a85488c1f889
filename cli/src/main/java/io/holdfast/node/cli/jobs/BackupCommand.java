package io.holdfast.node.cli.jobs;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.standard.PolicyResource.GreenAt;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Backs up a client now. */
@Command(
        name = "backup",
        description = {
            "Back up a client now. Waits until the backup is green: it has reached the level that its policy requires.",
            "Does not wait for an unreachable site. Exit code 4: complete but not"
                    + " green yet; replication continues. Check later: holdfast jobs ID."
        },
        footer = {
            "",
            "Example: holdfast backup crit --full",
            "         holdfast backup crit --wait-for local",
            "         holdfast backup crit --no-wait --json"
        })
public final class BackupCommand extends ApiCommand {
    @Parameters(index = "0", paramLabel = "CLIENT", description = "Name or id of the client.")
    private String client = "";

    @Option(names = "--full", description = "Read every file. Default: incremental, unchanged files are not read.")
    private boolean full;

    @Option(
            names = "--accept-missing",
            description =
                    "Accept that a source has shrunk or lost a disk. Earlier backups, which have that data, then expire by their policy.")
    private boolean acceptMissing;

    @Option(
            names = "--source",
            paramLabel = "PATH",
            description = "Back up this source instead of the client's: a path, or METHOD://NAME.")
    private @Nullable String source;

    @Option(
            names = "--wait",
            negatable = true,
            defaultValue = "true",
            fallbackValue = "true",
            description = "Wait until it is green. Default: yes.")
    private boolean shouldWait;

    @Option(names = "--wait-for", paramLabel = "LEVEL", description = "local, dr-log or dr-data; overrides the policy.")
    private @Nullable String waitLevel;

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        GreenAt wanted = waitLevel == null ? null : GreenAt.ofWord(waitLevel);
        UUID id = JobCommandSupport.newId();
        var request =
                new Requests.Backup(client, source, full ? "full" : "incremental", id, false, null, acceptMissing);
        JobView job = JobCommandSupport.start(cluster, id, api -> api.startBackup(request));
        if (shouldWait) {
            job = JobCommandSupport.awaitGreen(cluster, JobCommandSupport.await(cluster, job, output), wanted, output);
        }
        output.result(job, JobCommandSupport.formatDetails(job));
        return shouldWait ? JobCommandSupport.exitCode(job, wanted) : JobCommandSupport.exitCode(job);
    }
}
