package io.holdfast.node.retention;

import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.standard.Site;

/**
 * Decides whether a piece that has expired at a site is still a GC root there: it is until all conditions for deletion hold. Pure;
 * shared by the mark phase and its report.
 *
 * @param stays whether it is a root
 * @param kind why, in words that many pieces share
 */
record ExpiredPieceRules(boolean stays, String kind) {
    /**
     * What the leader knows of it.
     *
     * @param lasting whether no forced move can take the expiry back
     * @param buried whether the site's catalog has its tombstone; only what has expired at both sites gets one
     * @param keeperHolds whether the store of the site that keeps it was seen, just now, to hold it whole
     * @param onHold whether a legal hold names it by now
     */
    record Known(boolean lasting, boolean buried, boolean keeperHolds, boolean onHold) {}

    /** The fate of a piece at a site where it has expired ({@link ExpiredPiece#isAt}). */
    static ExpiredPieceRules of(ExpiredPiece expiry, Site site, Known known) {
        if (!expiry.isAt(site)) {
            throw new IllegalArgumentException(
                    "backup " + expiry.piece() + " has not expired at " + site.word());
        }
        if (!known.lasting()) {
            return stays("expired, but the other site has not acknowledged it");
        }
        if (expiry.isEverywhere()) {
            return known.buried()
                    ? goes("expired")
                    : stays("expired, but the site's catalog has not recorded that yet");
        }
        String keeper = "site " + site.peer().word();
        if (known.onHold()) {
            return stays("legal hold, since it expired at this site");
        }
        return known.keeperHolds()
                ? goes("expired at this site; " + keeper + " keeps it")
                : stays(
                        "expired at this site, but the store of "
                                + keeper
                                + " is not confirmed to hold it");
    }

    private static ExpiredPieceRules stays(String kind) {
        return new ExpiredPieceRules(true, kind);
    }

    private static ExpiredPieceRules goes(String kind) {
        return new ExpiredPieceRules(false, kind);
    }
}
