package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.drill.process.CliDriver;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A stand-in that boots systemd, with the agent in the packaged unit and the application in a unit of its own. Needs root. */
class PlanOnSystemdIT {
    private static final Path UNIT =
            Path.of(System.getProperty("holdfast.home", ".."), "ops/systemd/holdfast-agent@.service");

    /** The machine is an overlay of this one, so it has the same programs. */
    private static final String BOOT = """
            mount -t overlay -o lowerdir=/,upperdir=machine/upper,workdir=machine/work overlay machine/root
            cp machine/*.service machine/root/etc/systemd/system
            mkdir -p /run/systemd/nspawn; mount -t tmpfs tmpfs /run/systemd/nspawn
            SYSTEMD_NSPAWN_TMPFS_TMP=0 SYSTEMD_NSPAWN_LOCK=0 SYSTEMD_SECCOMP=0 exec systemd-nspawn --directory=machine/root \\
                --machine=stand-in --register=no --keep-unit --capability=all --console=pipe --link-journal=no \\
                --bind="$PWD/cluster" --bind="$PWD/dr:$PWD/source" \\
                --boot systemd.unit=basic.target systemd.wants=agent.service systemd.mask=timers.target \\
                systemd.mask=systemd-tmpfiles-setup.service </dev/null
            """;

    private SmallCluster cluster;
    private long init;

    @BeforeEach
    void start() throws Exception {
        cluster = new SmallCluster();
        cluster.processes.kill(List.of("agent-crit-dr"));
        cluster.sh("""
                mkdir -p dr machine/{upper,work,root}; echo open >source/health
                printf '[Service]\\nExecStart=/usr/bin/python3 -m http.server 8080 -d %s\\n' "$PWD/source" >machine/shop.service
                printf '#!/bin/sh\\nexec systemctl "$HOLDFAST_ACTION" shop\\n' >shop; chmod 755 shop
                echo 'plans: {shop: {noAutoTest: true, steps: [{name: web, restore: crit, start: shop, check: "http://localhost:8080/health"}]}}' >shop.yaml
                """);
        String agent = cluster.launch.programs().agent("crit-dr").stream()
                .map(CliDriver::shellQuote)
                .collect(Collectors.joining(" "));
        Files.writeString(cluster.folder.resolve("cluster/agent.sh"), "exec " + agent + " >cluster/agent.log 2>&1");
        Files.writeString(
                cluster.folder.resolve("machine/agent.service"),
                Files.readString(UNIT)
                        .replaceAll("(?m)^(AssertPathExists|Wants|After|EnvironmentFile)=.*", "")
                        .replaceAll(
                                "(?m)^ExecStart=.*",
                                "ExecStart=/bin/sh cluster/agent.sh\nWorkingDirectory=" + cluster.folder));
        Process machine = cluster.processes
                .start("machine", List.of("unshare", "--mount", "bash", "-ec", BOOT), cluster.folder)
                .process();
        cluster.await(
                () -> cluster.sh("cat cluster/agent.log || true") + cluster.processes.logTail("machine", 20),
                log -> log.contains("listens on"));
        init = machine.children().findFirst().orElseThrow().pid();
    }

    @AfterEach
    void stop() throws Exception {
        ProcessHandle.of(init).filter(_ -> init > 0).ifPresent(ProcessHandle::destroyForcibly);
        cluster.close();
    }

    private String onStandIn(String script) throws Exception {
        return cluster.sh(
                "nsenter --target=%d --all --root --wd sh -c %s".formatted(init, CliDriver.shellQuote(script)));
    }

    @Test
    void theTestStartsAUnitInItsCopyAndTheRunOnTheMachine() throws Exception {
        cluster.says(0, "apply", "-f", cluster.folder.resolve("shop.yaml").toString(), "--yes");
        cluster.says(0, "hook", "add", "shop", cluster.folder.resolve("shop").toString(), "--plan", "shop");
        cluster.backup();
        cluster.awaitAllProtected();

        onStandIn("mv /etc/systemd/system/shop.service /root");
        assertThat(cluster.says(1, "plan", "test", "shop")).contains("shop.service not found");
        onStandIn("mv /root/shop.service /etc/systemd/system");

        assertThat(cluster.says(0, "plan", "test", "shop")).contains("Passed in isolation", "Ready: about");
        assertThat(cluster.folder.resolve("dr")).isEmptyDirectory();
        cluster.await(
                () -> onStandIn("systemctl list-units --plain --no-legend 'holdfast-test-*' 'shop*'"), String::isEmpty);
        cluster.await(() -> cluster.sh("ls cluster/agents/crit-dr/data/isolation"), String::isEmpty);

        cluster.loseLocalSiteAndFailOver();
        cluster.says(0, "plan", "run", "shop", "--yes");
        assertThat(onStandIn("systemctl is-active shop")).isEqualTo("active");
        cluster.sh("diff -r source dr");
    }
}
