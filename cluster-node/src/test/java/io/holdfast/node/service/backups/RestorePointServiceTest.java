package io.holdfast.node.service.backups;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.RestorePointApi.Aim;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.api.RestorePointApi.Wish;
import io.holdfast.node.state.TestCluster;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class RestorePointServiceTest {
    @Test
    void aCheckpointThatIsListedDuringTheQuestionIsStillAwaited() {
        AtomicBoolean isListed = new AtomicBoolean();
        var service = new RestorePointService(
                TestCluster.create()::lookup,
                _ -> {
                    isListed.set(true); // just too late for this page
                    return new CatalogApi.PieceList(List.of(), List.of());
                },
                _ -> List.of(),
                _ -> List.of(new ClientView.Wal("pgbase://main", null, null, null, !isListed.get())),
                InstantSource.system());

        var answer = service.restorePoint(new Wish("crit", "pgbase://main", Aim.NEWEST, null, Unclean.REFUSE, null));

        assertThat(answer.pendingWal().listing()).isTrue();
    }
}
