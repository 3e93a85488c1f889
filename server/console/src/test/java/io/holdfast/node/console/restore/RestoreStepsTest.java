package io.holdfast.node.console.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.FoundView;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.rest.FakeNodeApi;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Job;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.web.model.RestoreJobPageModel;
import io.holdfast.web.model.RestorePlan;
import io.holdfast.web.model.RestoreSelection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RestoreStepsTest {
    private static final PieceView HOME = FakeNodeApi.pieceWith(FakeNodeApi.PIECE, Map.of());
    private static final RestorableClients NONE = new RestorableClients(List.of(), false, Set.of());

    private static RestorePlan plan(String place, String folder, String... names) {
        return new RestoreDestinationPage(
                        NONE, new RestoreSelection(HOME, folder, List.of(names)), place, "/new", "", false, null)
                .toPlan();
    }

    /** As a node plans the dry run, and as an agent words its outcome. */
    private static RestoreJobPageModel tried(RestorePlan plan, long replaced, long free) {
        Requests.Restore asked = plan.toRequest(true, null, null);
        CatalogRecord row = new CatalogRecord(
                HOME.piece(),
                HOME.client(),
                "crit",
                "/home",
                "files/full",
                "ada",
                HOME.location().logical(),
                1,
                Long.MAX_VALUE,
                0,
                "main",
                Map.of());
        Job planned = JobPlanner.restore(
                row,
                TestCluster.create().lookup().client("crit"),
                RestoreSpec.to(asked.targetPath())
                        .withPaths(Objects.toString(asked.from(), ""), asked.include())
                        .withOverwrite(plan.overwrite())
                        .with(RestoreSpec.Flag.DRY_RUN),
                FakeNodeApi.JOB);
        IdentifierView output =
                new IdentifierView(planned.pairs().getFirst().output().toString(), null, null, List.of());
        JobView job = new JobView(
                FakeNodeApi.JOB,
                "restore",
                JobView.State.COMPLETE,
                null,
                HOME.client(),
                plan.client(),
                HOME.piece(),
                "1.local",
                FakeNodeApi.NOON,
                null,
                "",
                null,
                null,
                0,
                JobView.Progress.NONE,
                null,
                null,
                null,
                null,
                List.of(new JobView.Pair(output, output)),
                List.of(),
                null,
                new JobView.DryRun(1200 + replaced, 500, replaced, 0, 0, free, ""));
        return new RestoreJobPageModel(job, RestorePlan.of(job, HOME), FakeNodeApi.JOB, false, 0, null);
    }

    @Test
    void whatIsStartedIsWhatWasTried() {
        for (RestorePlan plan : List.of(
                plan("beside", "/home"),
                plan("missing", "/home/ada"),
                plan("replace", "/home/a,b", " ", "<b>?:%41\\xff"))) {
            assertThat(tried(plan, 1, 900).confirmedPlan(true)).isEqualTo(plan);
        }
    }

    @Test
    void nothingIsOverwrittenWithoutAWarningAndTheClustersName() {
        RestoreJobPageModel harmful = tried(plan("replace", "/home"), 2, 900);
        RestoreJobPageModel harmless = tried(plan("replace", "/home"), 0, 900);

        assertThat(harmful.buttonLabel()).isEqualTo("Restore 1,202 files, overwrite 2");
        assertThatThrownBy(() -> harmful.confirmedPlan(false)).hasMessageContaining("overwrites");
        assertThat(harmless.title()).isEqualTo("Ready to restore");
        assertThat(harmless.confirmedPlan(false).overwrite()).isEqualTo(Overwrite.NEVER);
        assertThat(tried(plan("beside", "/home"), 0, 499).title()).isEqualTo("There may not be enough free space");
    }

    @Test
    void theOldPlaceIsReachedThroughAFolderWhoseNameIsNoText() {
        assertThat(plan("replace", "/home/ada/caf\\xe9/x", "a").command())
                .endsWith("--target /home/ada --include '/home/ada/caf\\xe9/x/a' --overwrite always");
        assertThatThrownBy(() -> plan("replace", "/homework")).hasMessageContaining("not in this backup");
    }

    @Test
    void nothingIsNotSaidOfWhatWasNotSearched() {
        FoundView silent =
                new FoundView(List.of(), 0, 0, 0, List.of(new FoundView.Gap("hr", FoundView.Cause.SILENT, "away")));

        assertThat(new RestoreSearchPage(NONE, "x", "", false, silent, null).title())
                .isEqualTo("Nothing called x in what could be searched");
    }

    @Test
    void aFolderComesInPagesAndIsNotTakenForItsOnlyFile() {
        assertThat(listing("/home/a/a", 1, 0).isFile()).isTrue();
        assertThat(listing("/home/a", 1, 0).isFile()).isFalse();
        assertThat(listing("/home/a", 100, 0).nextLink()).endsWith("&skip=50");
        assertThat(listing("/home/a", 100, 50).nextLink()).isEmpty();
        assertThat(listing("/home/a", 100, 50).rangeLabel()).isEqualTo("51 to 100 of 100 items");
    }

    private static RestoreBrowsePage listing(String path, int entries, int skip) {
        return new RestoreBrowsePage(
                NONE,
                HOME,
                path,
                "",
                Collections.nCopies(entries, new EntryView("a/a", "file", 0, 0, 0, 0, 0, null, null, null)),
                skip,
                List.of(),
                List.of(),
                null,
                null,
                false);
    }

    @Test
    void onlyAPartForAnotherClientSharesMore() {
        assertThat(plan("beside", "/home/ada").sharesMore()).isFalse();
        for (RestoreSelection part : List.of(
                new RestoreSelection(HOME, "/home/ada", List.of()),
                new RestoreSelection(HOME, "/home", List.of("ada")))) {
            assertThat(new RestorePlan(part, "web", "/new", Overwrite.REFUSE).command())
                    .endsWith("--share-backup");
        }
        for (RestoreSelection whole : List.of(
                new RestoreSelection(HOME, "/home", List.of()), new RestoreSelection(HOME, "/", List.of("home")))) {
            assertThat(new RestorePlan(whole, "web", "/new", Overwrite.REFUSE).sharesMore())
                    .isFalse();
        }
    }
}
