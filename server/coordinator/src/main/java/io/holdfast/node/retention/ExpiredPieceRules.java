package io.holdfast.node.retention;

import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.standard.Site;

/**
 * Decides whether a piece that has expired at a site is still a GC root there: it is until all conditions for deletion hold. Pure;
 * shared by the mark phase and its report.
 *
 * @param stays whether the piece remains a GC root
 * @param reason a generic explanation, by which the report groups pieces
 */
record ExpiredPieceRules(boolean stays, String reason) {
    /**
     * What the leader knows about an expired piece.
     *
     * @param irreversible whether the expiry would survive a forced failover
     * @param hasTombstone whether the site's catalog has its tombstone; only pieces expired at both sites get one
     * @param heldByOtherSite whether the site that keeps the piece was just seen to store all of it
     * @param onHold whether a legal hold now covers it
     */
    record Known(boolean irreversible, boolean hasTombstone, boolean heldByOtherSite, boolean onHold) {}

    /** Decides for a site at which the piece has expired ({@link ExpiredPiece#isExpiredAt}). */
    static ExpiredPieceRules of(ExpiredPiece expiry, Site site, Known known) {
        if (!expiry.isExpiredAt(site)) {
            throw new IllegalArgumentException("backup " + expiry.piece() + " has not expired at " + site.word());
        }
        if (!known.irreversible()) {
            return keep("expired, but the other site has not acknowledged it");
        }
        if (expiry.isExpiredEverywhere()) {
            return known.hasTombstone()
                    ? delete("expired")
                    : keep("expired, but the site's catalog has not recorded that yet");
        }
        String keeper = "site " + site.peer().word();
        if (known.onHold()) {
            return keep("legal hold, since it expired at this site");
        }
        return known.heldByOtherSite()
                ? delete("expired at this site; " + keeper + " keeps it")
                : keep("expired at this site, but the store of %s is not confirmed to hold it".formatted(keeper));
    }

    private static ExpiredPieceRules keep(String reason) {
        return new ExpiredPieceRules(true, reason);
    }

    private static ExpiredPieceRules delete(String reason) {
        return new ExpiredPieceRules(false, reason);
    }
}
