package io.holdfast.modeswitch;

/**
 * The transitions of a storage node. It is STANDBY at either site and follows the lineage of the newest epoch with an ACTIVE
 * member. Its promises, votes and acknowledgements never count, so it has nothing to confirm, seal or hand over.
 */
final class StorageNodeTransitions {
    private StorageNodeTransitions() {}

    static void on(SiteStateBuilder d, SiteEvent event) {
        if (event instanceof SiteEvent.Booted e) {
            d.epoch = e.epoch();
            d.lineage = e.lineage();
            d.promise = e.promise();
            d.become(SiteRole.STANDBY);
        } else if (d.role == SiteRole.BOOT) {
            d.ignore(event);
        } else {
            running(d, event);
        }
    }

    private static void running(SiteStateBuilder d, SiteEvent event) {
        switch (event) {
            case SiteEvent.PeerReport e when isNews(d, e) -> {
                d.raisePromise(e.epoch(), "");
                d.epoch = e.epoch();
                d.lineage = e.lineage();
                d.effects.add(new SiteEffect.JoinLineage(d.epoch, d.lineage));
                d.persistRole(SiteRole.STANDBY);
            }
            case SiteEvent.HigherEpochSeen e when e.by().equals(d.config.self()) ->
                    d.raisePromise(e.epoch(), "");
            case SiteEvent.SitesChanged e -> d.config = e.config();
            case SiteEvent.PromiseAsked e ->
                    d.effects.add(new SiteEffect.RefusePromise(e.candidate(), d.promise));
            case SiteEvent.OperatorFailover _, SiteEvent.OperatorSwitchover _ ->
                    d.refuse("this is a storage node. Use another node; see: holdfast node list");
            default -> d.ignore(event);
        }
    }

    private static boolean isNews(SiteStateBuilder d, SiteEvent.PeerReport e) {
        return d.isMember(e.member())
                && e.role() == SiteRole.ACTIVE
                && e.epoch().compareTo(d.promise) >= 0
                && !(e.epoch().equals(d.epoch) && e.lineage().equals(d.lineage));
    }
}
