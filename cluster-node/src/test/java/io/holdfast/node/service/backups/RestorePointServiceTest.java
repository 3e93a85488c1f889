package io.holdfast.node.service.backups;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.RestorePointApi.Aim;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.api.RestorePointApi.Wish;
import io.holdfast.node.state.TestCluster;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RestorePointServiceTest {
    /** Otherwise a checkpoint that is listed in between is neither among the backups nor awaited. */
    @Test
    void asksWhetherACheckpointIsAwaitedBeforeItListsTheBackups() {
        List<String> asked = new ArrayList<>();
        var service = new RestorePointService(
                TestCluster.create()::lookup,
                _ -> {
                    asked.add("backups");
                    return new CatalogApi.PieceList(List.of(), List.of());
                },
                _ -> List.of(),
                _ -> {
                    asked.add("checkpoints");
                    return List.of();
                },
                InstantSource.system());

        var _ = service.restorePoint(new Wish("crit", "pgbase://main", Aim.NEWEST, null, Unclean.REFUSE, null));

        assertThat(asked).containsExactly("checkpoints", "backups");
    }
}
