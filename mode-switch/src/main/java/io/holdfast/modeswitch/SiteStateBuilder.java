package io.holdfast.modeswitch;

import io.holdfast.modeswitch.SiteState.Attempt;
import io.holdfast.modeswitch.SiteState.Stage;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** The mutable state during one step of {@link SiteStateMachine}, with the operations that its phases share. */
final class SiteStateBuilder {
    private static final Map<SiteRole, Set<SiteRole>> ALLOWED_TRANSITIONS = allowedTransitions();

    final EnabledProtocolRules rules;
    SiteStateMachineConfig config;
    final List<SiteEffect> effects = new ArrayList<>(4);
    SiteRole role;
    Epoch epoch;
    Epoch lineage;
    Epoch promise;
    String promisedTo;
    Epoch highestSeen;
    long round;
    Set<String> confirmations;
    Optional<Attempt> attempt;
    ReplicationState replication;
    boolean caughtUp;
    long silentMillis;
    long waitMillis;
    RaftGroupView group;

    SiteStateBuilder(SiteState state, EnabledProtocolRules rules) {
        this.rules = rules;
        config = state.config();
        role = state.role();
        epoch = state.epoch();
        lineage = state.lineage();
        promise = state.promise();
        promisedTo = state.promisedTo();
        highestSeen = state.highestSeen();
        round = state.round();
        confirmations = state.confirmations();
        attempt = state.attempt();
        replication = state.replication();
        caughtUp = state.caughtUp();
        silentMillis = state.silentMillis();
        waitMillis = state.waitMillis();
        group = state.group();
    }

    SiteStepResult build() {
        return new SiteStepResult(
                new SiteState(
                        config,
                        role,
                        epoch,
                        lineage,
                        promise,
                        promisedTo,
                        highestSeen,
                        round,
                        confirmations,
                        attempt,
                        replication,
                        caughtUp,
                        silentMillis,
                        waitMillis,
                        group),
                effects);
    }

    void become(SiteRole next) {
        if (!ALLOWED_TRANSITIONS.getOrDefault(role, Set.of()).contains(next)) {
            throw new IllegalStateException("no transition from " + role + " to " + next);
        }
        role = next;
    }

    /** Changes the role to {@code next}, and persists {@code durable} as the role after a restart. */
    void becomeAndPersist(SiteRole next, SiteRole durable) {
        become(next);
        persistRole(durable);
    }

    void persistRole(SiteRole durable) {
        effects.add(new SiteEffect.PersistRole(durable, epoch, lineage));
    }

    void raisePromise(Epoch to, String candidate) {
        if (to.compareTo(promise) > 0) {
            promise = to;
            promisedTo = candidate;
            highestSeen = max(highestSeen, to);
            if (rules.isEnabled(ProtocolRule.PERSIST_PROMISE)) {
                effects.add(new SiteEffect.PersistPromise(to, candidate));
            }
        }
    }

    void closeAckGate(Epoch below) {
        if (rules.isEnabled(ProtocolRule.SEAL)) {
            effects.add(new SiteEffect.CloseAckGate(below));
        }
    }

    /** Stops the services if they are running. */
    void stopServices() {
        boolean run = role == SiteRole.ACTIVE
                || (role == SiteRole.DRAINING
                        && attempt.map(Attempt::stage)
                                .filter(s -> s == Stage.SEAL || s == Stage.HANDOVER)
                                .isEmpty());
        if (run) {
            effects.add(new SiteEffect.StopServices());
        }
    }

    /** Begins the services of this epoch: T3 and T7. */
    void startServices() {
        confirmations = Set.of();
        attempt = Optional.empty();
        effects.add(new SiteEffect.StartServices(epoch));
        SyncModeTransitions.restartAsAsync(this);
    }

    /** Returns the next epoch owned by the given site: this one or, in a switchover, the other. */
    Epoch nextEpoch(Site owner) {
        return max(highestSeen, promise)
                .successor(rules.isEnabled(ProtocolRule.EPOCH_CARRIES_SITE) ? owner : Site.LOCAL);
    }

    boolean isAtStage(Stage stage) {
        return attempt.isPresent() && attempt.get().stage() == stage;
    }

    boolean isAtStage(Stage stage, Epoch attemptEpoch) {
        return isAtStage(stage) && attempt.orElseThrow().epoch().equals(attemptEpoch);
    }

    /** Whether this is a member of the cluster, and not an agent or a storage. */
    boolean isMember(String id) {
        return config.ownMembers().contains(id)
                || config.peerMembers().contains(id)
                || (!id.isEmpty() && config.profile().witness().equals(id));
    }

    void refuse(String reason) {
        effects.add(new SiteEffect.Refuse(
                "Refused at " + config.self() + " (" + config.site().word() + "): " + reason));
    }

    void ignore(SiteEvent event) {
        effects.add(new SiteEffect.Ignore(event, role));
    }

    static Epoch max(Epoch a, Epoch b) {
        return a.compareTo(b) >= 0 ? a : b;
    }

    static Set<String> plus(Set<String> set, String member) {
        Set<String> more = new TreeSet<>(set);
        more.add(member);
        return more;
    }

    private static Map<SiteRole, Set<SiteRole>> allowedTransitions() {
        Map<SiteRole, Set<SiteRole>> edges = new EnumMap<>(SiteRole.class);
        allow(edges, SiteRole.BOOT, SiteRole.STANDBY, SiteRole.AWAIT_CONFIRM, SiteRole.FENCED, SiteRole.WITNESS);
        allow(
                edges,
                SiteRole.AWAIT_CONFIRM,
                SiteRole.ACTIVE,
                SiteRole.FENCED,
                SiteRole.SEALING,
                SiteRole.PROMOTING,
                SiteRole.STANDBY);
        allow(edges, SiteRole.STANDBY, SiteRole.SEALING, SiteRole.PROMOTING, SiteRole.AWAIT_CONFIRM, SiteRole.FENCED);
        allow(edges, SiteRole.SEALING, SiteRole.PROMOTING, SiteRole.FENCED, SiteRole.STANDBY, SiteRole.AWAIT_CONFIRM);
        allow(
                edges,
                SiteRole.PROMOTING,
                SiteRole.ACTIVE,
                SiteRole.SEALING,
                SiteRole.FENCED,
                SiteRole.STANDBY,
                SiteRole.AWAIT_CONFIRM);
        allow(edges, SiteRole.ACTIVE, SiteRole.DRAINING, SiteRole.FENCED, SiteRole.STANDBY, SiteRole.AWAIT_CONFIRM);
        allow(
                edges,
                SiteRole.DRAINING,
                SiteRole.ACTIVE,
                SiteRole.SEALING,
                SiteRole.FENCED,
                SiteRole.STANDBY,
                SiteRole.AWAIT_CONFIRM);
        allow(
                edges,
                SiteRole.FENCED,
                SiteRole.RECONCILING,
                SiteRole.SEALING,
                SiteRole.STANDBY,
                SiteRole.AWAIT_CONFIRM,
                SiteRole.WITNESS);
        allow(
                edges,
                SiteRole.RECONCILING,
                SiteRole.STANDBY,
                SiteRole.ACTIVE,
                SiteRole.SEALING,
                SiteRole.FENCED,
                SiteRole.WITNESS);
        allow(edges, SiteRole.WITNESS, SiteRole.FENCED);
        return edges;
    }

    private static void allow(Map<SiteRole, Set<SiteRole>> edges, SiteRole from, SiteRole first, SiteRole... more) {
        edges.put(from, EnumSet.of(first, more));
    }
}
