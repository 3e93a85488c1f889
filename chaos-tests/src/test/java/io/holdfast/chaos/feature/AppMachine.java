package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.drill.process.CliDriver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A Debian machine without systemd for an application and its agent. It has its own processes, its own address on a bridge, and its
 * own folders for databases and applications.
 */
final class AppMachine {
    private static final String BRIDGE = "hf-apps";

    /** The bridge's own address. */
    private static final String ROUTER = "10.97.0.1";

    private static final String FOLDERS =
            "/etc/postgresql /var/lib/postgresql /var/log/postgresql /var/lib/mysql /srv /opt /var/tmp";

    private final SmallCluster cluster;
    private final String agent;
    private final List<String> enter;

    /**
     * Starts a machine, with the disk that it had before, if any.
     *
     * @param agent as {@code db1-dr}
     */
    AppMachine(SmallCluster cluster, String agent, String address) throws Exception {
        this.cluster = cluster;
        this.agent = agent;
        Path disk = Files.createDirectories(cluster.folder.resolve("disks/" + agent));
        String boot =
                "exec unshare --mount --net --pid --mount-proc --kill-child bash -c 'while sleep 1000; do :; done'";
        Process process = cluster.processes
                .start("machine-" + agent, List.of("sh", "-c", boot), disk)
                .process();
        long init = cluster.await(() -> process.children().toList(), children -> !children.isEmpty())
                .getFirst()
                .pid();
        this.enter = List.of("nsenter", "--target=" + init, "--mount", "--net", "--pid");
        cluster.await(() -> Files.readString(Path.of("/proc/" + init + "/comm")), "bash\n"::equals);
        cluster.sh("ip link add hf%1$d master %2$s up type veth peer eth0 netns %1$d; ip neighbour flush to %3$s"
                .formatted(init, BRIDGE, address));
        sh("""
                cd %s; ip link set lo up; ip link set eth0 up; ip address add %s/24 dev eth0; ip route add default via %s
                for folder in %s; do
                    mkdir -p .$folder; chown --reference=$folder .$folder; chmod --reference=$folder .$folder; mount --bind .$folder $folder
                done
                cp /etc/hosts .; mount --bind hosts /etc/hosts
                mount -t tmpfs -o mode=755 run /run; mount -t tmpfs shm /dev/shm
                install -d -o postgres /run/postgresql; install -d -o mysql /run/mysqld
                """.formatted(disk, address, ROUTER, FOLDERS));
    }

    /** Makes the bridge, which also has the addresses of {@link SmallCluster#atExampleAddresses}. */
    static AutoCloseable startNetwork() throws Exception {
        // Without a hardware address of its own, it takes that of a machine, and loses it with that machine.
        ip("link add %s address 02:00:00:00:00:01 up type bridge".formatted(BRIDGE));
        for (String own :
                List.of(ROUTER + "/24", "10.10.11.22", "10.10.11.44", "10.10.11.45", "10.50.4.4", "10.50.4.22")) {
            ip("address add %s dev %s".formatted(own, BRIDGE));
        }
        return () -> ip("link delete " + BRIDGE);
    }

    private static void ip(String arguments) throws Exception {
        assertThat(new ProcessBuilder(("ip " + arguments).split(" ", 0)).start().waitFor())
                .as(arguments)
                .isZero();
    }

    String sh(String script) throws IOException {
        return cluster.sh(String.join(" ", enter) + " bash -ec " + CliDriver.shellQuote(script));
    }

    Path data() {
        return cluster.folder.resolve("cluster/agents/" + agent + "/data");
    }

    void startAgent() throws Exception {
        List<String> command = new ArrayList<>(enter);
        command.addAll(cluster.launch.programs().agent(agent));
        cluster.processes.start("agent-" + agent, command, cluster.folder);
        cluster.launch.awaitListening("agent-" + agent);
    }

    /** Kills the agent's own process, and none that it has started. */
    void killAgent() {
        Process process = cluster.processes.get("agent-" + agent).process();
        process.children().forEach(ProcessHandle::destroyForcibly);
        process.onExit().join();
    }

    /** As a power failure. */
    void kill() throws Exception {
        cluster.processes.kill(List.of("machine-" + agent, "agent-" + agent));
    }
}
