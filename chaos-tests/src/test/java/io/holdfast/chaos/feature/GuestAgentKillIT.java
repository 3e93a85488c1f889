package io.holdfast.chaos.feature;

import static io.holdfast.chaos.vm.PrivateLibvirt.io;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.vm.PrivateLibvirt;
import io.holdfast.drill.process.CliDriver;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The agent is killed while a guest reads its disk from it. Needs root. */
class GuestAgentKillIT {
    private static final String AGENT = "agent-crit-local";

    private static void await(PrivateLibvirt host, String condition) throws Exception {
        host.sh("until %s; do [ $SECONDS -lt 120 ]; sleep 0.05; done".formatted(condition));
    }

    private static CliDriver.Result restore(SmallCluster cluster, String... options) {
        return cluster.holdfast.execute(("restore crit:libvirt://bare " + String.join(" ", options)).split(" ", -1));
    }

    @Test
    void aStartedGuestKeepsItsWritesAndATestLeavesNothing() throws Exception {
        try (SmallCluster cluster = SmallCluster.oneSite(AGENT);
                PrivateLibvirt host = new PrivateLibvirt(cluster.folder.resolve("host"))) {
            Path agentConfig = cluster.launch.programs().agentConfig("crit-local");
            host.serve(agentConfig);
            host.sh("head -c 512M /dev/urandom >bare.raw");
            host.define("bare", "", "bare.raw");
            cluster.says(0, "client", "set", "crit", "--yes", "--source", "libvirt://bare");
            cluster.backup();
            host.sh("virsh undefine bare");

            CompletableFuture<CliDriver.Result> first =
                    CompletableFuture.supplyAsync(() -> restore(cluster, "--start"));
            await(host, "virsh blockjob bare vda --bandwidth 1");
            host.sh(io("bare", 0, "write -P 7 500M 4k") + "qemu-io -f raw -c 'write -P 7 500M 4k' bare.raw");
            cluster.processes.kill(List.of(AGENT));
            cluster.launch.startAgent("crit-local");
            assertThat(first.join().exit()).isNotZero();
            assertThat(host.sh("virsh domstate bare; qemu-img info -U bare-vda.qcow2"))
                    .contains("running", "nbd");

            CliDriver.Result second = restore(cluster, "--start");

            assertThat(second.exit()).as(second.toString()).isZero();
            host.sh("qemu-img compare -U -f raw bare.raw bare-vda.qcow2");

            CompletableFuture<CliDriver.Result> test =
                    CompletableFuture.supplyAsync(() -> restore(cluster, "--target libvirt://bare?test"));
            await(host, "virsh list --state-running | grep holdfast-test");
            cluster.processes.kill(List.of(AGENT));
            await(host, "! virsh list --all | grep holdfast-test");
            cluster.launch.startAgent("crit-local");
            assertThat(test.join().exit()).isNotZero();

            Files.writeString(
                    agentConfig.resolveSibling("data/libvirt.conf"), "boot-seconds = 1\n", StandardOpenOption.APPEND);
            assertThat(restore(cluster, "--target libvirt://bare?test").toString())
                    .contains("has not booted");
            assertThat(host.sh("ls -A; virsh domstate bare"))
                    .contains("running")
                    .doesNotContain("holdfast");
        }
    }
}
