package io.holdfast.node.site;

import io.holdfast.common.Retry;
import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.modeswitch.ReplicationState;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.transport.epoch.StaleEpochException;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The interfaces through which {@link SiteStateMachineDriver} and {@link SiteSwitchService} use the rest of the node. */
public final class SiteDependencies {
    private static final Logger LOG = LoggerFactory.getLogger(SiteDependencies.class);

    private SiteDependencies() {}

    /** The status of the other nodes; see {@link PeerMonitor}. */
    interface PeerReports {
        /** Polls every other node now, and stores the results. */
        List<PeerMonitor.PeerStatus> pollAll();

        List<PeerMonitor.PeerStatus> all();

        List<PeerMonitor.PeerStatus> membersAt(Site site);

        /** Returns what the reachable members of a site have said of themselves. */
        default Stream<NodeDescription> answersAt(Site site) {
            return membersAt(site).stream()
                    .filter(PeerMonitor.PeerStatus::reachable)
                    .flatMap(peer -> peer.description().stream());
        }

        /** Whether a site was seen active, with a leader, in an epoch. */
        default boolean isServing(Site site, Epoch epoch) {
            return answersAt(site)
                    .anyMatch(node -> node.hasRole(SiteRole.ACTIVE)
                            && node.leader()
                            && node.epoch().equals(Optional.of(epoch)));
        }

        Optional<Long> lastContactMicros();
    }

    /** The steps of a change of the active site: see {@link SiteSwitchSteps}. */
    interface Steps {
        String promisedTo();

        void persistPromise(Epoch epoch, String candidate) throws IOException, StaleEpochException;

        /** Returns the member's durable promise after it has granted this one. */
        Epoch askPromise(String member, String candidate, Epoch epoch) throws RemoteException;

        /** Whether the witness cannot reach these members either. */
        boolean askWitness(String witness, Set<String> lost, long term, long requestId) throws RemoteException;

        /** Transfers this node's Raft leadership to a member of a site. */
        void transferLeadership(UUID lineage, Site preferred) throws IOException;

        /** Retries {@link #transferLeadership} until it succeeds or is no longer wanted. Blocks; logs only the first failure. */
        default void transferLeadershipWhile(BooleanSupplier wanted, Supplier<UUID> lineage, Site preferred) {
            for (int attempt = 1; wanted.getAsBoolean(); attempt++) {
                try {
                    transferLeadership(lineage.get(), preferred);
                    return;
                } catch (IOException | RuntimeException e) {
                    if (attempt == 1) {
                        LOG.info("Could not transfer the leadership yet: {}", e.getMessage());
                    }
                }
                if (!Retry.trySleep(SiteStateMachineDriver.POLL_INTERVAL)) {
                    return;
                }
            }
        }

        /** Reads the logs of the members that have promised this epoch, for a promotion. Each is read once per epoch. */
        Logs readTails(Epoch epoch, Set<String> members) throws IOException;

        /**
         * The logs read for a promotion.
         *
         * @param members the members whose logs were read
         * @param newestEpoch the newest epoch in the winning log, committed or not; 0 without a log
         * @param summary the result for each member, for operators
         */
        record Logs(Set<String> members, Epoch newestEpoch, String summary) {}

        void closeLineages(UUID except) throws IOException;

        void openLineage(UUID lineage, Epoch epoch, int quorum) throws IOException;

        /** @param lastContactMicros when the lost site last responded; 0 if no site was lost */
        ClusterState seed(
                UUID lineage, Epoch epoch, EpochChangeKind kind, String reason, String operator, long lastContactMicros)
                throws IOException, InterruptedException;

        void reconcile(Epoch epoch, List<PeerMonitor.PeerStatus> peers) throws IOException;
    }

    /** The services that run while this site is active. */
    public interface Services {
        void enable(Epoch epoch);

        void disable();

        boolean isReady();

        void checkReplication(SiteStateMachineDriver driver);

        void commitReplication(ReplicationState state) throws InterruptedException;

        boolean awaitCaughtUp() throws InterruptedException;

        boolean isInSync();

        boolean isLagBounded();

        /** The agent that does an open job, for display. */
        String agentOf(JobRecord job);

        /** Asks the agent of an open job to stop it at a checkpoint. */
        void checkpoint(JobRecord job) throws RemoteException;
    }
}
