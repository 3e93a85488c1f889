package io.holdfast.chaos.kit;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.holdfast.chaos.cluster.ClusterLayout;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.node.api.ExpiryView;
import io.holdfast.node.api.GcPlanView;
import io.holdfast.node.api.GcView;
import io.holdfast.node.api.HoldView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.RetentionView;
import io.holdfast.node.api.StorageView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

/** A {@link CliDriver} with the commands that tests need and the drill does not. */
public final class TestCliDriver extends CliDriver {
    public TestCliDriver(Holdfast runner, Consumer<String> echo, Path clusterFolder) {
        super(runner, echo, clusterFolder);
    }

    private TestCliDriver(Holdfast runner, Consumer<String> echo, Path clusterFolder, Path contextFile) {
        super(runner, echo, clusterFolder, contextFile);
    }

    public List<JobView> jobs() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "jobs");
    }

    /** The newest run or test of a plan. */
    public PlanRun lastPlanRun(String plan) throws CommandFailed {
        return runJson(new TypeReference<>() {}, "plan", "runs", plan);
    }

    /** Applies all additions that only the returned site had. */
    public List<ReconcileView.Setting> applyAdditive() throws CommandFailed {
        return runWrite(new TypeReference<>() {}, "reconcile", "apply", "--additive");
    }

    /** Applies one change that only the returned site had. */
    public List<ReconcileView.Setting> applyReconcileItem(String item) throws CommandFailed {
        return runWrite(new TypeReference<>() {}, "reconcile", "apply", item);
    }

    /** Returns the result of {@code failover --dry-run}, even if the failover would be refused. */
    public PreflightView preflight() throws CommandFailed {
        String[] command = {"failover", "--dry-run", "--json"};
        Result output = execute(command);
        try {
            return JSON.readValue(output.out(), PreflightView.class);
        } catch (JsonProcessingException e) {
            throw new CommandFailed(commandLine(command), output.exit(), output.err());
        }
    }

    /** Writes a Replication row, or replaces the one of the same local address. */
    public void addReplication(String local, String remote) throws CommandFailed {
        runEchoed("replication", "add", local, remote, "--replace");
    }

    public List<ResourceView> replicationRows() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "replication", "list");
    }

    /** Lists the storage services. */
    public List<StorageView> storages() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "storage", "list");
    }

    /** Redirects a lost storage's jobs to the other site's store. */
    public StorageView storageFailover(String storage, String... extraArgs) throws CommandFailed {
        return runWrite(
                new TypeReference<>() {}, concat(new String[] {"storage", "failover", storage, "--yes"}, extraArgs));
    }

    /** Returns jobs to a repaired storage. */
    public StorageView storageFailback(String storage) throws CommandFailed {
        return runWrite(new TypeReference<>() {}, "storage", "failback", storage);
    }

    public List<ExpiryView> expire(UUID... pieces) throws CommandFailed {
        String[] names = Arrays.stream(pieces).map(UUID::toString).toArray(String[]::new);
        return runWrite(new TypeReference<>() {}, concat(new String[] {"expire", "--yes"}, names));
    }

    public HoldView addHold(UUID piece) throws CommandFailed {
        return runWrite(new TypeReference<>() {}, "hold", "add", "--piece", piece.toString(), "--reason", "case 4711");
    }

    public HoldView releaseHold(UUID hold) throws CommandFailed {
        return runWrite(new TypeReference<>() {}, "hold", "release", hold.toString(), "--yes");
    }

    public RetentionView retention() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "retention", "show");
    }

    /** Changes the retention of a policy. */
    public ResourceView setRetention(String policy, String retention) throws CommandFailed {
        return runWrite(new TypeReference<>() {}, "retention", "set", policy, retention, "--yes");
    }

    /** Changes the retentions of a policy at local and at DR. */
    public ResourceView setRetention(String policy, String retention, String dr) throws CommandFailed {
        return runWrite(new TypeReference<>() {}, "retention", "set", policy, retention, "--dr", dr, "--yes");
    }

    /** Runs a DR rehearsal, and returns its report. */
    public RehearsalView rehearse() throws CommandFailed {
        return runEchoedJson(new TypeReference<>() {}, "rehearse");
    }

    /** The reports of all rehearsals that are kept, newest first. */
    public List<RehearsalView> rehearsals() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "rehearse", "list");
    }

    public RehearsalView rehearsal(UUID report) throws CommandFailed {
        return runJson(new TypeReference<>() {}, "rehearse", "show", report.toString());
    }

    public GcView gcStatus() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "gc", "status");
    }

    public GcView runGc() throws CommandFailed {
        return runEchoedJson(new TypeReference<>() {}, "gc");
    }

    /** Returns the result of {@code gc --dry-run}. */
    public GcPlanView gcPlan() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "gc", "--dry-run");
    }

    /** Declares a site permanently lost. */
    public GcView abandonSite(String site) throws CommandFailed {
        return runWrite(new TypeReference<>() {}, "site", "abandon", site, "--yes");
    }

    /** Returns a driver whose context lists only these nodes. */
    public TestCliDriver restrictedTo(String... nodes) throws IOException {
        ObjectNode narrow = (ObjectNode) JSON.readTree(Files.readString(contextFile()));
        ((ArrayNode) narrow.get("nodes"))
                .removeIf(node -> !List.of(nodes).contains(node.get("id").asText()));
        Path file = contextFile().resolveSibling("asking-" + String.join("-", nodes) + ".json");
        Files.writeString(file, narrow.toString());
        return new TestCliDriver(runner, echo, clusterFolder, file);
    }

    /** Returns a driver that contacts only the witness, which no operator's context lists. */
    public TestCliDriver restrictedToWitness() throws IOException {
        ObjectNode narrow = (ObjectNode) JSON.readTree(Files.readString(contextFile()));
        narrow.putArray("nodes")
                .addObject()
                .put("id", "w1")
                .put("rest", ClusterLayout.WITNESS_HOST + ":8443")
                .put("site", "witness");
        Path file = contextFile().resolveSibling("asking-w1.json");
        Files.writeString(file, narrow.toString());
        return new TestCliDriver(runner, echo, clusterFolder, file);
    }

    /** Returns a driver for the same cluster that runs its commands through {@code other}. */
    public TestCliDriver withRunner(Holdfast other) {
        return new TestCliDriver(other, echo, clusterFolder, contextFile());
    }
}
