package io.holdfast.chunk.folder;

import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.standard.BucketLocation;
import io.holdfast.standard.Sha256;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The folder or bucket of a vault, in the standard's layout. A pack is written whole, and never changed. Thread-safe. A failed write may have
 * taken effect.
 */
public abstract sealed class VaultMedium implements Closeable permits VaultFolder, VaultBucket {
    /** The files with which the passphrase alone opens a vault, and recovers its cluster. */
    public enum ClusterFile {
        KEYS,
        RECORD
    }

    /** A pack whose bytes are there. Its index may not be. */
    record Pack(long bytes, Instant written) {}

    final String place;

    VaultMedium(String place) {
        this.place = place;
    }

    public static VaultMedium of(Path folder) {
        return new VaultFolder(folder);
    }

    /** Closing the medium closes the bucket. */
    public static VaultMedium of(Bucket bucket, BucketLocation location) {
        return new VaultBucket(bucket, location.toString());
    }

    /**
     * Returns the marker; empty if the place is not prepared, or no disk is mounted.
     *
     * @throws StoreException.ReadOnly if it is another cluster's vault
     */
    public final Optional<VaultMarker> marker(UUID cluster) throws IOException {
        Optional<VaultMarker> found = readMarker();
        if (found.isPresent() && !found.get().cluster().equals(cluster)) {
            throw new StoreException.ReadOnly(place + " is the vault of another cluster");
        }
        return found;
    }

    /**
     * Makes an empty place a vault; leaves this cluster's vault as it is.
     *
     * @throws StoreException.ReadOnly if anything else is there
     */
    public final VaultMarker prepare(UUID cluster) throws IOException {
        probe();
        Optional<VaultMarker> found = marker(cluster);
        if (found.isPresent()) {
            return found.get();
        }
        if (!isEmpty()) {
            throw new StoreException.ReadOnly(place + " is neither empty nor a vault");
        }
        VaultMarker marker = new VaultMarker(cluster, UUID.randomUUID());
        create(marker);
        return marker;
    }

    /** Whether {@link #lock} has any effect. */
    public abstract boolean hasLocks() throws IOException;

    /** Returns the newest copy. */
    public abstract Optional<byte[]> read(ClusterFile file) throws IOException;

    /** Writes a copy that replaces the earlier ones, and is locked if the time is given. */
    public abstract void write(ClusterFile file, byte[] bytes, Optional<Instant> lockedUntil) throws IOException;

    /** Keeps a file {@code KEYS} that is to be replaced by one without all of its secrets. It may be all that opens older backups. */
    public final void setKeysAside(byte[] bytes) throws IOException {
        writeOnce(ClusterFile.KEYS + ".unread-" + Sha256.hex(bytes).substring(0, 16), bytes);
    }

    abstract void writeOnce(String name, byte[] bytes) throws IOException;

    abstract void probe() throws IOException;

    abstract Optional<VaultMarker> readMarker() throws IOException;

    abstract boolean isEmpty() throws IOException;

    abstract void create(VaultMarker marker) throws IOException;

    /** From now on, writing fails unless the place has this marker. */
    abstract void bind(VaultMarker marker) throws IOException;

    /** Lists the packs. The calls about a pack need this, unless this medium has written it. */
    abstract Map<Integer, Pack> packs() throws IOException;

    /** Fails if another writer has taken the number. */
    abstract void writePack(int pack, long bytes, Bucket.Content content) throws IOException;

    abstract void writeIndex(int pack, byte[] index) throws IOException;

    /** Empty if there is none. */
    abstract byte[] readIndex(int pack) throws IOException;

    /** Returns fewer bytes only where the pack ends. */
    abstract byte[] read(int pack, long offset, int length) throws IOException;

    /** Locks a pack and its index. Sends no request for a lock that this medium has set. */
    abstract void lock(int pack, Instant until) throws IOException;

    /** @return false if a lock keeps it */
    abstract boolean delete(int pack) throws IOException;

    abstract Set<VaultNote> notes() throws IOException;

    abstract void add(VaultNote note) throws IOException;

    abstract void remove(VaultNote note) throws IOException;

    /** Deletes what interrupted writes have left before a time, and replaced cluster files. */
    abstract void tidy(Instant before) throws IOException;
}
