package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ObjectArrays;
import io.holdfast.node.api.BackupLabel;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.WarmCopyView;
import io.holdfast.node.api.WarmCopyView.State;
import io.holdfast.standard.Endpoint;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Warm stand-ins and recovery plans for files. Each agent has its own disk at the source's path, by a mount namespace. Needs root. */
class PlansIT {
    private SmallCluster cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = new SmallCluster();
        cluster.processes.kill(List.of("agent-crit-local", "agent-crit-dr"));
        cluster.sh("""
                mv source local; mkdir source dr; echo 1 >local/orders
                for site in local dr; do
                  hooks=cluster/agents/crit-$site/data/hooks; mkdir -p $hooks
                  printf '#!/bin/sh\\ncd %s; echo "$HOLDFAST_ACTION %s" >>hooks.log; ! test -e "$HOLDFAST_ACTION.fails"\\n' "$PWD" $site >$hooks/app
                  chmod 755 $hooks/app
                done
                cat >shop.yaml <<END
                plans:
                  shop:
                    steps:
                      - name: web
                        restore: crit
                        start: app
                        check: app
                        stop: app
                        timeout: 3s
                END
                """);
        startAgent("local");
        startAgent("dr");
        cluster.says(0, "apply", "-f", cluster.folder.resolve("shop.yaml").toString(), "--yes");
        cluster.says(0, "client", "set", "crit", "--warm", "--yes");
        backUpAndAwait(State.CURRENT);
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private void startAgent(String site) throws Exception {
        cluster.startAgentOnOwnDisk(site);
    }

    private WarmCopyView backUpAndAwait(State state) throws Exception {
        cluster.backup();
        cluster.awaitAllProtected();
        return awaitCopy(state);
    }

    private WarmCopyView awaitCopy(State state) throws Exception {
        return cluster.awaitStatus(status -> status.warm().getFirst().state() == state)
                .warm()
                .getFirst();
    }

    private List<String> needs() throws Exception {
        return cluster.holdfast.status().needs().stream()
                .map(StatusView.Need::kind)
                .toList();
    }

    @Test
    void theShopGoesToDrAndHomeWithEveryOrder() throws Exception {
        cluster.sh("echo 2 >>local/orders; rm -r local/d1");
        backUpAndAwait(State.CURRENT);
        cluster.sh("diff -r local dr");
        assertThat(cluster.says(0, "plan", "test", "shop"))
                .contains("start crit app: Ran in isolation", "Ready: about");
        cluster.says(3, "plan", "run", "shop", "--yes");
        assertThat(cluster.folder.resolve("hooks.log")).doesNotExist();

        cluster.processes.kill(List.of("agent-crit-dr"));
        cluster.sh("echo 3 >>local/orders; rm -r local/d2");
        cluster.backup();
        cluster.awaitAllProtected();
        cluster.sh("cp -a local protected; echo unprotected >local/late");
        cluster.processes.kill(List.of("l1", "agent-crit-local"));
        startAgent("dr");
        cluster.await(cluster.holdfast::preflight, check -> check.verdict() == PreflightView.Verdict.ALLOWED);
        cluster.says(2, "failover", "--plan", "mistyped", "--yes");
        cluster.says(0, "failover", "--plan", "shop", "--yes");
        cluster.sh("diff -r protected dr");
        awaitCopy(State.IN_SERVICE);

        cluster.sh("echo 4 >>dr/orders");
        assertThat(cluster.says(0, "plan", "run", "critical", "--yes")).contains("Not restored");
        cluster.says(3, "client", "warm", "crit", "--overwrite");

        cluster.launch.startServer("l1");
        startAgent("local");
        cluster.awaitStatus(status -> status.replication().equals("SYNC"));
        cluster.says(0, "plan", "run", "shop", "--to", "local", "--dry-run");
        assertThat(cluster.folder.resolve("local/late")).exists();
        assertThat(cluster.says(0, "plan", "run", "shop", "--to", "local", "--yes"))
                .contains("has written nothing since");
        cluster.sh("diff -r dr local");
        assertThat(cluster.folder.resolve("local/orders")).hasContent("1\n2\n3\n4");
        assertThat(cluster.holdfast.status().activeSite()).isEqualTo("local");
        assertThat(cluster.folder.resolve("hooks.log"))
                .hasContent("start dr\ncheck dr\nstop local\nstop dr\nstart local\ncheck local");
        assertThat(cluster.holdfast.pieces())
                .filteredOn(backup -> backup.facts().label() == BackupLabel.UNDO_COPY)
                .anyMatch(
                        saved -> cluster.says(0, "ls", saved.piece().toString()).contains("late"));

        awaitCopy(State.CURRENT);
        cluster.sh("echo after the move >dr/late");
        assertThat(cluster.says(0, "client", "warm", "crit", "--overwrite", "--dry-run"))
                .contains("late", "1 would be removed");
        cluster.says(0, "client", "warm", "crit", "--overwrite");
        cluster.sh("echo 5 >>local/orders");
        backUpAndAwait(State.CURRENT);
        cluster.sh("diff -r local dr");
    }

    @Test
    @Tag("gate")
    void aTestRunsTheHooksOnAThrowawayCopyAndAFailedMoveTurnsBack() throws Exception {
        cluster.says(0, "client", "set", "crit", "--warm", "false", "--yes");
        cluster.sh("""
                cp -a dr before; echo 2 >>local/orders
                sed -i "2i test -z \\$HOLDFAST_TEST || { grep -q 2 $PWD/source/orders && rm -rf $PWD/source/d1; } || exit 9" cluster/agents/crit-dr/data/hooks/app
                """);
        cluster.backup();
        cluster.awaitAllProtected();

        assertThat(cluster.says(0, "plan", "test", "shop")).contains("check crit app: Passed in isolation");
        cluster.sh("diff -r before dr; test ! -e hooks.log");
        cluster.await(() -> cluster.sh("ls cluster/agents/crit-dr/data/isolation"), String::isEmpty);

        cluster.sh("mv cluster/agents/crit-dr/data/hooks/app .");
        assertThat(cluster.says(1, "plan", "run", "shop", "--to", "dr", "--yes"))
                .contains("There is no program app", "production was not stopped");
        assertThat(cluster.says(0, "plan", "list")).contains("There is no program app");
        assertThat(cluster.folder.resolve("hooks.log")).doesNotExist();

        cluster.sh(
                "mv app cluster/agents/crit-dr/data/hooks; sed -i '2i test $HOLDFAST_ACTION = stop && exit 1' cluster/agents/crit-local/data/hooks/app");
        assertThat(cluster.says(1, "plan", "retry", "shop")).contains("is FAILED", "their start hooks have run again");
        assertThat(cluster.folder.resolve("hooks.log")).hasContent("stop dr\nstart local\ncheck local");
        assertThat(cluster.holdfast.status().activeSite()).isEqualTo("local");
    }

    @Test
    void aLaterStepsWarmCopyIsRestoredEarlyButNotStarted() throws Exception {
        String first = cluster.source.resolve("d1").toString();
        String second = cluster.source.resolve("d2").toString();
        cluster.says(0, "client", "set", "crit", "--warm", "false", "--yes");
        cluster.says(0, "client", "set", "crit", "--source", first, "--source", second, "--yes");
        Path plan = Files.writeString(cluster.folder.resolve("two.yaml"), """
                        plans:
                          two:
                            steps:
                              - {name: first, restore: "crit:%s", check: app, timeout: 1s}
                              - {name: second, restore: "crit:%s", start: app}
                        """.formatted(first, second));
        cluster.says(0, "apply", "-f", plan.toString(), "--yes");
        cluster.sh("rm -r dr/*; touch check.fails");
        cluster.backup();
        cluster.says(0, "client", "set", "crit", "--warm", "--yes");
        cluster.awaitStatus(status -> status.warm().stream().allMatch(copy -> copy.state() == State.CURRENT));
        cluster.says(0, "client", "set", "crit", "--warm", "false", "--yes");
        cluster.sh("echo new >local/d2/late");
        cluster.backup();
        cluster.awaitAllProtected();
        cluster.loseLocalSiteAndFailOver();

        assertThat(cluster.says(1, "plan", "run", "two", "--yes")).contains("FAILED  check", "WAITING start");

        cluster.sh("diff -r local/d2 dr/d2; rm check.fails");
        assertThat(cluster.folder.resolve("hooks.log")).content().doesNotContain("start");
        cluster.says(0, "plan", "retry", "two");
        assertThat(cluster.folder.resolve("hooks.log")).content().endsWith("start dr\n");
    }

    @Test
    void aMoveToDrStopsAtForeignDataBeforeItStopsTheApplication() throws Exception {
        cluster.sh("echo theirs >dr/note; echo 2 >>local/orders");
        assertThat(cluster.says(1, "plan", "run", "shop", "--to", "dr", "--yes"))
                .contains("/note");
        assertThat(cluster.folder.resolve("hooks.log")).hasContent("stop dr");
        cluster.says(6, "plan", "skip", "shop");
        cluster.sh("diff -r local dr");
        assertThat(cluster.holdfast.status().activeSite()).isEqualTo("dr");
    }

    @Test
    void aTestAndARunStopAtForeignDataUntilItIsGivenUp() throws Exception {
        cluster.sh("echo theirs >dr/note");
        assertThat(cluster.says(1, "plan", "test", "shop")).contains("/note", "client warm crit");
        cluster.loseLocalSiteAndFailOver();

        String said = cluster.says(1, "plan", "run", "shop", "--yes");
        assertThat(cluster.folder.resolve("dr/note")).exists();

        cluster.says(
                0, said.replaceFirst("(?s).*with: holdfast (.*?)\\. Or.*", "$1").split(" "));
        cluster.says(0, "plan", "retry", "shop");
        cluster.sh("diff -r local dr");
    }

    @Test
    void aRunSaysThatItHasPassedOverAnIncompleteBackup() throws Exception {
        cluster.sh("cp -a local whole; rm -r local/*");
        cluster.holdfast.execute("backup", "crit");
        cluster.awaitAllProtected();
        cluster.loseLocalSiteAndFailOver();

        assertThat(cluster.says(6, "plan", "run", "shop", "--yes")).contains("is incomplete");

        cluster.sh("diff -r whole dr");
    }

    @Test
    void aRunDoesNotReplaceAMachineThatStillWorks() throws Exception {
        cluster.sh("echo 2 >>local/orders");
        cluster.says(0, "switchover", "--to", "dr", "--yes");

        assertThat(cluster.says(1, "plan", "run", "shop", "--yes")).contains("still answers", "plan run shop --to dr");
        assertThat(cluster.folder.resolve("hooks.log")).doesNotExist();

        cluster.awaitStatus(status -> status.replication().equals("SYNC"));
        cluster.says(0, "plan", "run", "shop", "--to", "dr", "--yes");
        cluster.sh("diff -r local dr");

        cluster.says(0, "switchover", "--to", "local", "--yes");
        assertThat(cluster.says(1, "plan", "test", "shop")).contains("Not tested");
    }

    @Test
    void aRunTakesOnlySilenceForADeadMachine() throws Exception {
        String address = cluster.holdfast.status().clients().getFirst().address();
        cluster.says(0, "switchover", "--to", "dr", "--yes");
        cluster.processes.kill(List.of("agent-crit-local"));
        Endpoint agent = Endpoint.parse(address);
        try (var _ = new ServerSocket(agent.requirePort(), 50, InetAddress.getByName(agent.host()))) {
            assertThat(cluster.says(1, "plan", "run", "shop", "--yes")).contains("still answers");
        }
        cluster.says(0, "plan", "retry", "shop");
    }

    @Test
    void aMoveHoldsWhatTheOldMachineWroteTooLate() throws Exception {
        cluster.sh(
                "sed -i '2i test $HOLDFAST_ACTION = start && echo 9 >'$PWD/local/too-late cluster/agents/crit-dr/data/hooks/app");

        String said = cluster.says(6, "plan", "run", "shop", "--to", "dr", "--yes");

        assertThat(said).contains("1 added", "/too-late");
        String diff = said.replaceFirst("(?s).*See: holdfast (diff \\S+ --from [\\w-]+).*", "$1");
        assertThat(cluster.says(0, (diff + " --passphrase-file " + cluster.passphrase).split(" ")))
                .contains("too-late");
        assertThat(cluster.says(5, "status")).contains("Production may lack", "now on hold");
        assertThat(cluster.says(0, "reconcile")).contains("holdfast reconcile release crit");
        cluster.says(0, "reconcile", "release", "crit", "--yes");
        assertThat(needs()).doesNotContain("late-backup");
    }

    @Test
    void theWayHomeStopsAtWorkOnAStandInThatNeverEnteredService() throws Exception {
        cluster.says(0, "switchover", "--to", "dr", "--yes");
        cluster.sh("echo 2 >>dr/orders");
        cluster.backup();
        cluster.awaitStatus(status -> status.replication().equals("SYNC"));

        assertThat(cluster.says(1, "plan", "run", "shop", "--to", "local", "--yes"))
                .contains("never entered service", "holdfast client confirm crit");
        assertThat(cluster.folder.resolve("hooks.log")).doesNotExist();
        assertThat(cluster.holdfast.status().activeSite()).isEqualTo("dr");

        cluster.says(0, "client", "confirm", "crit");
        cluster.says(0, "plan", "run", "shop", "--to", "local", "--yes");
        assertThat(cluster.folder.resolve("local/orders")).hasContent("1\n2");
    }

    @Test
    void aFailbackHoldsWhatIsOnAStandInThatNeverEnteredService() throws Exception {
        cluster.says(0, "switchover", "--to", "dr", "--yes");
        cluster.sh("echo stranded >>dr/orders");
        UUID stranded = cluster.backup();
        cluster.awaitStatus(status -> status.replication().equals("SYNC"));
        assertThat(needs()).doesNotContain("late-backup");

        cluster.says(0, "switchover", "--to", "local", "--yes");

        cluster.awaitStatus(status ->
                status.replication().equals("SYNC") && status.needs().toString().contains("now on hold"));
        assertThat(cluster.says(5, "status")).contains("may lack what client crit wrote at dr", "restore " + stranded);
        assertThat(cluster.says(1, "plan", "run", "shop", "--to", "local", "--yes"))
                .contains("Its last backup is held");
        cluster.says(0, "reconcile", "release", "crit", "--yes");
        cluster.says(0, "plan", "run", "shop", "--to", "local", "--yes");
        assertThat(needs()).doesNotContain("late-backup");
    }

    @Test
    void aWidenedSourceGetsItsFormerFoldersAndKeepsTheRest() throws Exception {
        String first = cluster.source.resolve("d1").toString();
        String second = cluster.source.resolve("d2").toString();
        cluster.says(0, "client", "set", "crit", "--warm", "false", "--yes");
        cluster.says(0, "client", "set", "crit", "--source", first, "--source", second, "--yes");
        cluster.sh("echo new >local/d2/late");
        cluster.backup();
        cluster.awaitAllProtected();
        cluster.loseLocalSiteAndFailOver();
        cluster.says(0, "client", "set", "crit", "--source", cluster.source.toString(), "--yes");

        assertThat(cluster.says(6, "plan", "run", "shop", "--yes")).contains("has only " + first + ", " + second);

        cluster.sh("diff -r local dr");
    }

    @Test
    void aMoveWaitsForASiteThatRestartsBeforeItsSwitchover() throws Exception {
        cluster.sh(
                "sed -i '2i test $HOLDFAST_ACTION = shutdown && cd '$PWD' && touch waits && until test -e go; do sleep 0.1; done' cluster/agents/crit-local/data/hooks/app;"
                        + " sed -i 's/timeout: 3s/timeout: 2m\\n        shutdown: app/' shop.yaml");
        cluster.says(0, "apply", "-f", cluster.folder.resolve("shop.yaml").toString(), "--yes");
        cluster.says(0, "plan", "run", "shop", "--to", "dr", "--yes", "--no-wait");
        cluster.await(() -> Files.exists(cluster.folder.resolve("waits")), exists -> exists);

        cluster.processes.kill(List.of("d1"));
        cluster.sh("touch go");
        cluster.launch.startServer("d1");

        cluster.says(0, "plan", "runs", "shop", "--wait");
        assertThat(cluster.holdfast.status().activeSite()).isEqualTo("dr");
    }

    @Test
    void aPlanRestoresNoBadBackupUnasked() throws Exception {
        cluster.sh("cp -a local clean; echo damage >>local/orders");
        backUpAndAwait(State.CURRENT);
        cluster.says(0, "mark", cluster.holdfast.pieces().getFirst().piece().toString(), "bad");
        cluster.says(3, "plan", "run", "shop", "--to", "dr", "--yes");
        assertThat(cluster.folder.resolve("hooks.log")).doesNotExist();
        cluster.awaitStatus(status -> status.replication().equals("SYNC"));
        cluster.loseLocalSiteAndFailOver();

        assertThat(cluster.says(1, "plan", "run", "shop", "--yes")).contains("is bad", "--last-clean");
        assertThat(cluster.folder.resolve("hooks.log")).doesNotExist();

        cluster.says(0, "plan", "run", "shop", "--last-clean", "--yes");
        cluster.sh("diff -r clean dr");
    }

    @Test
    void aWarmUpdateThatWouldLeaveOutASourceIsRefused() throws Exception {
        String added = cluster.folder.resolve("added").toString();
        cluster.says(0, "client", "set", "crit", "--source", cluster.source.toString(), "--source", added, "--yes");

        assertThat(cluster.holdfast.execute("client", "warm", "crit").err()).contains("backup of " + added);
    }

    @Test
    void productionIsNotLeftStopped() throws Exception {
        assertThat(cluster.holdfast
                        .execute("plan", "run", "shop", "--at", "2020-01-01", "--yes")
                        .err())
                .contains("Client crit has no backup of");
        assertThat(cluster.folder.resolve("hooks.log")).doesNotExist();

        cluster.sh("touch stop.fails");
        cluster.says(1, "plan", "run", "shop", "--last-clean", "--yes");
        assertThat(cluster.says(0, "plan", "cancel", "shop")).endsWith("holdfast plan run shop\n");
        cluster.says(0, "plan", "run", "shop", "--yes");
        assertThat(cluster.folder.resolve("hooks.log")).hasContent("stop local\nstart local\ncheck local");
    }

    @Test
    void followingSparesTheWritesOfOthersAndPassesOverRansomware() throws Exception {
        cluster.sh("echo theirs >dr/note; echo 2 >>local/orders");
        assertThat(backUpAndAwait(State.STOPPED).message()).contains("/note");
        assertThat(needs()).contains("warm-stopped");
        assertThat(cluster.folder.resolve("dr/orders")).hasContent("1");
        cluster.sh("rm dr/note");
        cluster.says(0, "client", "warm", "crit");
        cluster.sh("diff -r local dr; cp -a local clean");

        cluster.sh("for f in local/d*/*; do head -c 20000 /dev/urandom >\"$f.locked\"; rm \"$f\"; done");
        cluster.holdfast.execute("backup", "crit");
        cluster.awaitAllProtected();
        assertThat(awaitCopy(State.BEHIND).message()).contains("suspect");
        assertThat(cluster.says(5, "status")).contains("behind: the newest backup is suspect");

        String[] exact = {"restore", "crit", "--last-clean", "--target", cluster.source.toString(), "--delete"};
        cluster.says(2, exact);
        assertThat(cluster.says(
                        0,
                        ObjectArrays.concat(exact, new String[] {"--overwrite", "changed", "--dry-run"}, String.class)))
                .contains("200 would be removed");
        cluster.says(0, "plan", "run", "shop", "--last-clean", "--yes");
        cluster.sh("diff -r clean local; diff -r clean dr");
    }

    @Test
    void aRunStopsAtAFailureAndSurvivesItsLeader() throws Exception {
        cluster.sh("mv cluster/agents/crit-dr/data/hooks/app .");
        assertThat(cluster.says(1, "plan", "test", "shop")).contains("There is no program app");
        assertThat(needs()).contains("plan-test");
        cluster.sh("mv app cluster/agents/crit-dr/data/hooks; touch start.fails check.fails");
        cluster.loseLocalSiteAndFailOver();

        assertThat(cluster.says(1, "plan", "run", "shop", "--yes")).contains("FAILED  start crit app", "WAITING check");
        assertThat(needs()).contains("plan-stopped");
        cluster.sh("rm start.fails");
        Thread retry = Thread.ofVirtual().start(() -> cluster.holdfast.execute("plan", "retry", "shop"));
        cluster.await(() -> cluster.sh("cat hooks.log"), log -> log.contains("check"));
        cluster.processes.kill(List.of("d1"));
        cluster.launch.startServer("d1");
        retry.join();
        assertThat(cluster.says(1, "plan", "runs", "shop", "--wait")).contains("DONE    start", "FAILED  check");
        assertThat(cluster.sh("grep -c start hooks.log")).isEqualTo("2");
        assertThat(cluster.says(6, "plan", "skip", "shop")).contains("SKIPPED check");
        assertThat(needs()).doesNotContain("plan-stopped");
    }

    @Test
    void aPlanIsExportedAsItWasAppliedAndIsTestedOnItsSchedule() throws Exception {
        cluster.says(0, "schedule", "add", "often", "--cron", "* * * * *");
        cluster.says(0, "plan", "set", "shop", "--test-schedule", "often", "--yes");
        Path exported = Files.writeString(cluster.folder.resolve("all.yaml"), cluster.says(0, "export"));
        assertThat(exported).content().contains("- name: web");
        assertThat(cluster.says(0, "apply", "-f", exported.toString(), "--dry-run"))
                .doesNotContain("shop");
        assertThat(cluster.holdfast.execute("client", "rename", "crit", "other").err())
                .contains("plan 'shop'");
        cluster.await(() -> cluster.says(0, "plan", "list"), list -> list.contains("COMPLETE"));
    }
}
