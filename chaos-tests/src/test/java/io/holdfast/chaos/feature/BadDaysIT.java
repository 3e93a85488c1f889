package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.bench.FaultAgent;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.StatusView;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Random bad days of one cluster: processes die and stand still while backups run, the
 * active site is lost and comes back, the operator does what refusals tell him. What was shown as
 * protected is there after each loss, and in the end every complete backup is.
 *
 * <p>{@code -Dbaddays.seed=N} plays other days, {@code -Dbaddays.losses=N} more of them.
 */
class BadDaysIT {
    private static final long PATIENCE = TimeUnit.MINUTES.toNanos(3);

    /** What a refusal tells somebody to type; a server is started by this test, and nothing is given up. */
    private static final Pattern ADVICE = Pattern.compile("holdfast ((?!server|agent|readmit|site abandon)[^\\n]+)");

    /** What a failover does, in its order. */
    private static final List<String> ON_THE_WAY = List.of(
            "PersistPromise",
            "ReadTails",
            "CloseLineage",
            "OpenLineage",
            "SeedLineage",
            "CommitEpochChange",
            "StartServices");

    private final long seed = Long.getLong("baddays.seed", 20_819);
    private final SplittableRandom random = new SplittableRandom(seed);

    /** What each complete backup read. */
    private final Map<UUID, TreeDigest> complete = new LinkedHashMap<>();

    /** What happened. */
    private final List<String> told = new CopyOnWriteArrayList<>();

    private int changes;
    private int restores;

    @Test
    void whatWasProtectedIsThere() throws Exception {
        try {
            days();
        } catch (Exception | AssertionError e) {
            throw new AssertionError(
                    "To play these days again: -Dbaddays.seed=" + seed + "\n" + String.join("\n", told), e);
        }
    }

    private void days() throws Exception {
        try (SmallCluster cluster = new SmallCluster("l1", "d1", "agent-crit-local", "agent-crit-dr")) {
            Site active = Site.LOCAL;
            for (int i = Integer.getInteger("baddays.losses", 1); i > 0; i--) {
                backupInTrouble(cluster);
                backupInTrouble(cluster);
                if (random.nextBoolean()) {
                    cluster.awaitStatus(s -> s.unprotectedPieces() == 0);
                }
                active = loss(cluster, active);
                if (random.nextInt(3) > 0) {
                    active = home(cluster, active);
                }
            }
            assertThat(complete).as("backups that were complete").isNotEmpty();
        }
        say(complete.size() + " backups, " + restores + " restores, all as they were read");
    }

    /** Something dies or stands still for a while, and a backup goes on or fails: it never lies. */
    private void backupInTrouble(SmallCluster cluster) throws Exception {
        TreeDigest tree = changed(cluster);
        UUID job = begin(cluster);
        List<String> all = cluster.processes.names();
        List<String> one = List.of(all.get(random.nextInt(all.size())));
        Thread.sleep(random.nextInt(3000));
        if (random.nextInt(3) > 0) {
            say("kill " + one);
            cluster.processes.kill(one);
            Thread.sleep(random.nextInt(5000));
            start(cluster, one);
        } else {
            say("pause " + one);
            cluster.processes.pause(one);
            Thread.sleep(1000 + random.nextInt(9000));
            cluster.processes.resume(one);
        }
        outcome(cluster, job, tree);
    }

    /**
     * The active site is lost in the middle of a backup, the other one takes over, and the lost one returns. The
     * server that takes over dies on the way, too, at another step each day.
     */
    private Site loss(SmallCluster cluster, Site active) throws Exception {
        String heir = active == Site.LOCAL ? "d1" : "l1";
        String fatal = ON_THE_WAY.get(random.nextInt(ON_THE_WAY.size()));
        cluster.processes.kill(List.of(heir));
        ProgramCommandLines programs = cluster.launch.programs();
        cluster.processes.start(heir, FaultAgent.server(programs, heir, "site=" + fatal), programs.clusterFolder());
        cluster.awaitStatus(s -> s.replication().equals("SYNC"));
        TreeDigest tree = changed(cluster);
        UUID job = begin(cluster);
        Thread.sleep(random.nextInt(4000));
        List<UUID> safe = cluster.holdfast.pieces().stream()
                .filter(p -> p.protection() == Protection.DR_PROTECTED)
                .map(PieceView::piece)
                .toList();
        List<String> lost = of(active);
        say("site " + active.word() + " is lost, and " + heir + " dies at " + fatal);
        cluster.processes.kill(lost);
        Site other = active.peer();
        insist(cluster, other, "failover", "--yes");
        outcome(cluster, job, tree);
        restores(cluster, safe);
        TreeDigest there = changed(cluster);
        outcome(cluster, begin(cluster), there);

        say(heir + " restarts, and nobody is there to ask or to command it");
        cluster.processes.kill(List.of(heir));
        start(cluster, List.of(heir));
        cluster.awaitStatus(s -> isActive(s, other));

        say("site " + active.word() + " returns");
        start(cluster, lost);
        cluster.awaitStatus(s -> s.replication().equals("SYNC"));
        cluster.await(
                () -> {
                    if (cluster.holdfast.reconcileReport().needsSignature()) {
                        cluster.holdfast.signReconcile();
                    }
                    return cluster.holdfast.reconcileReport();
                },
                r -> !r.needsSignature() && List.of("NONE", "DONE").contains(r.state()));
        restores(cluster, List.copyOf(complete.keySet()));
        return other;
    }

    /** A planned move, in which a server may die. */
    private Site home(SmallCluster cluster, Site active) throws Exception {
        Site other = active.peer();
        boolean trouble = random.nextBoolean();
        List<String> victim = List.of(random.nextBoolean() ? "l1" : "d1");
        int pause = random.nextInt(4000);
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<?> dies = threads.submit(() -> {
                if (trouble) {
                    Thread.sleep(pause);
                    say("kill " + victim + " in a move");
                    cluster.processes.kill(victim);
                    start(cluster, victim);
                }
                return null;
            });
            insist(cluster, other, "switchover", "--to", other.word(), "--yes");
            dies.get();
        }
        cluster.awaitStatus(s -> s.replication().equals("SYNC") && isActive(s, other));
        restores(cluster, List.copyOf(complete.keySet()));
        return other;
    }

    private static boolean isActive(StatusView status, Site site) {
        return status.role().equals("ACTIVE") && status.site().equals(site.word());
    }

    private TreeDigest changed(SmallCluster cluster) throws IOException {
        String label = "day" + ++changes;
        new TreeMutator(cluster.source, label, random.nextLong()).apply(20);
        return TreeDigest.of(cluster.source);
    }

    private static UUID begin(SmallCluster cluster) throws Exception {
        return cluster.await(() -> cluster.holdfast.startBackup(SmallCluster.CLIENT), _ -> true)
                .id();
    }

    private void outcome(SmallCluster cluster, UUID job, TreeDigest tree) throws Exception {
        Optional<JobView> ended = cluster.await(
                () -> {
                    try {
                        return Optional.of(cluster.holdfast.job(job));
                    } catch (CommandFailed e) {
                        // The site that took over has never heard of it.
                        if (e.getMessage().contains("There is no job")) {
                            return Optional.empty();
                        }
                        throw e;
                    }
                },
                j -> j.isEmpty() || j.get().state() != JobView.State.OPEN);
        say("backup: " + ended.map(j -> j.state() + " " + j.message()).orElse("not known here"));
        ended.filter(j -> j.state().succeeded()).map(JobView::piece).ifPresent(piece -> complete.put(piece, tree));
    }

    private void restores(SmallCluster cluster, List<UUID> pieces) throws Exception {
        for (UUID piece : pieces) {
            TreeDigest tree = complete.get(piece);
            if (tree != null) {
                cluster.restoresTo(piece, tree, "r" + ++restores);
                SmallCluster.deleteTree(cluster.folder.resolve("restored-r" + restores));
            }
        }
    }

    /**
     * What an operator does: types the command, does what a refusal tells him, and tries again, until the
     * site is active. No advice may be a command that does not exist, and following it must lead there.
     */
    private static void insist(SmallCluster cluster, Site wanted, String... command) throws Exception {
        long end = System.nanoTime() + PATIENCE;
        List<String> said = new ArrayList<>();
        while (System.nanoTime() < end) {
            for (String server : List.of("l1", "d1")) {
                if (!cluster.processes.isAlive(server) && wanted == siteOf(server)) {
                    start(cluster, List.of(server));
                }
            }
            CliDriver.Result answer = cluster.holdfast.execute(command);
            said.add(String.join(" ", command) + " -> " + answer.exit() + " " + answer.err());
            try {
                if (isActive(cluster.holdfast.status(), wanted)) {
                    return;
                }
            } catch (CommandFailed nobody) {
                said.add(nobody.getMessage());
            }
            Matcher advice = ADVICE.matcher(answer.err());
            while (answer.exit() != 0 && advice.find()) {
                CliDriver.Result followed = follow(cluster, advice.group(1));
                said.add(advice.group(1) + " -> " + followed.exit() + " " + followed.err());
                assertThat(followed.exit()).as(String.join("\n", said)).isNotEqualTo(2);
            }
            Thread.sleep(1000);
        }
        throw new AssertionError("Site " + wanted.word() + " is not active:\n" + String.join("\n", said));
    }

    /** Types the longest beginning of a sentence that is a command, and says yes to it. */
    private static CliDriver.Result follow(SmallCluster cluster, String sentence) {
        List<String> words = new ArrayList<>();
        for (String word : sentence.split(" ")) {
            String bare = word.replaceFirst("[.,;:)'\"]+$", "");
            words.add(bare);
            if (!bare.equals(word)) {
                break;
            }
        }
        CliDriver.Result last = new CliDriver.Result(2, "", "no command");
        for (int length = words.size(); length > 0 && last.exit() == 2; length--) {
            List<String> typed = new ArrayList<>(words.subList(0, length));
            typed.add("--yes");
            last = cluster.holdfast.execute(typed.toArray(String[]::new));
            if (last.exit() == 2) {
                typed.removeLast();
                last = cluster.holdfast.execute(typed.toArray(String[]::new));
            }
        }
        return last;
    }

    private static List<String> of(Site site) {
        return site == Site.LOCAL ? List.of("l1", "agent-crit-local") : List.of("d1", "agent-crit-dr");
    }

    private static Site siteOf(String server) {
        return server.startsWith("l") ? Site.LOCAL : Site.DR;
    }

    private static void start(SmallCluster cluster, List<String> names) throws IOException {
        for (String name : names) {
            if (name.startsWith("agent-")) {
                cluster.launch.startAgent(name.substring("agent-".length()));
            } else {
                cluster.launch.startServer(name);
            }
        }
    }

    private void say(String text) {
        told.add(text);
        System.out.printf(Locale.ROOT, "BAD DAYS %s%n", text);
    }
}
