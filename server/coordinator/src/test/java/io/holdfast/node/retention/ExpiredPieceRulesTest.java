package io.holdfast.node.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.standard.Site;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ExpiredPieceRulesTest {
    private static final ExpiredPieceRules.Known ALL = new ExpiredPieceRules.Known(true, true, true, false);

    private static ExpiredPiece expiry(Optional<Site> onlyAt) {
        return new ExpiredPiece(
                new UUID(1, 1),
                TestCluster.chunkId(1),
                new UUID(2, 2),
                Optional.empty(),
                5,
                "retention",
                "old",
                onlyAt);
    }

    private static ExpiredPieceRules atLocal(Optional<Site> onlyAt, ExpiredPieceRules.Known known) {
        return ExpiredPieceRules.of(expiry(onlyAt), Site.LOCAL, known);
    }

    @Test
    void whatExpiredEverywhereGoesWithItsTombstone() {
        assertThat(atLocal(Optional.empty(), ALL)).isEqualTo(new ExpiredPieceRules(false, "expired"));
        assertThat(atLocal(Optional.empty(), new ExpiredPieceRules.Known(true, true, false, true))
                        .stays())
                .isFalse();
        assertThat(atLocal(Optional.empty(), new ExpiredPieceRules.Known(true, false, true, false)))
                .matches(ExpiredPieceRules::stays)
                .extracting(ExpiredPieceRules::reason)
                .asString()
                .contains("catalog has not recorded");
    }

    @Test
    void nothingGoesThatAForcedMoveCouldBringBack() {
        for (Optional<Site> onlyAt : java.util.List.of(Optional.<Site>empty(), Optional.of(Site.LOCAL))) {
            assertThat(atLocal(onlyAt, new ExpiredPieceRules.Known(false, true, true, false)))
                    .matches(ExpiredPieceRules::stays)
                    .extracting(ExpiredPieceRules::reason)
                    .asString()
                    .contains("not acknowledged");
        }
    }

    @Test
    void whatTheOtherSiteKeepsGoesOnlyWhileThatOneHasIt() {
        Optional<Site> local = Optional.of(Site.LOCAL);
        assertThat(atLocal(local, new ExpiredPieceRules.Known(true, false, true, false)))
                .isEqualTo(new ExpiredPieceRules(false, "expired at this site; site dr keeps it"));
        assertThat(atLocal(local, new ExpiredPieceRules.Known(true, false, false, false)))
                .matches(ExpiredPieceRules::stays)
                .extracting(ExpiredPieceRules::reason)
                .asString()
                .contains("the store of site dr is not confirmed to hold it");
        assertThat(atLocal(local, new ExpiredPieceRules.Known(true, false, true, true)))
                .matches(ExpiredPieceRules::stays)
                .extracting(ExpiredPieceRules::reason)
                .asString()
                .contains("legal hold");
    }

    @Test
    void theSiteThatKeepsItIsNotAsked() {
        assertThatThrownBy(() -> ExpiredPieceRules.of(expiry(Optional.of(Site.LOCAL)), Site.DR, ALL))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("has not expired at dr");
    }
}
