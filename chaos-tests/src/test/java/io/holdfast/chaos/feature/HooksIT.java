package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.packages.HookStatement;
import io.holdfast.agent.packages.SignedAdminStatement;
import io.holdfast.chaos.kit.ClusterWaits;
import io.holdfast.drill.process.InProcessCli;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An administrator gives hooks to clients. {@link PushIT} has a stand-in that joins later, and DR's turn. */
class HooksIT {
    private SmallCluster cluster;
    private Path first;
    private Path second;

    @BeforeEach
    void start() throws Exception {
        cluster = new SmallCluster();
        first = Files.writeString(cluster.folder.resolve("first"), "#!/bin/sh\n: first\n");
        // It takes several parts.
        second = Files.writeString(cluster.folder.resolve("second"), "#!/bin/sh\n" + "# second\n".repeat(200_000));
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    void eachClientGetsItsOwnFileAndAHandPlacedOneIsNamed() throws Exception {
        cluster.holdfast.addClient("web", cluster.source, "--address", cluster.local(23) + ":3456");
        cluster.launch.startAgent("web-local");
        assertThat(run(2, "hook add app " + first)).contains("No client has hook app yet");
        assertThat(run(2, "hook add ../app " + first + " --client web")).contains("hook name");
        assertThat(run(1, "hook add app " + first + " --client web --client wbe"))
                .contains("no client wbe");
        assertThat(run(1, "hook add app " + first + " --plan shop")).contains("no plan shop");

        run(0, "hook add app " + first + " --group standard");
        run(0, "hook add app " + second + " --plan critical");
        assertThat(hookOf("web-local")).hasSameBinaryContentAs(first);
        assertThat(hookOf("crit-local")).hasSameBinaryContentAs(second);
        assertThat(hookOf("crit-dr")).hasSameBinaryContentAs(second);
        assertThat(run(2, "hook add app " + first)).contains("different files");
        assertThat(run(0, "hook list --json")).contains("INSTALLED").doesNotContain("WAITING", "newsDue");

        Files.writeString(hookOf("crit-local"), "#!/bin/sh\n: by hand\n");
        assertThat(run(1, "hook add app " + first + " --client crit"))
                .containsPattern("own .* FAILED .*by hand")
                .containsPattern("stand-in .* INSTALLED");
        assertThat(hookOf("crit-local")).content().contains("by hand");
        await("status", "Hook app cannot be delivered to client crit at site local");
        Files.delete(hookOf("crit-local"));
        await("hook list app", "crit +own .* INSTALLED");

        cluster.processes.kill(List.of("agent-crit-dr"));
        assertThat(run(6, "hook remove app --plan critical --yes")).containsPattern("own .* REMOVED");
        assertThat(run(0, "hook list")).containsPattern("crit +stand-in .* WAITING");
        cluster.launch.startAgent("crit-dr");
        ClusterWaits.atMost(Duration.ofMinutes(2)).until(() -> Files.notExists(hookOf("crit-dr")));
        assertThat(hookOf("web-local")).hasSameBinaryContentAs(first);
    }

    @Test
    void itTakesAnAdministratorAndASecondPersonIfApprovalIsOn() {
        String bob = addOperator("bob", "administrator");
        runAs(addOperator("vera", "backup-operator"), 3, "hook add app " + first + " --client crit");

        runAs(bob, 0, "approval approve " + requestIn(run(0, "approval on")) + " --yes");
        String asked = run(3, "hook add app " + first + " --client crit");
        assertThat(runAs(bob, 2, "approval approve " + requestIn(asked))).contains("hook app with SHA-256");
        assertThat(hookOf("crit-local")).doesNotExist();
        runAs(bob, 0, "approval approve " + requestIn(asked) + " --yes");
        await("hook list", "own .* INSTALLED.*\n.*stand-in .* INSTALLED");
        assertThat(run(0, "audit list")).contains("hook app");
    }

    @Test
    void theLargestStatementIsStoredAndDelivered() throws Exception {
        run(0, "hook add app " + first + " --client crit");
        try (ClusterClient api = ClusterClient.open(OperatorContext.read(cluster.holdfast.contextFile()), _ -> {})) {
            ResourceView stored = api.findResource(Resource.Type.HOOK, "app").orElseThrow();
            HookStatement hook =
                    (HookStatement) SignedAdminStatement.of(stored.toResource()).statement();
            List<String> fleet = Stream.generate(() -> UUID.randomUUID().toString())
                    .limit(HookStatement.MAX_CLIENTS - 1)
                    .toList();
            HookStatement large = hook.with(hook.files().getFirst(), fleet, hook.millis() + 1);
            Files.delete(hookOf("crit-local"));
            var _ = api.put(ResourceView.of(
                    SignedAdminStatement.sign(large, api.identity()).toResource(), stored.version()));
        }
        run(0, "client set crit --run-before app --yes");
        assertThat(run(0, "backup crit")).doesNotContain("Hook app");
        assertThat(hookOf("crit-local")).hasSameBinaryContentAs(first);
    }

    private static String requestIn(String answer) {
        Matcher id = Pattern.compile("approval approve ([\\w-]+)").matcher(answer);
        assertThat(id.find()).as(answer).isTrue();
        return id.group(1);
    }

    /** Returns the operator's context file. */
    private String addOperator(String name, String role) {
        Path folder = cluster.folder.resolve(name);
        run(
                0,
                "operator add %s --role %s --folder %s --passphrase-file %s"
                        .formatted(name, role, folder, cluster.passphrase));
        return folder.resolve("context.json").toString();
    }

    private Path hookOf(String agent) {
        return cluster.launch.programs().agentConfig(agent).resolveSibling("data/hooks/app");
    }

    private String run(int exit, String command) {
        return runAs(cluster.holdfast.contextFile().toString(), exit, command);
    }

    private static String runAs(String context, int exit, String command) {
        StringWriter said = new StringWriter();
        PrintWriter to = new PrintWriter(said, true);
        int got = new InProcessCli().run(to, to, (command + " --context " + context).split(" "));
        System.out.println("$ holdfast " + command + "\n" + said);
        assertThat(got).as("%s: %s", command, said).isEqualTo(exit);
        return said.toString();
    }

    private void await(String command, String pattern) {
        ClusterWaits.atMost(Duration.ofMinutes(2))
                .until(
                        () -> cluster.holdfast.execute(command.split(" ")),
                        said -> Pattern.compile(pattern).matcher(said.out()).find());
    }
}
