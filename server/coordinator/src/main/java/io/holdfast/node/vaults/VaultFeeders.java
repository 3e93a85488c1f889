package io.holdfast.node.vaults;

import io.holdfast.chunk.FrameRepairer;
import io.holdfast.common.ErrorText;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.VaultView;
import io.holdfast.node.state.ApiErrors;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateResources;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ResourceFields;
import io.holdfast.standard.VaultResource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The vaults of a cluster. On the active site's leader it keeps one {@link VaultFeeder} for each. Thread-safe. */
public final class VaultFeeders implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(VaultFeeders.class);
    private static final Duration PREPARE_TIMEOUT = Duration.ofSeconds(50);

    private final Node node;
    private final VaultAccess access;
    private final Map<UUID, VaultFeeder> feeders = new ConcurrentHashMap<>();
    private long seenIndex = -1;
    private boolean closed;

    /** Makes the file {@code RECORD} of the present cluster state. */
    public interface RecordSource {
        byte[] seal() throws IOException;
    }

    /**
     * What feeding needs of a node.
     *
     * @param siteStores the stores of this site
     * @param mayExpire whether the clock and the holds are trusted enough for retention
     * @param grace of garbage collection
     * @param storeFolder need not exist
     */
    public record Node(
            RaftClusterStateStore stateStore,
            NodeRpcClients rpcClients,
            FrameRepairer.RemoteStore siteStores,
            RecordSource record,
            BooleanSupplier isLeader,
            BooleanSupplier mayExpire,
            Duration grace,
            Path data,
            Path storeFolder,
            Path mbrFile,
            InstantSource clock) {}

    public VaultFeeders(Node node, VaultAccess access) {
        this.node = node;
        this.access = access;
    }

    private List<Resource> resources() {
        return StateResources.all(node.stateStore().state(), Resource.Type.VAULT)
                .toList();
    }

    /** The leader's periodic task. A feeder begins only when the one before has ended, since they share a folder. */
    public synchronized void runOnce() {
        List<Resource> wanted = closed ? List.of() : resources();
        Epoch epoch = node.stateStore().state().epoch();
        boolean hasEnded = feeders.values()
                .removeIf(
                        feeder -> !(feeder.isAlive() && wanted.contains(feeder.resource) && feeder.epoch.equals(epoch))
                                && feeder.stop());
        if (hasEnded) {
            tidy(Stream.concat(wanted.stream(), feeders.values().stream().map(feeder -> feeder.resource))
                    .toList());
        }
        for (Resource vault : wanted) {
            if (!feeders.containsKey(vault.id()) && node.isLeader().getAsBoolean()) {
                VaultFeeder feeder = new VaultFeeder(vault, epoch, node, access);
                feeders.put(vault.id(), feeder);
                feeder.start();
            }
        }
        long index = node.stateStore().appliedIndex();
        if (index != seenIndex) {
            seenIndex = index;
            feeders.values().forEach(VaultFeeder::wake);
        }
    }

    private void tidy(List<Resource> vaults) {
        try {
            access.retainOnly(vaults);
        } catch (IOException e) {
            LOG.warn("The indexes of a former vault stay: {}", ErrorText.of(e));
        }
    }

    private Optional<VaultFeeder> feederOf(Resource vault) {
        return Optional.ofNullable(feeders.get(vault.id()))
                .filter(feeder -> feeder.isAlive() && feeder.resource.equals(vault));
    }

    /** Only the leader knows more than their settings. */
    public List<VaultView> views() {
        long index = node.stateStore().appliedIndex();
        return resources().stream()
                .map(vault -> feederOf(vault)
                        .map(feeder -> feeder.view(index))
                        .orElseGet(() -> VaultStatus.UNKNOWN.view(VaultResource.of(vault), 0, Optional.empty())))
                .sorted(Comparator.comparing(VaultView::name))
                .toList();
    }

    /** The names of the vaults that the leader knows to keep a backup. */
    public List<String> copiesOf(UUID backup) {
        Instant now = node.clock().instant();
        return resources().stream()
                .filter(vault -> feederOf(vault)
                        .filter(feeder -> feeder.status().surelyKeeps(backup, now))
                        .isPresent())
                .map(Resource::name)
                .sorted()
                .toList();
    }

    /** Has a vault checked now. Its view is BUSY until that is done. */
    public void check(String name) {
        Resource vault = resources().stream()
                .filter(one -> one.name().equals(name))
                .findFirst()
                .orElseThrow(
                        () -> ApiException.notFound("There is no vault '" + name + "'", "See: holdfast vault list"));
        runOnce();
        feederOf(vault)
                .orElseThrow(() -> ApiException.unavailable("Vault " + name + " has just been changed", "Try again"))
                .askForCheck();
    }

    /**
     * Tests a vault's place, and marks it as this cluster's vault if it is empty. Stores nothing.
     *
     * @param keyFile the text of a new access key
     * @return the resource, with that key sealed in it
     */
    public Resource prepare(Resource vault, Optional<String> keyFile) {
        Resource sealed = ApiErrors.parse(
                () -> ResourceFields.canonical(
                        keyFile.map(text -> access.withKey(vault, text)).orElse(vault)),
                "");
        FutureTask<Resource> task = new FutureTask<>(() -> {
            access.prepare(VaultResource.of(sealed), node.data());
            return sealed;
        });
        // A hanging mount would block the carrier of this virtual thread.
        Thread.ofPlatform().daemon().name("vault-prepare").start(task);
        try {
            return task.get(PREPARE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw ApiException.refused(
                    "Refused vault %s: %s"
                            .formatted(vault.name(), VaultAccess.explain(Objects.requireNonNull(e.getCause()))),
                    "Fix that, and run this again");
        } catch (TimeoutException _) {
            task.cancel(true);
            throw ApiException.unavailable(
                    "The place of vault " + vault.name() + " does not answer", "Check that the leader can reach it");
        } catch (InterruptedException _) {
            task.cancel(true);
            Thread.currentThread().interrupt();
            throw ApiException.unavailable("Interrupted", "Run this again");
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        feeders.values().forEach(VaultFeeder::stop);
    }
}
