package io.holdfast.chaos.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ModelTest {
    private final Model model = new Model();
    private final ClientModel app = model.client(Client.APP);
    private final ClientModel web = model.client(Client.WEB);

    private void play(String steps) {
        for (String word : steps.split(" ", -1)) {
            Step step = Step.parse(word);
            assertThat(step.isPossible(model)).as(word).isTrue();
            step.applyTo(model);
        }
    }

    private static ClientModel.Expected only(Data data) {
        return new ClientModel.Expected(Set.of(data), true);
    }

    @ParameterizedTest
    @CsvSource({"write:app failover,true", "failover write:app,false", "failover confirm:app,false", "split,false"})
    void aTestHoldsUntilItsStandInChanges(String steps, boolean holds) {
        play("add:app test:app " + steps);
        assertThat(app.isTested()).isEqualTo(holds);
    }

    @Test
    void aStaleStandInIsNeverChosenAndDisplacesNothing() {
        play("add:app");
        Backup original = app.history().getLast();
        play("failover backup:app backup:app backup:app");
        Backup stale = app.history().getLast();

        assertThat(List.of(app.latest(), app.lastClean(), app.at(stale))).containsOnly(only(original.data));
        assertThat(app.kept()).contains(original, stale);
    }

    @ParameterizedTest
    @ValueSource(strings = {"restore:app", "confirm:app"})
    void aMachineCountsOnceItIsRestoredOrConfirmed(String step) {
        play("add:app failover " + step + " backup:app");
        Data atDr = app.data();
        assertThat(app.latest()).isEqualTo(only(atDr));

        play("return failback backup:app");
        assertThat(app.latest()).isEqualTo(only(atDr));
    }

    @Test
    void filesThatHaveNotGoneBackwardsConfirmTheirMachine() {
        play("add:app failover plan:app return failback backup:app");
        assertThat(app.latest()).isEqualTo(only(app.data()));
    }

    @Test
    void theWalOfTheOldMachineDoesNotCountAfterAFailback() {
        ClientModel db = model.client(Client.DB);
        play("add:db failover restore:db write:db");
        Data atDr = db.data();
        play("return failback write:db backup:db");
        assertThat(db.latest()).isEqualTo(only(atDr));
    }

    @ParameterizedTest
    @ValueSource(strings = {"uploads", "ledger"})
    void aContinuousClientKeepsEachWriteOfTheMachineInService(String name) {
        play("add:X write:X".replace("X", name));
        ClientModel client = model.clients().getFirst();
        Backup first = client.history().getLast();
        play("write:X write:X".replace("X", name));
        Data last = client.data();
        play("failover write:" + name);

        assertThat(client.latest()).isEqualTo(only(last));
        assertThat(client.at(first)).isEqualTo(only(first.data));
    }

    @Test
    void factsOfASplitAreUnknownAtDrUntilTheReturn() {
        play("add:web");
        Data shared = web.data();
        play("split backup:web hold:web add:shop");
        Backup held = web.history().getLast();
        play("failover");
        assertThat(web.latest()).isEqualTo(only(shared));
        assertThat(model.clients()).containsExactly(web);

        play("backup:web backup:web return");
        assertThat(web.kept()).hasSize(3).contains(held);
        assertThat(model.clients()).hasSize(2);
        play("release:web");
        assertThat(web.kept()).doesNotContain(held);
    }

    @ParameterizedTest
    @ValueSource(strings = {"encrypt:web", "rotate encrypt:web", "backup:web mark-bad:web"})
    void theLastCleanBackupOutlastsAnAttack(String attack) {
        play("add:web");
        Data clean = web.data();
        play(attack + " backup:web backup:web");
        assertThat(web.lastClean()).isEqualTo(only(clean));
        assertThat(web.isRestorable()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"encrypt:web", "mark-bad:web", "encrypt:web backup:web"})
    void theDefaultRestoreRefusesABadOrSuspectBackup(String attack) {
        play("add:web " + attack);
        assertThat(web.latest()).isEqualTo(ClientModel.Expected.REFUSAL);
    }

    @Test
    void aWriteThatNoBackupHasMustBeSavedUntilItIsBackOrGivenUp() {
        ClientModel wiki = model.client(Client.WIKI);
        play("add:wiki roll-back:wiki");
        assertThat(wiki.mustBeSaved()).hasSize(1);
        play("undo:wiki");
        assertThat(wiki.mustBeSaved()).isEmpty();
        play("undo:wiki");
        assertThat(wiki.mustBeSaved()).hasSize(1);
        play("undo:wiki give-up:wiki");
        assertThat(wiki.mustBeSaved()).isEmpty();
    }

    @Test
    void plansMustSaveWhatOnlyOneMachineHas() {
        play("add:app write:app failover plan:app");
        assertThat(app.mustBeSaved()).as("the stand-in's own write").hasSize(1);
        play("return home");
        assertThat(app.mustBeSaved()).as("and the original's last one").hasSize(2);
    }

    @Test
    void aLateBackupIsKeptUntilThePlanMakesTheOperatorReleaseIt() {
        play("add:app split backup:app");
        Backup late = app.history().getLast();
        play("failover plan:app return backup:app backup:app");
        assertThat(app.lateBackups()).containsExactly(late);
        assertThat(app.kept()).contains(late);
        play("home");
        assertThat(app.kept()).doesNotContain(late);
    }

    @Test
    void ofTwoMachinesInServiceTheActiveSitesStays() {
        play("add:app failover return cut-off plan:app retake backup:app return-dr");
        assertThat(app.latest()).isEqualTo(only(app.dataOf(Site.LOCAL)));
        assertThat(app.lateBackups()).singleElement().matches(backup -> !backup.confirmed);
    }

    @Test
    void badBackupsDisplaceOnlyEachOther() {
        play("add:web backup:web mark-bad:web encrypt:web backup:web");
        assertThat(web.kept()).hasSize(3).doesNotContain(web.history().get(1));
    }

    @Test
    void aGoodMarkEndsAnAttack() {
        play("add:web encrypt:web mark-bad:web clean-up:web backup:web");
        assertThat(web.lastClean()).isEqualTo(only(web.data()));
        assertThat(web.kept()).hasSize(2);
    }

    @Test
    void importsAndLockedBackupsOutlastRetention() {
        play("add:web import:web lock backup:web backup:web backup:web");
        Backup displaced = web.history().get(1);
        assertThat(web.kept()).hasSize(4).doesNotContain(displaced);
        assertThat(web.at(displaced).anyOf())
                .containsExactly(displaced.data, web.history().getFirst().data);
    }

    @Test
    void aNameAddedAtBothSitesKeepsBothBackups() {
        play("split add:shop failover add:shop return");
        assertThat(model.client(Client.SHOP).kept()).hasSize(2);
        assertThat(model.client(Client.SHOP).history()).hasSize(1);
    }
}
