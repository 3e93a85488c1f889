package io.holdfast.harness.fault;

import com.google.common.io.MoreFiles;
import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.drill.process.InProcessCli;
import io.holdfast.harness.cluster.Await;
import io.holdfast.harness.cluster.PoolProbe;
import io.holdfast.harness.cluster.RunContext;
import io.holdfast.harness.cluster.SiteOperator;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.VerificationView;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One kind of a pool's task: how to make it run on a member for long enough, and how to see that its work was done. */
interface PoolTask {
    /** Causes the task to run soon. Called again if a fault has missed the task. */
    void start() throws OperationFailed, IOException, FaultUnavailable, InterruptedException;

    /** Waits until the work that was interrupted at the given time is complete. */
    void awaitComplete(Instant interruptedAt) throws OperationFailed, IOException, InterruptedException;

    /**
     * @param victim the member that the fault hits
     * @param bystander the other storage node
     */
    static PoolTask of(String kind, RunContext context, PoolProbe probe, String victim, String bystander) {
        return switch (kind) {
            case "mark" -> new Mark(context, probe, victim, bystander);
            case "scrub" -> new Scrub(context, victim);
            case "verify" -> new Verify(context, new Requests.Verify(UUID.randomUUID(), null, false));
            case "rebalance" -> new Rebalance(context, probe, bystander);
            default -> throw new IllegalArgumentException("no task is called " + kind);
        };
    }

    /**
     * A garbage collection mark, which the leader starts every few seconds. It first queries the other members, so a slow link
     * prolongs it.
     */
    record Mark(RunContext context, PoolProbe probe, String victim, String bystander) implements PoolTask {
        @Override
        public void start() throws IOException, FaultUnavailable {
            context.backend().delay(List.of(victim), List.of(bystander), Duration.ofMillis(300));
        }

        @Override
        public void awaitComplete(Instant interruptedAt) throws OperationFailed, IOException, InterruptedException {
            Await.untilSuccess(SiteOperator.RECOVERY_TIMEOUT, () -> {
                var runs = context.cluster()
                        .api(context.monitor().activeNode())
                        .gc()
                        .runs();
                for (String member : context.machines().servers(Site.LOCAL)) {
                    Await.require(
                            runs.stream()
                                    .filter(one -> one.site().equals(Site.LOCAL.word())
                                            && one.storage().equals(probe.endpoint(member)))
                                    .filter(one -> one.began().micros() / 1000 > interruptedAt.toEpochMilli())
                                    .anyMatch(one -> one.work().equals("MARK")
                                            && one.outcome().equals("DONE")),
                            member + " has completed no mark since");
                }
                return true;
            });
        }
    }

    /** A scrub, which a small store runs every half minute. Only its checkpoint file shows when the last one finished. */
    record Scrub(RunContext context, String victim) implements PoolTask {
        private static final Pattern COMPLETED_AT_PATTERN = Pattern.compile("through ([0-9]+)");

        @Override
        public void start() {}

        @Override
        public void awaitComplete(Instant interruptedAt) throws OperationFailed, IOException, InterruptedException {
            Await.until(
                    SiteOperator.RECOVERY_TIMEOUT,
                    () -> lastCompletedEpochSecond() >= interruptedAt.getEpochSecond(),
                    "the scrub of " + victim + " has not ended");
        }

        private long lastCompletedEpochSecond() throws IOException {
            long newest = 0;
            Path folder = context.machines().programs().dataFolder(victim).resolve("ship");
            try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "scrub-*-????????????")) {
                for (Path file : files) {
                    Matcher time = COMPLETED_AT_PATTERN.matcher(Files.readString(file));
                    newest = Math.max(newest, time.find() ? Long.parseLong(time.group(1)) : 0);
                }
            }
            return newest;
        }
    }

    /** A verification. When interrupted it must still end, and must not report a store as intact without reading any of it. */
    record Verify(RunContext context, Requests.Verify request) implements PoolTask {
        @Override
        public void start() throws OperationFailed {
            String leader = context.monitor().activeNode();
            Thread.startVirtualThread(() -> {
                try {
                    var _ = context.cluster().api(leader).verify(request);
                } catch (ApiException _) {
                    // The fault then finds no running task.
                }
            });
        }

        @Override
        public void awaitComplete(Instant interruptedAt) throws OperationFailed, IOException, InterruptedException {
            for (VerificationView.Store store :
                    context.backups().verify(request).stores()) {
                Await.require(
                        !store.whole() || store.bytes() > 0,
                        "the interrupted verification calls %s whole without reading it".formatted(store.endpoint()));
            }
        }
    }

    /** A rebalance, caused by removing the bystander from the pool at a low move rate. It later rejoins with a new store. */
    record Rebalance(RunContext context, PoolProbe probe, String leavingMember) implements PoolTask {
        private static final String SLOW_MOVE_RATE = "300kB";
        private static final String NORMAL_MOVE_RATE = "50MB";

        @Override
        public void start() throws OperationFailed, IOException, InterruptedException {
            setMembers(remainingMembers(), SLOW_MOVE_RATE);
            Await.until(
                    SiteOperator.RECOVERY_TIMEOUT,
                    () -> context.cli().pools().getFirst().state().equals("moving"),
                    "the pool does not move");
        }

        @Override
        public void awaitComplete(Instant interruptedAt) throws OperationFailed, IOException, InterruptedException {
            rebalanceTo(remainingMembers());
            UUID store = Await.untilSuccess(SiteOperator.RECOVERY_TIMEOUT, () -> probe.storeId(leavingMember));
            context.backend().kill(List.of(leavingMember));
            MoreFiles.deleteRecursively(
                    context.machines().programs().dataFolder(leavingMember).resolve("store"));
            StringWriter output = new StringWriter();
            PrintWriter out = new PrintWriter(output, true);
            String config =
                    context.machines().programs().serverConfig(leavingMember).toString();
            int exit = new InProcessCli().run(out, out, "storage", "give-up", store.toString(), "--config", config);
            Await.require(exit == 0, output.toString());
            context.backend().start(List.of(leavingMember));
            rebalanceTo(context.machines().servers(Site.LOCAL));
        }

        private List<String> remainingMembers() {
            return Targets.except(context.machines().servers(Site.LOCAL), List.of(leavingMember));
        }

        private void rebalanceTo(List<String> members) throws OperationFailed, IOException, InterruptedException {
            setMembers(members, NORMAL_MOVE_RATE);
            Await.until(
                    SiteOperator.RECOVERY_TIMEOUT,
                    () -> context.cli().pools().getFirst().isSteadyWith(Set.copyOf(members)),
                    "the pool is not steady with " + members);
        }

        private void setMembers(List<String> members, String rate)
                throws OperationFailed, IOException, InterruptedException {
            Await.untilSuccess(SiteOperator.RECOVERY_TIMEOUT, () -> {
                context.cli()
                        .runEchoed(
                                "device",
                                "set",
                                "backup-media",
                                "--storages",
                                String.join(",", members),
                                "--move-rate",
                                rate,
                                "--yes");
                return true;
            });
        }
    }
}
