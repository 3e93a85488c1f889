package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.standard.Identifier;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** What a backup lacks is said again by each restore that it affects. */
class RestoreOmissionsIT {
    private static ClientMachine machine;
    private static ClientMachine.Backup mixed;

    /** {@code gaps://N} leaves out N files. */
    private static final class Gaps implements StreamMethod {
        @Override
        public String name() {
            return "gaps";
        }

        @Override
        public String version() {
            return "1.0";
        }

        @Override
        public Parameters sourceParameters() {
            return new Parameters(List.of(), List.of());
        }

        @Override
        public Parameters targetParameters() {
            return StreamMethod.restoreParameters(List.of(), List.of());
        }

        @Override
        public Dumper dump(Identifier input) {
            return dump -> {
                dump.add("stream", new byte[] {1});
                dump.monitor().warn("no omission");
                for (int i = 0; i < Integer.parseInt(input.location()); i++) {
                    dump.monitor().leaveOut(("Büro/" + i).getBytes(UTF_8), "refused");
                }
            };
        }

        @Override
        public Loader load(Identifier output) {
            return _ -> "Loaded";
        }
    }

    @BeforeAll
    static void start() throws Exception {
        machine = new ClientMachine(new Gaps());
        machine.sh("mkdir files; echo a >files/a");
        mixed = machine.backup(
                machine.dir + "/files", machine.dir + "/gone", "gaps://0", "gaps://1", "gaps://10", "exec://none");
    }

    @AfterAll
    static void stop() throws IOException {
        machine.close();
    }

    private static String newFolder() {
        return machine.dir + "/" + UUID.randomUUID();
    }

    private static List<String> warnings(AgentFixture.Run run) {
        assertThat(run.outcome.getState())
                .as(run.outcome.getMessage())
                .isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
        assertThat(run.outcome.getMessage()).contains("The backup is incomplete at");
        return run.log.stream()
                .filter(line -> line.getLevel() == LogLine.Level.WARNING)
                .map(LogLine::getMessage)
                .toList();
    }

    @Test
    void omissionsOfDumpsCountBesideFiles() {
        assertThat(mixed.outcome().getLeftOut()).isEqualTo(11);
    }

    @Test
    void aRestoreItsDryRunAndAnotherClientsRestoreNameThemAll() {
        for (Consumer<RestoreOrder.Builder> how :
                List.<Consumer<RestoreOrder.Builder>>of(_ -> {}, order -> order.setDryRun(true), machine::foreign)) {
            AgentFixture.Run run = machine.restore(mixed, newFolder(), how);
            assertThat(warnings(run))
                    .hasSize(13)
                    .anyMatch(line -> line.contains("/gone: "))
                    .anyMatch(line -> line.contains("/exec:/none: "));
            assertThat(run.outcome.getLeftOut()).isEqualTo(13);
        }
    }

    @Test
    void onlyThoseOfTheRestoredPathsAreNamed() {
        ClientMachine.complete(machine.restore(mixed, newFolder(), order -> order.addInclude(machine.dir + "/files")));
        ClientMachine.complete(machine.restore(mixed, "gaps://copy", order -> order.setFrom("gaps:/0")));
        assertThat(warnings(machine.restore(mixed, "gaps://copy", order -> order.setFrom("gaps:/1"))))
                .containsExactly("The backup is incomplete at /gaps:/1/Büro/0: refused");
    }

    @Test
    void beyondAThousandTheyAreCountedAtTheirFolder() {
        ClientMachine.Backup many = machine.backup("gaps://1200");
        assertThat(machine.restore(many, "gaps://copy").outcome.getMessage())
                .contains("/gaps:/1200/Büro: has omissions", "names: 200", "1000 more");
        ClientMachine.complete(machine.restore(many, newFolder(), order -> order.addInclude("stream")));
    }
}
