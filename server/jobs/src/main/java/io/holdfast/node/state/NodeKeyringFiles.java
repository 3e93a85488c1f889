package io.holdfast.node.state;

import io.holdfast.chunk.Keyring;
import io.holdfast.common.InputFiles;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.KeyringFolder;
import io.holdfast.node.init.KeyringSlots;
import io.holdfast.node.init.MbrRecoveryKeys;
import io.holdfast.node.init.StoreKeysFile;
import io.holdfast.replication.raft.RaftHostEventListener;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the cluster state's keyring into this node's folder {@code ca} and its MBR, and reports which keyring its files have. A
 * failed write is tried again with the next log entry. Thread-safe.
 */
public final class NodeKeyringFiles implements RaftHostEventListener {
    private static final Logger LOG = LoggerFactory.getLogger(NodeKeyringFiles.class);

    private final NodeConfig config;
    private final KeyringFolder folder;
    private final MasterBackupRecordFile mbrFile;
    private final Supplier<UUID> lineage;
    private @Nullable Seen lastApplied;
    private @Nullable Keyring targetKeyring;
    private @Nullable Keyring confirmedKeyring;
    private boolean isFailing;

    private record Seen(Resource domainKey, Epoch epoch) {}

    /** @param lineage this node's current lineage */
    public NodeKeyringFiles(NodeConfig config, MasterBackupRecordFile mbrFile, Supplier<UUID> lineage) {
        this.config = config;
        this.folder = new KeyringFolder(config.identity().resolveSibling(""));
        this.mbrFile = mbrFile;
        this.lineage = lineage;
    }

    @Override
    public void applied(UUID lineageId, long term, long index, ClusterState state) {
        if (lineageId.equals(lineage.get())) {
            synchronize(state);
        }
    }

    /** Brings the files up to date with this state. */
    public synchronized void synchronize(ClusterState state) {
        Optional<Seen> now = state.resource(Resource.Type.DOMAIN_KEY, ClusterFolderCreator.DEFAULT_DOMAIN_KEY)
                .map(VersionedResource::resource)
                .map(holder -> new Seen(holder, state.epoch()));
        if (now.isEmpty() || now.get().equals(lastApplied)) {
            return;
        }
        try {
            DomainKeyResource holder = DomainKeyResource.of(now.get().domainKey());
            targetKeyring = KeyringSlots.keyring(holder).orElse(null);
            if (targetKeyring != null && folder.hasMemberCa()) {
                folder.updateFrom(holder, state.epoch());
                mbrFile.refreshRecoveryKeys(folder.home());
            }
            lastApplied = now.get();
            isFailing = false;
        } catch (IOException | FormatException e) {
            if (!isFailing) {
                LOG.error("The changed passphrases are not saved in {}: {}", folder.home(), e.toString());
            }
            isFailing = true;
        }
    }

    /** The fingerprint of the newest keyring that was found in all of this node's files. */
    public synchronized Optional<String> fingerprintOnDisk() {
        Keyring next = targetKeyring;
        if (next != null && !next.equals(confirmedKeyring) && isInAllFiles(next)) {
            confirmedKeyring = next;
        }
        return Optional.ofNullable(confirmedKeyring).map(Keyring::fingerprint);
    }

    private boolean isInAllFiles(Keyring keyring) {
        Optional<Keyring> expected = Optional.of(keyring);
        try {
            if ((folder.hasMemberCa() && !folder.keyring().equals(expected))
                    || !matchesKeyring(InputFiles.readText(config.mbr()), keyring)) {
                return false;
            }
            if (config.hasRole(NodeConfig.STORAGE_ROLE)) {
                for (Path copy : StoreKeysFile.copyPaths(new NodeStoreBinding(config).storeFolder())) {
                    if (StoreKeysFile.readCopy(copy, _ -> {})
                            .filter(keys -> keys.keyring().equals(expected) && matchesKeyring(keys.mbr(), keyring))
                            .isEmpty()) {
                        return false;
                    }
                }
            }
            return true;
        } catch (IOException | FormatException e) {
            return false;
        }
    }

    /** True for an MBR without recovery keys, because no passphrase unlocks anything in it. */
    private static boolean matchesKeyring(String mbrText, Keyring keyring) {
        return MbrRecoveryKeys.fromMbrText(mbrText)
                .map(keys -> keys.issuer().keyring().equals(Optional.of(keyring)))
                .orElse(true);
    }
}
