package io.holdfast.chaos.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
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

    @Test
    void aStaleStandInIsNeverChosenAndDisplacesNothing() {
        play("add:app");
        Backup original = app.history().getLast();
        play("failover backup:app backup:app backup:app");
        Backup stale = app.history().getLast();

        assertThat(List.of(app.latest(), app.lastClean(), app.at(stale)))
                .containsOnly(only(original.data));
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
        play("add:app failover restore:app return failback backup:app");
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
        assertThat(web.latest()).isEqualTo(only(web.data()));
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
