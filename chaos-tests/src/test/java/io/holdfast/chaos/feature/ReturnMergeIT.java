package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.ReconcileView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Holds, keys and clients that only the lost site had protect its backups after the return. */
class ReturnMergeIT {
    private SmallCluster cluster;
    private String first;

    @BeforeEach
    void start() throws Exception {
        cluster = new SmallCluster();
        first = cluster.passphrase.toString();
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    void holdsKeysSecretsAndClientsAreMerged() throws Exception {
        add("web", 23, first);
        cluster.stopDrSite();
        cluster.says(0, "hold", "add", "--client", "web", "--reason", "lawsuit 4711");
        cluster.says(0, "client", "set", "web", "--exclude", "*.tmp", "--yes");
        reinstall("web", first);
        UUID atLocal = backUp("web");
        add("shop", 24, first, "--private");
        UUID ofShop = backUp("shop");
        wipe("shop");
        cluster.failOverToStoppedDrSite();
        reinstall("web", first);
        UUID atDr = backUp("web");
        add("shop", 24, first, "--private");

        cluster.launch.startServer("l1");
        awaitDone();

        assertThat(cluster.says(0, "hold", "list")).contains("lawsuit 4711");
        assertThat(cluster.says(0, "reconcile"))
                .contains("lawsuit 4711", "holdfast client enrol web", "retired client shop-returned-");
        assertDrStoreOpens(ofShop, first);
        backUp("shop");
        assertRestores(ofShop, "shop", "--passphrase-file", first);
        cluster.holdfast.applyReconcileItem("client/web");
        assertThat(cluster.says(0, "client", "show", "web")).contains("*.tmp");
        reinstall("web", first);
        backUp("web");
        assertRestores(atLocal, "web");
        assertRestores(atDr, "web");
    }

    @Test
    void aRotationAtTheLostSiteIsTakenOver() throws Exception {
        cluster.stopDrSite();
        String second = rotate("second passphrase");
        add("shop", 24, second);
        UUID ofShop = backUp("shop");
        cluster.failOverToStoppedDrSite();
        add("web", 23, first);
        UUID ofWeb = backUp("web");

        cluster.launch.startServer("l1");
        awaitDone();

        assertDrStoreOpens(ofShop, second);
        for (String client : List.of(SmallCluster.CLIENT, "shop", "web")) {
            assertDrStoreOpens(backUp(client), second);
        }
        assertThat(cluster.says(0, "key", "rotate", "--keep-ca", "--passphrase-file", second))
                .contains("1 client");
        backUp("web");
        assertRestores(ofWeb, "web");
    }

    @Test
    void aBackupStaysUnprotectedUntilItsKeyIsAdded() throws Exception {
        cluster.stopDrSite();
        UUID withOldKey = cluster.backup();
        // DR's operator has a folder that the lost rotation has not changed.
        cluster.sh("cp -a cluster/ca cluster/root cluster/mbr.json .");
        String lost = rotate("passphrase of local");
        add("shop", 24, lost);
        UUID ofShop = backUp("shop");
        cluster.failOverToStoppedDrSite();
        cluster.sh("cp -a ca root mbr.json cluster");
        String current = rotate("passphrase of DR");

        cluster.launch.startServer("l1");
        ReconcileView report = cluster.await(
                cluster.holdfast::reconcileReport,
                r -> r.merged().stream().anyMatch(m -> m.protection() == Protection.DR_PROTECTED));

        assertThat(report.merged())
                .hasSize(2)
                .filteredOn(m -> m.protection() == Protection.DR_PROTECTED)
                .extracting(ReconcileView.Merged::piece)
                .containsExactly(withOldKey);
        assertThat(cluster.says(0, "reconcile")).contains("holdfast reconcile keys");
        cluster.says(1, "reconcile", "keys", "--passphrase-file", current, "--returned-passphrase-file", first);
        cluster.says(0, "reconcile", "keys", "--passphrase-file", current, "--returned-passphrase-file", lost);
        awaitDone();
        assertDrStoreOpens(ofShop, current);
        cluster.holdfast.applyReconcileItem("client/shop");
        assertDrStoreOpens(backUp("shop"), current);
    }

    private void awaitDone() throws Exception {
        cluster.await(
                cluster.holdfast::reconcileReport, report -> report.state().equals("DONE"));
    }

    /** Returns the file of the new passphrase. */
    private String rotate(String next) throws IOException {
        String file =
                Files.writeString(cluster.folder.resolve(next), next + "\n").toString();
        cluster.says(
                6,
                "key",
                "rotate",
                "--keep-ca",
                "--accept-unprotected-key",
                "--yes",
                "--passphrase-file",
                first,
                "--new-passphrase-file",
                file);
        return file;
    }

    private void add(String client, int host, String passphrase, String... more) throws Exception {
        List<String> options = new ArrayList<>(List.of(more));
        options.addAll(List.of("--address", cluster.local(host) + ":3456", "--passphrase-file", passphrase));
        cluster.holdfast.addClient(client, cluster.source, options.toArray(String[]::new));
        cluster.launch.startAgent(client + "-local");
    }

    private void wipe(String client) throws Exception {
        cluster.processes.kill(List.of("agent-" + client + "-local"));
        cluster.sh("rm -r cluster/agents/" + client + "-local");
    }

    private void reinstall(String client, String passphrase) throws Exception {
        wipe(client);
        cluster.says(0, "client", "enrol", client, "--folder", "--passphrase-file", passphrase);
        cluster.launch.startAgent(client + "-local");
    }

    /** Repeats the command until DR has found the client's agent. */
    private UUID backUp(String client) throws Exception {
        return cluster.await(
                        () -> cluster.holdfast.backup(client, false),
                        job -> job.state().succeeded())
                .piece();
    }

    private void assertRestores(UUID piece, String client, String... options) throws Exception {
        Path target = cluster.folder.resolve("restored-" + piece);
        JobView job = cluster.ended(
                cluster.holdfast.startRestore(piece, client, target, options).id());
        assertThat(job.state()).as(job.message()).isEqualTo(JobView.State.COMPLETE);
        cluster.sh("diff -r source " + target);
    }

    private void assertDrStoreOpens(UUID piece, String passphrase) {
        assertThat(cluster.says(
                        0,
                        "ls",
                        piece.toString(),
                        "--store",
                        cluster.launch.storeFolder("d1").toString(),
                        "--passphrase-file",
                        passphrase))
                .contains("d6");
    }
}
