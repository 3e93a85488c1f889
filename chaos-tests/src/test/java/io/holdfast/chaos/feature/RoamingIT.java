package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.StatusView;
import io.holdfast.standard.Json;
import java.io.IOException;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** A laptop behind a masquerading router, each in a network namespace; the site is lost at the end. Needs root, and a namespace of its own. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RoamingIT {
    private static final String AGENT = "agent-ada";

    private static SmallCluster cluster;
    private static long router;
    private static long laptop;

    @BeforeAll
    static void start() throws Exception {
        assertThat(NetworkInterface.networkInterfaces())
                .as("run it with unshare --net")
                .allMatch(one -> one.getName().equals("lo"));
        String addresses = "for net in 10.10.11.1 10.50.4.1; do ip address replace $net/24 dev lo; done";
        assertThat(new ProcessBuilder("sh", "-ec", addresses)
                        .inheritIO()
                        .start()
                        .waitFor())
                .isZero();
        cluster = SmallCluster.atExampleAddresses();
        router = namespace("router");
        laptop = namespace("laptop");
        cluster.sh("""
                ip link add wan type veth peer name wan netns ROUTER; ip address add 192.0.2.1/24 dev wan; ip link set wan up
                nsenter -t ROUTER -n sh -ec '
                  ip address add 192.0.2.2/24 dev wan; ip link set wan up; ip route add default via 192.0.2.1
                  ip link add lan type veth peer name wifi netns LAPTOP; ip address add 192.168.1.1/24 dev lan; ip link set lan up
                  echo 1 >/proc/sys/net/ipv4/ip_forward
                  nft "table ip home {
                    chain out { type nat hook postrouting priority 100; oifname wan masquerade; }
                    chain through { type filter hook forward priority 0; iifname wan ct state new drop; }
                  }"'
                nsenter -t LAPTOP -n sh -ec 'ip link set lo up; ip link set wifi up'
                mkdir home; cp -a source/d1 home
                """.replace("ROUTER", "" + router).replace("LAPTOP", "" + laptop));
        takeAddress("192.168.1.10");
        join();
        startAgent();
    }

    private static long namespace(String name) throws Exception {
        long pid = cluster.processes
                .start(name, List.of("unshare", "--net", "sleep", "infinity"), cluster.folder)
                .process()
                .pid();
        cluster.await(() -> cluster.sh("cat /proc/" + pid + "/comm"), "sleep"::equals);
        return pid;
    }

    private static void takeAddress(String address) throws IOException {
        cluster.sh(
                "nsenter -t %d -n sh -ec 'ip address flush dev wifi; ip address add %s/24 dev wifi; ip route replace default via 192.168.1.1'"
                        .formatted(laptop, address));
    }

    private static List<String> agentWith(String... words) {
        List<String> usual = cluster.launch.programs().agent("crit-local");
        List<String> command = new ArrayList<>(List.of("nsenter", "-t", "" + laptop, "-n"));
        command.addAll(usual.subList(0, usual.size() - 2));
        command.addAll(List.of(words));
        return command;
    }

    private static void join() throws Exception {
        String added =
                cluster.says(0, "client", "add", "ada", "--roaming", "--source", cluster.folder + "/home", "--json");
        Files.writeString(
                cluster.folder.resolve("token"),
                Json.parse(added).view().get("result").list("join").getFirst().string("token"));
        Process joining = new ProcessBuilder(agentWith("join", "--no-start", "--dir", cluster.folder + "/laptop"))
                .inheritIO()
                .redirectInput(cluster.folder.resolve("token").toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        assertThat(joining.waitFor()).isZero();
    }

    private static void startAgent() throws Exception {
        cluster.processes.start(
                AGENT, agentWith("--config", cluster.folder + "/laptop/ada/agent.json"), cluster.folder);
        awaitListed("roaming, connected");
    }

    private static void awaitListed(String words) throws Exception {
        cluster.await(() -> cluster.holdfast.execute("client", "list").out(), list -> list.contains(words));
    }

    @AfterAll
    static void stop() throws IOException {
        cluster.close();
    }

    private static JobView awaitNewestJob(Predicate<JobView> wish) throws Exception {
        return cluster.await(
                () -> cluster.holdfast.jobs().stream()
                        .filter(job -> job.clientName().equals("ada"))
                        .findFirst()
                        .orElseThrow(),
                wish);
    }

    private static boolean isGoodBackup(JobView job) {
        return job.kind().equals("backup") && job.state() == JobView.State.COMPLETE;
    }

    private static void restoresAsItIs() throws IOException {
        cluster.sh("rm -rf got");
        cluster.says(0, "restore", "ada", "--target", cluster.folder + "/got");
        cluster.sh("diff -r got home");
    }

    private static List<StatusView.Need> needs() throws Exception {
        return cluster.holdfast.status().needs().stream()
                .filter(need -> need.subject().equals("client ada"))
                .toList();
    }

    @Test
    @Order(1)
    @Tag("gate")
    void ordersAndRestoresNeedNoOpenPort() throws Exception {
        cluster.says(0, "backup", "ada");

        restoresAsItIs();
        assertThat(cluster.says(0, "ls", "ada:" + cluster.folder + "/home")).contains("d1");
        assertThat(cluster.sh("nsenter -t " + laptop + " -n ss -Htln").lines())
                .singleElement()
                .asString()
                .contains("127.0.0.1");
    }

    @Test
    @Order(2)
    void whoWasAwayIsBackedUpOnReturnAndAlarmsOnlyAfterItsLimit() throws Exception {
        cluster.processes.discard(List.of(AGENT));
        awaitListed("roaming, away");
        cluster.sh("echo new >home/written-offline");

        assertThat(cluster.holdfast.execute("backup", "ada").exit()).isNotZero();
        assertThat(awaitNewestJob(job -> job.state() == JobView.State.CANCELLED).message())
                .contains("the client is away", "it roams, and is not connected");
        assertThat(needs()).isEmpty();
        cluster.says(0, "client", "set", "ada", "--away-limit", "1s", "--yes");
        cluster.await(RoamingIT::needs, all -> all.toString().contains("its limit of 1s has passed"));
        cluster.says(0, "client", "set", "ada", "--away-limit", "7d", "--yes");

        startAgent();
        awaitNewestJob(RoamingIT::isGoodBackup);
        restoresAsItIs();
    }

    @Test
    @Order(3)
    void aBackupGoesOnAfterASleepAndAtANewAddress() throws Exception {
        cluster.sh("head -c 30M /dev/urandom >home/film");
        cluster.says(0, "client", "set", "ada", "--bandwidth", "200kB", "--yes");
        JobView slow = cluster.holdfast.startBackup("ada");
        awaitNewestJob(job -> job.id().equals(slow.id()) && job.progress().bytesRead() > 0);
        cluster.says(0, "client", "set", "ada", "--bandwidth", "", "--yes");

        cluster.processes.pause(List.of(AGENT));
        takeAddress("192.168.1.77");
        cluster.processes.resume(List.of(AGENT));

        assertThat(awaitNewestJob(RoamingIT::isGoodBackup).id()).isNotEqualTo(slow.id());
        assertThat(cluster.holdfast.job(slow.id()).state()).isEqualTo(JobView.State.CANCELLED);
        restoresAsItIs();
        assertThat(needs()).isEmpty();
    }

    @Test
    @Order(4)
    void drTakesOverTheLaptop() throws Exception {
        cluster.awaitAllProtected();
        assertThat(cluster.holdfast.execute("rehearse").out()).contains("roams, and is connected to DR");

        cluster.loseLocalSiteAndFailOver();

        restoresAsItIs();
        cluster.sh("echo later >home/written-at-dr");
        cluster.says(0, "backup", "ada", "--wait-for", "local");
        assertThat(awaitNewestJob(RoamingIT::isGoodBackup).epoch()).isEqualTo("2.dr");
        restoresAsItIs();
    }
}
