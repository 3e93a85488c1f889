package io.holdfast.chunk.gc;

import io.holdfast.chunk.gc.RetentionPlan.Action;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Retention;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Decides which pieces expire at which site when retention differs by site (G5). Pure. {@link RetentionPlan} evaluates each site on
 * the pieces it still has; this class combines the two results:
 *
 * <table>
 * <caption>A site's verdict EXPIRE becomes KEEP when one of these fits</caption>
 * <tr><th>site</th><th>when</th><th>rule</th></tr>
 * <tr><td>DR</td><td>local keeps the piece; not when the policy lets DR go first</td><td>G5</td></tr>
 * <tr><td>DR</td><td>local does not keep it, and local's retention would among what DR has: DR would not go first,
 *     but last</td><td>G5</td></tr>
 * <tr><td>either</td><td>the other one keeps the piece, and is not proven to have it</td><td>G6</td></tr>
 * </table>
 *
 * <p>Where the sites have retentions of their own, a piece that the passive site may not have yet counts there for
 * itself alone: it does not take the place of an older one that the site has.
 *
 * <p>A piece that expires at both sites at once needs no proof: nothing of it is to stay. The second
 * line matters when a policy has become longer since local let a piece go.
 *
 * <p>The numbered G rules are defined in libs/chunk-store/GC.md.
 *
 * @param verdicts by source, then newest first
 */
public record SiteRetentionPlan(List<Verdict> verdicts) {
    public SiteRetentionPlan {
        verdicts = List.copyOf(verdicts);
    }

    /**
     * The inputs of the decision for one backup; see also {@link RetentionPlan.Piece}.
     *
     * @param local its policy's retention at the local site
     * @param dr its policy's retention at DR
     * @param drMayGoFirst whether the policy lets the DR copy expire first
     * @param held whether it is under a legal hold
     * @param restorable whether its job completed
     * @param proven whether the site that would keep the only copy is known to have it
     * @param expiredAt the sites where it has already expired
     */
    public record Piece(
            UUID id,
            String source,
            long timeMicros,
            Retention local,
            Retention dr,
            boolean drMayGoFirst,
            boolean held,
            boolean restorable,
            boolean proven,
            Set<Site> expiredAt,
            RetentionPlan.Counting counting) {

        /** Rejects the witness, which stores no backups. */
        public Piece {
            expiredAt = Set.copyOf(expiredAt);
            if (expiredAt.contains(Site.WITNESS)) {
                throw new FormatException("expired at", "witness", "local or dr");
            }
        }

        public Piece withProven(boolean isProven) {
            return new Piece(
                    id, source, timeMicros, local, dr, drMayGoFirst, held, restorable, isProven, expiredAt, counting);
        }
    }

    /** One piece's fate at each site. */
    public record Verdict(Piece piece, RetentionPlan.Verdict local, RetentionPlan.Verdict dr) {
        public RetentionPlan.Verdict at(Site site) {
            return site == Site.DR ? dr : local;
        }

        public Set<Site> expiringSites() {
            return sitesThat(Action.EXPIRE);
        }

        private Set<Site> sitesThat(Action action) {
            Set<Site> sites = new TreeSet<>();
            for (Site site : List.of(Site.LOCAL, Site.DR)) {
                if (at(site).action() == action) {
                    sites.add(site);
                }
            }
            return sites;
        }

        /** Returns a copy in which each EXPIRE becomes KEEP with this reason. */
        public Verdict deferExpiry(String reason, String kind) {
            return new Verdict(piece, deferExpiry(local, reason, kind), deferExpiry(dr, reason, kind));
        }

        private static RetentionPlan.Verdict deferExpiry(RetentionPlan.Verdict verdict, String reason, String kind) {
            return verdict.action() == Action.EXPIRE
                    ? new RetentionPlan.Verdict(verdict.piece(), Action.KEEP, reason, kind)
                    : verdict;
        }

        /** Returns a copy with a remark appended to each KEEP reason. */
        public Verdict withRemark(String remark) {
            return new Verdict(piece, withRemark(local, remark), withRemark(dr, remark));
        }

        private static RetentionPlan.Verdict withRemark(RetentionPlan.Verdict verdict, String remark) {
            return verdict.action() == Action.KEEP
                    ? new RetentionPlan.Verdict(
                            verdict.piece(), Action.KEEP, verdict.reason() + "; " + remark, verdict.kind())
                    : verdict;
        }

        public Set<Site> keepingSites() {
            return sitesThat(Action.KEEP);
        }

        /** Returns the combined action: KEEP while any site keeps the piece. */
        public Action action() {
            return !keepingSites().isEmpty() ? Action.KEEP : expiringSites().isEmpty() ? Action.GONE : Action.EXPIRE;
        }

        /** Returns the reasons of both sites in one line. */
        public String reason() {
            return local.action() == dr.action() && local.reason().equals(dr.reason())
                    ? local.reason()
                    : "local: " + local.reason() + "; dr: " + dr.reason();
        }
    }

    /**
     * Plans all pieces at once; see {@link RetentionPlan#of}.
     *
     * @param active the site that takes backups, which may have the only copy of an unproven piece
     */
    public static SiteRetentionPlan of(List<Piece> pieces, long nowMicros, boolean clockTrusted, Site active) {
        Predicate<Piece> goneAtLocal = p -> p.expiredAt().contains(Site.LOCAL);
        Predicate<Piece> goneAtDr = p -> p.expiredAt().contains(Site.DR);
        Map<UUID, Piece> byId = new HashMap<>();
        pieces.forEach(p -> byId.put(p.id(), p));
        boolean drLacks = active != Site.DR;
        List<RetentionPlan.Verdict> local = plan(pieces, Piece::local, goneAtLocal, nowMicros, clockTrusted, !drLacks);
        List<RetentionPlan.Verdict> dr = plan(pieces, Piece::dr, goneAtDr, nowMicros, clockTrusted, drLacks);
        List<RetentionPlan.Verdict> localAtDr = plan(pieces, Piece::local, goneAtDr, nowMicros, clockTrusted, drLacks);
        List<Verdict> verdicts = new ArrayList<>();
        for (int i = 0; i < pieces.size(); i++) {
            // The three lists have the same pieces in the same order.
            Piece piece = java.util.Objects.requireNonNull(
                    byId.get(local.get(i).piece().id()));
            verdicts.add(combine(piece, local.get(i), dr.get(i), localAtDr.get(i)));
        }
        return new SiteRetentionPlan(verdicts);
    }

    public List<Verdict> expiring() {
        return verdicts.stream().filter(v -> !v.expiringSites().isEmpty()).toList();
    }

    /** Plans one site in isolation. */
    private static List<RetentionPlan.Verdict> plan(
            List<Piece> pieces,
            Function<Piece, Retention> retention,
            Predicate<Piece> alreadyExpired,
            long nowMicros,
            boolean clockTrusted,
            boolean mayLackUnproven) {
        Set<UUID> lacking = new HashSet<>();
        pieces.stream()
                .filter(p -> mayLackUnproven && !p.proven() && p.expiredAt().isEmpty())
                .filter(p -> !p.local().equals(p.dr()))
                .forEach(p -> lacking.add(p.id()));
        List<RetentionPlan.Verdict> verdicts =
                plan(pieces, retention, alreadyExpired, nowMicros, clockTrusted, Set.of());
        if (lacking.isEmpty()) {
            return verdicts;
        }
        List<RetentionPlan.Verdict> withoutThem =
                plan(pieces, retention, alreadyExpired, nowMicros, clockTrusted, lacking);
        List<RetentionPlan.Verdict> together = new ArrayList<>();
        String source = "";
        boolean keepsOlder = false;
        for (int i = verdicts.size() - 1; i >= 0; i--) {
            // Both lists have the same pieces in the same order: by source, then newest first.
            RetentionPlan.Verdict verdict = verdicts.get(i);
            keepsOlder &= verdict.piece().source().equals(source);
            source = verdict.piece().source();
            if (!lacking.contains(verdict.piece().id())) {
                verdict = withoutThem.get(i);
                keepsOlder |= keeps(verdict);
            } else if (expires(verdict) && keepsOlder) {
                String why = "the site may not have it yet, and keeps an older one";
                verdict = new RetentionPlan.Verdict(verdict.piece(), Action.KEEP, why, why);
            }
            together.add(verdict);
        }
        return together.reversed();
    }

    private static List<RetentionPlan.Verdict> plan(
            List<Piece> pieces,
            Function<Piece, Retention> retention,
            Predicate<Piece> alreadyExpired,
            long nowMicros,
            boolean clockTrusted,
            Set<UUID> uncounted) {
        return RetentionPlan.of(
                        pieces.stream()
                                .map(p -> new RetentionPlan.Piece(
                                        p.id(),
                                        p.source(),
                                        p.timeMicros(),
                                        retention.apply(p),
                                        p.held(),
                                        p.restorable() && !uncounted.contains(p.id()),
                                        alreadyExpired.test(p),
                                        p.counting()))
                                .toList(),
                        nowMicros,
                        clockTrusted)
                .verdicts();
    }

    private static Verdict combine(
            Piece piece, RetentionPlan.Verdict local, RetentionPlan.Verdict dr, RetentionPlan.Verdict localAtDr) {
        RetentionPlan.Verdict atDr = dr;
        if (expires(dr) && !(piece.drMayGoFirst() && keeps(local))) {
            if (keeps(local)) {
                atDr = keep(dr, "local keeps it", local.reason(), local.kind());
            } else if (keeps(localAtDr)) {
                atDr = keep(dr, "local's retention keeps it", localAtDr.reason(), localAtDr.kind());
            }
        }
        boolean alone = !piece.proven();
        if (alone && expires(local) && keeps(atDr)) {
            return new Verdict(piece, keepUnproven(local, Site.DR), atDr);
        }
        if (alone && expires(atDr) && keeps(local)) {
            return new Verdict(piece, local, keepUnproven(atDr, Site.LOCAL));
        }
        return new Verdict(piece, local, atDr);
    }

    private static boolean expires(RetentionPlan.Verdict verdict) {
        return verdict.action() == Action.EXPIRE;
    }

    private static boolean keeps(RetentionPlan.Verdict verdict) {
        return verdict.action() == Action.KEEP;
    }

    private static RetentionPlan.Verdict keep(
            RetentionPlan.Verdict verdict, String prefix, String reason, String kind) {
        return new RetentionPlan.Verdict(verdict.piece(), Action.KEEP, prefix + ": " + reason, prefix + ": " + kind);
    }

    private static RetentionPlan.Verdict keepUnproven(RetentionPlan.Verdict verdict, Site keeper) {
        String reason = "site %s is to keep it alone, and is not known to have it (DR_PROTECTED, in its store)"
                .formatted(keeper.word());
        return new RetentionPlan.Verdict(verdict.piece(), Action.KEEP, reason, reason);
    }
}
