package io.holdfast.harness;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.harness.checker.CheckResult;
import io.holdfast.harness.checker.Verdict;
import io.holdfast.harness.cluster.ClusterSpec;
import io.holdfast.harness.cluster.ClusterUnderTest;
import io.holdfast.harness.history.History;
import io.holdfast.harness.history.Operation;
import io.holdfast.harness.report.ReportPage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Executes runs one after another and saves their results. A cluster is reused while its runs are valid. */
final class RunSeries implements AutoCloseable {
    private final Path resultsFolder;
    private final Consumer<String> progress;
    private @Nullable ClusterUnderTest cluster;

    RunSeries(Path resultsFolder, Consumer<String> progress) {
        this.resultsFolder = resultsFolder;
        this.progress = progress;
        Runtime.getRuntime().addShutdownHook(new Thread(this::closeAtExit));
    }

    /** Removes the cluster and its disks after Ctrl-C, too. */
    private void closeAtExit() {
        try {
            close();
        } catch (IOException e) {
            progress.accept("The cluster's temporary folder was not removed: " + e.getMessage());
        }
    }

    /** @param nextCluster the cluster that the following run needs, if there is one */
    RunResult execute(RunSpec spec, Optional<ClusterSpec> nextCluster) throws IOException, InterruptedException {
        String time = DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss").format(LocalDateTime.now(ZoneId.systemDefault()));
        Path folder = Files.createDirectories(resultsFolder.resolve(time + "-" + spec.folderName()));
        Path repeat = Files.writeString(
                folder.resolve("repeat.sh"),
                "#!/bin/sh\n# From the root of the checkout.\nexec %s\n".formatted(spec.command()));
        Files.setPosixFilePermissions(repeat, PosixFilePermissions.fromString("rwxr-xr-x"));
        progress.accept("== " + spec.command());
        boolean reuse = nextCluster.equals(Optional.of(spec.cluster()));
        List<CheckResult> checks;
        List<Operation> operations = List.of();
        List<String> machines = List.of();
        try {
            if (cluster == null) {
                progress.accept("starting the cluster");
                cluster = ClusterUnderTest.start(spec.cluster(), folder.resolve("logs"));
            }
            machines = cluster.machines().all();
            try (History history = new History(folder.resolve("history.jsonl"))) {
                checks = new ChaosRun(spec, cluster, history, progress).execute(reuse);
                operations = history.operations();
            }
            cluster.copyLogs(folder.resolve("logs"));
        } catch (IOException | FaultUnavailable e) {
            checks = List.of(new CheckResult(
                    "harness", Verdict.UNKNOWN, "the run could not be made", List.of(String.valueOf(e.getMessage()))));
        }
        RunResult result = new RunResult(spec, folder, checks);
        Files.writeString(
                folder.resolve("report.html"), ReportPage.render(spec.command(), checks, machines, operations));
        new ObjectMapper()
                .writerWithDefaultPrettyPrinter()
                .writeValue(folder.resolve("result.json").toFile(), result.toJson());
        if (!reuse || result.verdict() != Verdict.VALID) {
            close();
        }
        return result;
    }

    @Override
    public synchronized void close() throws IOException {
        if (cluster != null) {
            cluster.close();
            cluster = null;
        }
    }
}
