package io.holdfast.node.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.modeswitch.SiteStateMachineConfig;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Requests;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@link SiteStateMachineDriver} does when an effect fails. */
@Tag("slow")
class FailedEffectsTest {
    private static final Epoch FIRST = TestCluster.FIRST;
    private static final Epoch TAKEN = new Epoch(2, Site.DR);
    private static final IOException FULL = new IOException("No space left on device");

    @TempDir
    Path temp;

    private FakeSite standby(Set<String> members, long attemptMillis) throws Exception {
        var config = new SiteStateMachineConfig(
                Site.DR, "d1", members, Set.of("l1"), SiteStateMachineConfig.DEFAULT_DEGRADE_MILLIS, 1, attemptMillis);
        FakeSite dr = new FakeSite(temp, config, FIRST).start(SiteRole.STANDBY, FIRST);
        dr.awaitRole(SiteRole.STANDBY);
        return dr;
    }

    private FakeSite standby(String... members) throws Exception {
        return standby(Set.of(members), SiteStateMachineConfig.DEFAULT_ATTEMPT_MILLIS);
    }

    private static void failOver(FakeSite site) {
        var _ = site.operations.failover(new Requests.Failover(true, "ada", "fire", UUID.randomUUID()));
    }

    private static void awaitStop(FakeSite site) {
        FakeSite.eventually("the node stops", () -> !site.fatal.isEmpty());
        assertThat(site.fatal).hasSize(1);
        assertThat(site.controller.mayCommand()).isFalse();
    }

    @Test
    void anUnsavedPromiseIsNotGranted() throws Exception {
        try (FakeSite dr = standby("d1", "d2", "d3")) {
            dr.diskError = Optional.of(FULL);
            assertThatThrownBy(() -> dr.controller.handlePromiseRequest("d2", TAKEN))
                    .isInstanceOf(IOException.class);
            awaitStop(dr);
            assertThat(dr.fatal.getFirst()).contains("No space left on device");
            assertThat(dr.guard.max()).isEqualTo(FIRST);
        }
    }

    @Test
    void aSiteThatCannotSaveItsRoleStartsNoServices() throws Exception {
        try (FakeSite dr = standby("d1")) {
            Files.createDirectories(dr.roleFile.resolve("in the way"));
            assertThatThrownBy(() -> failOver(dr)).isInstanceOf(ApiException.class);
            awaitStop(dr);
            assertThat(dr.did).noneMatch(done -> done.startsWith("allow"));
        }
    }

    @Test
    void aLogThatCannotBeArchivedIsNotReportedAsReconciled() throws Exception {
        try (FakeSite local = new FakeSite(temp, FakeSite.small(Site.LOCAL), TAKEN)) {
            local.diskError = Optional.of(FULL);
            local.answers("d1", SiteRole.ACTIVE, TAKEN, TAKEN, true);
            local.start(SiteRole.FENCED, FIRST);
            awaitStop(local);
            assertThat(local.did).doesNotContain("reconcile 2.dr");
        }
    }

    /** Another node may present a higher epoch at any time. That one is on disk, so nothing is unsaved. */
    @Test
    void aPromiseThatIsOvertakenStopsNothing() throws Exception {
        try (FakeSite dr = standby("d1", "d2", "d3")) {
            dr.beforePromise = () -> {
                try {
                    dr.guard.promise(new Epoch(3, Site.LOCAL));
                } catch (Exception e) {
                    throw new AssertionError(e);
                }
            };
            var _ = dr.controller.handlePromiseRequest("d2", TAKEN);
            assertThat(dr.fatal).isEmpty();
        }
    }

    /** A member of release 0.4 answers so after it has failed to save the promise. */
    @Test
    void anAnswerWithALowerEpochIsNoPromise() throws Exception {
        try (FakeSite dr = standby("d1", "d2")) {
            dr.promiseOfOthers = _ -> FIRST;
            CompletableFuture<Void> done = CompletableFuture.runAsync(() -> failOver(dr));
            FakeSite.eventually("d2 is asked again", () -> Collections.frequency(dr.did, "ask d2 for 2.dr") > 1);
            assertThat(dr.controller.state().role()).isEqualTo(SiteRole.SEALING);

            dr.promiseOfOthers = asked -> asked;
            done.get();
        }
    }

    @Test
    void aFailedAttemptIsNoProblemOnceTheSiteIsActive() throws Exception {
        try (FakeSite dr = standby(Set.of("d1"), 1000)) {
            dr.noLineage = Optional.of(new IOException("the port is taken"));
            assertThatThrownBy(() -> failOver(dr)).hasMessageContaining("the port is taken");
            dr.noLineage = Optional.empty();
            FakeSite.eventually(
                    "the attempt has ended",
                    () -> dr.controller.state().attempt().isEmpty());
            failOver(dr);
            FakeSite.eventually(
                    "no problem is left", () -> dr.controller.problem().isEmpty());
        }
    }

    @Test
    void workThatSucceedsEndsItsProblem() throws Exception {
        try (FakeSite dr = standby("d1")) {
            dr.replicationFails = true;
            failOver(dr);
            FakeSite.eventually(
                    "the problem is shown", () -> dr.controller.problem().contains("nobody leads"));
            dr.replicationFails = false;
            dr.controller.post(new SiteEvent.RaftLeading(7));
            FakeSite.eventually(
                    "no problem is left", () -> dr.controller.problem().isEmpty());
        }
    }
}
