package io.holdfast.node.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.List;
import org.junit.jupiter.api.Test;

class LateBackupTest {
    private final TestCluster local = TestCluster.create();
    private final TestCluster dr = local.failover(new Epoch(2, Site.DR));
    private final StateCommand adoption =
            new StateCommand.PieceRecovered(
                    local.complete(local.backup(TestCluster.CRIT, 1)), TestCluster.LOCAL_LINEAGE);

    private void putIntoService(Site machine) {
        dr.apply(
                MachinesInService.of(dr.state(), TestCluster.CRIT)
                        .with(List.of("/data"), machine, dr.now() + 1)
                        .toCommand());
    }

    @Test
    void aBackupIsLateFromTheReturnUntilItsMachineServesAgain() {
        putIntoService(Site.DR);
        dr.handOver("l1", local).apply(adoption);
        assertThat(LateBackup.all(dr.state()))
                .extracting(late -> late.row().piece())
                .containsExactly(TestCluster.pieceId(1));
        putIntoService(Site.LOCAL);
        assertThat(LateBackup.all(dr.state())).isEmpty();
    }

    @Test
    void oneThatArrivedBeforeTheStandInEnteredServiceIsNot() {
        dr.handOver("l1", local).apply(adoption);
        putIntoService(Site.DR);
        assertThat(LateBackup.all(dr.state())).isEmpty();
    }

    @Test
    void oneThatWasAdoptedWithoutAReturnIsNot() {
        dr.apply(adoption);
        putIntoService(Site.DR);
        assertThat(LateBackup.of(dr.state(), TestCluster.CRIT)).isEmpty();
    }
}
