package io.holdfast.node.console.dr;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.PlanPlace;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.console.AnswerOrError;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A plan is written as {@code NAME:CLIENT:PLACE[:STATE OF ITS RUN]}; a site as in {@link DisasterPagesTest}. */
class WayHomeTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    dr    | -       |                                     |   |     | Start the nodes of local
                    dr    | -       | a:x:LOCAL b:y:LOCAL                 |   | a b | Recover plan a
                    dr    | -       | a:x:LOCAL critical:x:LOCAL          |   | a   | Recover plan a
                    dr    | -       | a:x:LOCAL:RUNNING b:y:BETWEEN       |   | b   | Recover plan b
                    dr    | -       | a:x:DR:STOPPED critical:x:LOCAL     |   |     | Follow the run of plan a
                    dr    | -       | a:x:DR:COMPLETE                     |   |     | Start the nodes of local
                    dr    | FENCED  | a:x:DR                              |   |     | Merge and catch up
                    dr    | STANDBY |                                     |   |     | Switch over to local
                    dr    | STANDBY | a:x:LOCAL                           |   |     | Switch over to local
                    dr    | STANDBY | a:x:DR b:y:DR                       | x | b   | Move plan b home
                    dr    | STANDBY | a:x:DR                              | x |     | Merge and release the late backups
                    dr    | STANDBY | a:x:DR:RUNNING b:y:DR               |   |     | Follow the run of plan a
                    dr    | STANDBY | a:x:DR:FAILED                       |   | a   | Move plan a home
                    local | STANDBY | a:x:LOCAL:COMPLETE b:y:DR           |   | b   | Move plan b home
                    local | -       | a:x:LOCAL b:y:DR                    |   | b   | Recover plan b
                    local | STANDBY | a:x:LOCAL:COMPLETE                  |   |     |
                    local | -       | a:x:LOCAL                           |   |     |
                    """)
    void theNextStepFollowsTheSitesAndThePlans(
            String active, String passive, String plans, String late, String next, String step) {
        WayHome way = new WayHome(
                DisasterPagesTest.sites(active, active, "ACTIVE*", passive, 60),
                new AnswerOrError<>(words(plans).map(WayHomeTest::plan).toList(), null),
                words(late)
                        .map(client -> new Need("late-backup", "client " + client, "", ""))
                        .toList());
        assertThat(way.next()).isEqualTo(words(next).toList());
        assertThat(way.isOpen() ? way.nextStep() : null).isEqualTo(step);
    }

    private static Stream<String> words(String text) {
        return text == null ? Stream.empty() : Stream.of(text.split(" "));
    }

    private static PlanPlace plan(String text) {
        String[] parts = text.split(":", -1);
        return new PlanPlace(
                parts[0],
                List.of(parts[1]),
                PlanPlace.Place.valueOf(parts[2]),
                parts.length > 3 ? new UUID(1, 1) : null,
                parts.length > 3 ? PlanRun.State.valueOf(parts[3]) : null);
    }
}
