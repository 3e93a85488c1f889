package io.holdfast.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.harness.bug.PlantedBug;
import io.holdfast.harness.cluster.ClusterSpec.Backend;
import io.holdfast.harness.cluster.Layout;
import io.holdfast.harness.fault.FaultChoice;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
@Tag("gate")
class ChaosCommandTest {
    private static final List<FaultChoice> CLOCK_AND_KILL =
            List.of(FaultChoice.parse("clock"), FaultChoice.parse("kill:leader"));

    private final StringWriter errors = new StringWriter();

    private int checkUsage(String words) {
        return ChaosCommand.commandLine()
                .setErr(new PrintWriter(errors, true))
                .execute((words + " --check-usage").split(" "));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--fault kil | choose from kill, pause",
                "--fault kill:sites | choose from leader, other",
                "--workload register, | choose from register",
                "--fault task-kill:mark | need --layout pool",
                "--minutes 0 | above 0",
                "--soak 8 | 90m or 8h",
                "--suite matrix --fault none | at least one fault",
                "--suite ci --fault kill | cannot be combined with --fault"
            })
    void badInputIsRefusedWithTheChoices(String words, String message) {
        assertThat(checkUsage(words)).isEqualTo(2);
        assertThat(errors.toString()).contains(message);
    }

    @Test
    void theCommandThatRepeatsARunIsAccepted() {
        for (Suite suite : Suite.values()) {
            for (RunSpec run : suite.runs(Layout.TWO_NODES, Backend.NAMESPACES, CLOCK_AND_KILL, 1)) {
                assertThat(checkUsage(run.command().replace("ops/chaos ", "")))
                        .as("%s", errors)
                        .isZero();
            }
        }
    }

    @Test
    void theManualNamesEverythingThatIsListed() throws Exception {
        String manual = Files.readString(Path.of(System.getProperty("holdfast.sources"), "docs/dev/chaos.md"));
        OptionListing.json()
                .values()
                .forEach(values ->
                        values.keySet().forEach(name -> assertThat(manual).containsPattern("[` ]" + name + "`")));
    }

    @Test
    void everyPlantedBugStillFitsTheSources(@TempDir Path folder) throws Exception {
        for (PlantedBug bug : PlantedBug.values()) {
            assertThat(bug.compile(folder.resolve(bug.name()))).isNotEmptyFile();
        }
    }

    @Test
    void theMatrixHasARunForEachChosenFaultWithTheClockLast() {
        assertThat(Suite.MATRIX.runs(Layout.TWO_NODES, Backend.NAMESPACES, CLOCK_AND_KILL, 1))
                .extracting(RunSpec::faults)
                .isEqualTo(CLOCK_AND_KILL.reversed().stream().map(List::of).toList());
    }
}
