package io.holdfast.modeswitch;

/** Transitions R1 and R2: changes in the state of replication to the passive site. */
final class SyncModeTransitions {
    private SyncModeTransitions() {}

    static void restartAsAsync(SiteStateBuilder state) {
        state.replication = ReplicationState.ASYNC_WAIT;
        state.caughtUp = false;
        state.silentMillis = 0;
        state.waitMillis = 0;
        commitAsync(state);
    }

    private static void commitAsync(SiteStateBuilder state) {
        state.replication = ReplicationState.ASYNC_WAIT;
        state.effects.add(new SiteEffect.CommitReplication(ReplicationState.ASYNC));
        if (!state.rules.isEnabled(ProtocolRule.COMMIT_BEFORE_UNPROTECTED)) {
            state.replication = ReplicationState.ASYNC;
        }
    }

    static void onPeerInTime(SiteStateBuilder state) {
        state.silentMillis = 0;
        if (state.role == SiteRole.ACTIVE && state.replication == ReplicationState.ASYNC) {
            state.replication = ReplicationState.CATCHUP;
            state.caughtUp = false;
            state.waitMillis = 0;
            state.effects.add(new SiteEffect.CaptureBarrier());
        }
    }

    static void onCaughtUp(SiteStateBuilder state) {
        if (state.role == SiteRole.ACTIVE && state.replication == ReplicationState.CATCHUP && !state.caughtUp) {
            state.caughtUp = true;
            state.waitMillis = 0;
        }
    }

    static void onReplicationCommitted(SiteStateBuilder state, SiteEvent.ReplicationCommitted event) {
        if (state.role == SiteRole.ACTIVE
                && state.replication == ReplicationState.ASYNC_WAIT
                && event.state() == ReplicationState.ASYNC) {
            state.replication = ReplicationState.ASYNC;
            state.effects.add(new SiteEffect.AllowUnprotectedAcks());
        } else if (state.role == SiteRole.ACTIVE
                && state.replication == ReplicationState.CATCHUP
                && isCaughtUp(state)
                && event.state() == ReplicationState.SYNC) {
            state.replication = ReplicationState.SYNC;
        } else {
            state.ignore(event);
        }
    }

    private static boolean isCaughtUp(SiteStateBuilder state) {
        return state.caughtUp || !state.rules.isEnabled(ProtocolRule.CATCHUP_BARRIER);
    }

    private static long stableMillis(SiteStateBuilder state) {
        return state.rules.isEnabled(ProtocolRule.CATCHUP_STABLE) ? state.config.stableMillis() : 1;
    }

    /** While ACTIVE, degrades to ASYNC if the peer is silent, and proposes SYNC once it has stayed caught up. */
    static void tick(SiteStateBuilder state, long elapsedMillis) {
        state.silentMillis += elapsedMillis;
        boolean silent = state.silentMillis >= state.config.degradeMillis();
        switch (state.replication) {
            case SYNC -> {
                if (silent) {
                    commitAsync(state);
                }
            }
            case CATCHUP -> {
                if (silent) {
                    commitAsync(state);
                } else if (isCaughtUp(state)) {
                    long stable = stableMillis(state);
                    boolean before = state.waitMillis < stable;
                    state.waitMillis += elapsedMillis;
                    if (before && state.waitMillis >= stable) {
                        state.effects.add(new SiteEffect.CommitReplication(ReplicationState.SYNC));
                    }
                }
            }
            case ASYNC, ASYNC_WAIT -> {}
        }
    }
}
