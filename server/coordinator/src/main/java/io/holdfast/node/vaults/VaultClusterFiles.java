package io.holdfast.node.vaults;

import io.holdfast.chunk.folder.VaultMedium;
import io.holdfast.common.InputFiles;
import io.holdfast.common.Intervals;
import io.holdfast.node.init.StoreKeysFile;
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Keeps a vault's copies of the keys and of the cluster state current, and locked as long as its backups. For one thread and one disk. */
final class VaultClusterFiles {
    /** Without new backups, the state is written no more often. */
    private static final Duration MIN_INTERVAL = Duration.ofMinutes(1);

    private static final Duration LOCK_INTERVAL = Duration.ofDays(1);

    private final VaultMedium medium;
    private final VaultFeeders.Node node;
    private Optional<StoreKeysFile> writtenKeys = Optional.empty();
    private Instant keysLockedUntil = Instant.EPOCH;
    private long writtenIndex = -1;
    private Instant writtenAt = Instant.EPOCH;
    private Instant lockedAt = Instant.EPOCH;

    VaultClusterFiles(VaultMedium medium, VaultFeeders.Node node) {
        this.medium = medium;
        this.node = node;
    }

    boolean isDue() {
        return node.stateStore().appliedIndex() != writtenIndex
                && Intervals.hasElapsed(MIN_INTERVAL, writtenAt, node.clock().instant());
    }

    /** @param lockedUntil the latest lock of any backup; empty without locks */
    void write(Optional<Instant> lockedUntil) throws IOException {
        long index = node.stateStore().appliedIndex();
        boolean isLockLonger = lockedUntil.filter(keysLockedUntil::isBefore).isPresent();
        StoreKeysFile keys = currentKeys();
        if (isLockLonger || !writtenKeys.equals(Optional.of(keys))) {
            medium.write(VaultMedium.ClusterFile.KEYS, keys.bytes(), lockedUntil);
            writtenKeys = Optional.of(keys);
            keysLockedUntil = lockedUntil.orElse(keysLockedUntil);
        }
        // One locked copy a day is enough, since a recovery finds the later backups by itself.
        Optional<Instant> recordLock = lockedUntil.filter(_ -> isLockLonger
                || Intervals.hasElapsed(LOCK_INTERVAL, lockedAt, node.clock().instant()));
        medium.write(VaultMedium.ClusterFile.RECORD, node.record().seal(), recordLock);
        writtenIndex = index;
        writtenAt = node.clock().instant();
        lockedAt = recordLock.isPresent() ? writtenAt : lockedAt;
    }

    /** No key is dropped: the vault may outlast a dedup domain. */
    private StoreKeysFile currentKeys() throws IOException {
        ClusterState state = node.stateStore().state();
        Optional<StoreKeysFile> known = writtenKeys.isPresent() ? writtenKeys : readKeys();
        Map<String, String> recoveryKeys = new HashMap<>();
        StoreKeysFile.read(node.storeFolder(), _ -> {}).ifPresent(own -> recoveryKeys.putAll(own.recoveryKeys()));
        known.ifPresent(keys -> recoveryKeys.putAll(keys.recoveryKeys()));
        StoreKeysFile next = new StoreKeysFile(
                        state.mbr().orElseThrow().cluster(),
                        InputFiles.readText(node.mbrFile()),
                        recoveryKeys,
                        known.flatMap(StoreKeysFile::keyring))
                .withDomainKeys(
                        StateResources.all(state, Resource.Type.DOMAIN_KEY)
                                .map(DomainKeyResource::of)
                                .toList(),
                        state.epoch());
        if (known.isPresent() && !next.canReplace(known.get())) {
            medium.setKeysAside(known.get().bytes());
        }
        return next;
    }

    private Optional<StoreKeysFile> readKeys() throws IOException {
        Optional<byte[]> bytes = medium.read(VaultMedium.ClusterFile.KEYS);
        if (bytes.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(StoreKeysFile.parse(bytes.get()));
        } catch (IOException _) {
            medium.setKeysAside(bytes.get());
            return Optional.empty();
        }
    }
}
