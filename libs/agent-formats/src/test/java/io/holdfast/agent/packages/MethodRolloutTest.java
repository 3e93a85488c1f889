package io.holdfast.agent.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.standard.Release;
import io.holdfast.transport.join.JoinToken;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Who gets which version. */
class MethodRolloutTest {
    private static final Release ONE = new Release(1, 0, 0);
    private static final Release TWO = new Release(2, 0, 0);
    private static final Release THREE = new Release(3, 0, 0);
    private static final List<String> CLIENTS =
            IntStream.range(0, 1000).mapToObj(i -> new UUID(i, i).toString()).toList();
    private static final String ANY = CLIENTS.getFirst();

    private final MethodRollout first = MethodRollout.none("tar")
            .withPackage(item(ONE))
            .withPackage(item(TWO))
            .withPackage(item(THREE))
            .withStagedVersion(ONE, 100, CLIENTS);

    private static MethodRollout.Item item(Release version) {
        return new MethodRollout.Item(version, "acme", List.of("linux-x64"), sha256(version), 7);
    }

    private static String sha256(Release version) {
        return JoinToken.digest(version.toString());
    }

    private static List<String> who(MethodRollout rollout, Release version) {
        return CLIENTS.stream()
                .filter(c -> rollout.versionFor(c).equals(Optional.of(version)))
                .toList();
    }

    private static Optional<Release> due(MethodRollout rollout, Release has) {
        return rollout.versionToPush(ANY, Optional.of(has), sha256(has));
    }

    @Test
    void aStageIsExactlyItsPartAndGrows() {
        List<String> early = who(first.withStagedVersion(TWO, 5, CLIENTS), TWO);

        assertThat(early).hasSize(50);
        assertThat(who(first.withStagedVersion(TWO, 25, CLIENTS), TWO))
                .hasSize(250)
                .containsAll(early);
        assertThat(who(first.withStagedVersion(THREE, 5, CLIENTS), THREE)).isEqualTo(early);
        assertThat(who(first.withStagedVersion(TWO, 5, CLIENTS), ONE)).hasSize(950);
    }

    @Test
    void ofFewClientsOneIsFirst() {
        List<String> few = CLIENTS.subList(0, 3);

        assertThat(who(first.withStagedVersion(TWO, 5, few), TWO))
                .filteredOn(few::contains)
                .hasSize(1);
    }

    @Test
    void whatIsMissingOrOlderIsDueAndNothingElse() {
        MethodRollout second = first.withStagedVersion(TWO, 100, CLIENTS);

        assertThat(second.versionToPush(ANY, Optional.empty(), "")).contains(TWO);
        assertThat(due(second, ONE)).contains(TWO);
        assertThat(due(second, TWO)).isEmpty();
        assertThat(due(second, THREE)).isEmpty();
        assertThat(second.versionToPush(ANY, Optional.of(TWO), ""))
                .as("built in")
                .isEmpty();
        assertThat(second.versionToPush(ANY, Optional.of(TWO), "f".repeat(64)))
                .as("other bytes")
                .contains(TWO);
    }

    @Test
    void aRollbackReachesWhoWasAwayUntilTheNextRollout() {
        MethodRollout second = first.withStagedVersion(TWO, 100, CLIENTS);
        MethodRollout back = second.rolledBack(second.previousVersion());

        assertThat(due(back, TWO)).contains(ONE);
        MethodRollout third = back.withStagedVersion(THREE, 5, CLIENTS);
        assertThat(third.versionToPush(who(third, ONE).getFirst(), Optional.of(TWO), sha256(TWO)))
                .contains(ONE);
        assertThat(back.withStagedVersion(THREE, 100, CLIENTS).previousVersion())
                .as("not a withdrawn one")
                .contains(ONE);
    }

    @Test
    void withNothingToGoBackToAPackageIsRemoved() {
        MethodRollout staged =
                MethodRollout.none("agent").withPackage(item(TWO)).withStagedVersion(TWO, 50, CLIENTS);

        assertThat(CLIENTS).noneMatch(client -> staged.mustUninstall(client, TWO));
        assertThat(staged.rolledBack(staged.previousVersion()).mustUninstall(ANY, TWO))
                .isTrue();
        MethodRollout both = staged.withPackage(item(ONE)).rolledBack(Optional.of(ONE));
        assertThat(both.mustUninstall(ANY, TWO))
                .as("it may never have started, and must not")
                .isTrue();
        assertThat(first.withoutVersions(first.versions()).mustUninstall(ANY, ONE))
                .isTrue();
        assertThat(first.withoutVersions(List.of(TWO)).mustUninstall(ANY, ONE)).isFalse();
    }

    @Test
    void itIsReadAsItWasWrittenAndIsLaterThanTheOneBefore() {
        MethodRollout rollout = first.rolledBack(Optional.of(ONE))
                .withStagedVersion(TWO, 5, CLIENTS)
                .withTimestamp(Instant.ofEpochMilli(9));

        assertThat(AdminStatement.parse(rollout.json().print())).isEqualTo(rollout);
        assertThat(rollout.withTimestamp(Instant.EPOCH).millis()).isEqualTo(10);
    }
}
