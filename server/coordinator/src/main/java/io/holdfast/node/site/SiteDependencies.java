package io.holdfast.node.site;

import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.modeswitch.ReplicationState;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The interfaces through which {@link SiteStateMachineDriver} and {@link SiteSwitchService} use the rest of the node. */
public final class SiteDependencies {
    private static final Logger LOG = LoggerFactory.getLogger(SiteDependencies.class);

    private SiteDependencies() {}

    /** What the other nodes say: see {@link PeerMonitor}. */
    interface PeerReports {
        /** Asks every other node now, and remembers. */
        List<PeerMonitor.PeerStatus> round();

        List<PeerMonitor.PeerStatus> all();

        List<PeerMonitor.PeerStatus> of(Site which);

        Optional<Long> lastContactMicros();
    }

    /** The steps of a change of the active site: see {@link SiteSwitchSteps}. */
    interface Steps {
        String promisedTo();

        void persistPromise(Epoch epoch, String candidate) throws IOException, StaleEpochException;

        void askPromise(String member, String candidate, Epoch epoch) throws RemoteException;

        /** Whether the witness has lost these members, too. */
        boolean askWitness(String witness, Set<String> lost, long term, long question)
                throws RemoteException;

        /** Gives the lead of the group that this node leads to a member of a site. */
        void prefer(UUID lineage, Site preferred) throws IOException;

        /**
         * Gives the lead to a site as soon as that can be done, and blocks until then, or until it is not
         * wanted any more. Says once why it waits.
         */
        default void preferWhile(BooleanSupplier wanted, Supplier<UUID> lineage, Site preferred) {
            for (int attempt = 1; wanted.getAsBoolean(); attempt++) {
                try {
                    prefer(lineage.get(), preferred);
                    return;
                } catch (IOException | RuntimeException e) {
                    if (attempt == 1) {
                        LOG.info("The lead stays here for now: {}", e.getMessage());
                    }
                }
                try {
                    Thread.sleep(SiteStateMachineDriver.ROUND);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    return;
                }
            }
        }

        /**
         * Reads of each member, which has promised this epoch, the log that it takes part in a promotion
         * with. What was read for the same epoch before is not read again.
         */
        Logs readTails(Epoch epoch, Set<String> members) throws IOException;

        /**
         * Logs that were read for a promotion.
         *
         * @param members whose they are
         * @param newest the newest epoch in the one that wins, committed or not; 0 without one
         * @param text a line on each member that was asked, for operators
         */
        record Logs(Set<String> members, Epoch newest, String text) {}

        void closeLineages(UUID but) throws IOException;

        void openLineage(UUID lineage, Epoch epoch, int quorum) throws IOException;

        /** @param lastContactMicros when a site that is given up was heard last; 0 for none */
        ClusterState seed(
                UUID lineage,
                Epoch epoch,
                EpochChangeKind kind,
                String reason,
                String operator,
                long lastContactMicros)
                throws IOException, InterruptedException;

        void reconcile(Epoch epoch, List<PeerMonitor.PeerStatus> peers) throws IOException;
    }

    /** What runs while this site is active. */
    public interface Services {
        void allow(Epoch epoch);

        void forbid();

        boolean isReady();

        void watchReplication(SiteStateMachineDriver controller);

        void commitReplication(ReplicationState state) throws InterruptedException;

        boolean awaitCaughtUp() throws InterruptedException;

        boolean isLevel();

        boolean lagBounded();

        /** The agent that does an open job, for display. */
        String agentOf(JobRecord job);

        /** Asks the agent of an open job to stop it at a checkpoint. */
        void checkpoint(JobRecord job) throws RemoteException;
    }
}
