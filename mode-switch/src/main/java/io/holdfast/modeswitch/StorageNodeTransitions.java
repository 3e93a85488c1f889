package io.holdfast.modeswitch;

/**
 * The transitions of a storage node. It is STANDBY at either site and follows the lineage of the newest epoch with an ACTIVE
 * member. Its promises, votes and acknowledgements never count, so it has nothing to confirm, seal or hand over.
 */
final class StorageNodeTransitions {
    private StorageNodeTransitions() {}

    static void dispatch(SiteStateBuilder state, SiteEvent event) {
        if (event instanceof SiteEvent.Booted e) {
            state.epoch = e.epoch();
            state.lineage = e.lineage();
            state.promise = e.promise();
            state.become(SiteRole.STANDBY);
        } else if (state.role == SiteRole.BOOT) {
            state.ignore(event);
        } else {
            dispatchAfterBoot(state, event);
        }
    }

    private static void dispatchAfterBoot(SiteStateBuilder state, SiteEvent event) {
        switch (event) {
            case SiteEvent.PeerReport e
            when reportsNewActiveEpoch(state, e) -> {
                state.raisePromise(e.epoch(), "");
                state.epoch = e.epoch();
                state.lineage = e.lineage();
                state.effects.add(new SiteEffect.JoinLineage(state.epoch, state.lineage));
                state.persistRole(SiteRole.STANDBY);
            }
            case SiteEvent.HigherEpochSeen e
            when e.by().equals(state.config.self()) -> state.raisePromise(e.epoch(), "");
            case SiteEvent.SitesChanged e -> state.config = e.config();
            case SiteEvent.PromiseAsked e ->
                state.effects.add(new SiteEffect.RefusePromise(e.candidate(), state.promise));
            case SiteEvent.OperatorFailover _, SiteEvent.OperatorSwitchover _ ->
                state.refuse("this is a storage node. Use another node; see: holdfast node list");
            default -> state.ignore(event);
        }
    }

    private static boolean reportsNewActiveEpoch(SiteStateBuilder state, SiteEvent.PeerReport e) {
        return state.isMember(e.member())
                && e.role() == SiteRole.ACTIVE
                && e.epoch().compareTo(state.promise) >= 0
                && !(e.epoch().equals(state.epoch) && e.lineage().equals(state.lineage));
    }
}
