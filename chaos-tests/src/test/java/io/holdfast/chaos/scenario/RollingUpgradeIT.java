package io.holdfast.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.chaos.cluster.Commands.Said;
import io.holdfast.node.cli.ExitCode;
import io.holdfast.standard.Release;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A cluster that the oldest release has made and filled comes to this one, a machine at a time. Each
 * version leads the other, and every backup is restored at every stage. Run it by {@code
 * ops/packaging/with-old-release}.
 */
@Tag("packaged")
class RollingUpgradeIT {
    private static final String OLD = Release.OLDEST_PEER.toString();
    private static final String NEW = Release.CURRENT.toString();

    @Test
    void twoVersionsShareAClusterAndLoseNothing() throws Exception {
        String old = System.getenv("HOLDFAST_OLD");
        assertThat(old).as("HOLDFAST_OLD, as ops/packaging/with-old-release sets it").isNotNull();
        try (Scene scene = Scene.startWith(Path.of(old), "p2-small")) {
            assertCheck(scene, "d1", OLD, OLD);

            scene.backend.kill(List.of("d1"));
            Said refused =
                    scene.await("a refusal", () -> check(scene), s -> s.exit() == ExitCode.REFUSED);
            assertThat(refused.out()).contains("Node d1 does not answer");
            scene.backend.start(List.of("d1"));
            scene.allIsWell("local");
            assertCheck(scene, "l1", NEW, OLD);

            // Local is lost half way, and returns as old as it was.
            scene.backend.kill(List.of("l1"));
            scene.holdfast.failover();
            scene.backend.startInstead(
                    "l1",
                    Scene.ofRelease(Path.of(old), "server", scene.programs.serverConfig("l1")));
            scene.allIsWell("dr");
            scene.goHome();
            assertCheck(scene, "l1", NEW, OLD);

            for (String machine : List.of("l1", Scene.LOCAL_AGENT)) {
                scene.backend.kill(List.of(machine));
                scene.backend.start(List.of(machine));
                scene.awaitListening(Scene.LOCAL_AGENT);
                scene.allIsWell("local");
            }
            assertCheck(scene, "", NEW, NEW);
            for (String node : scene.profile.servers()) {
                assertThat(scene.backend.endings(node)).as("crashes of %s", node).isEmpty();
            }
        }
    }

    private static Said check(Scene scene) {
        return scene.holdfast.say("upgrade", "--check", "--json");
    }

    private static void assertCheck(Scene scene, String next, String atDr, String atLocal)
            throws Exception {
        Said said =
                scene.await("leave to go on", () -> check(scene), s -> s.exit() == ExitCode.DONE);
        JsonNode plan = new ObjectMapper().readTree(said.out());
        assertThat(plan.findValuesAsText("version")).containsExactly(atDr, atLocal);
        assertThat(plan.path("next").asText()).isEqualTo(next);
    }
}
