package io.holdfast.chunk.bucket;

import io.holdfast.standard.BucketLocation;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.Arrays;
import java.util.ServiceLoader;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The objects below one prefix of a bucket. Keys are relative to that prefix. Thread-safe.
 *
 * <p>Calls retry a few times, then fail with a one-sentence message that holds no secret. A failed write may have taken effect.
 * {@link NoSuchFileException} means that the server reported this object missing, never that the server or bucket is unavailable.
 * Implementations must pass {@code BucketContractTest}.
 */
public interface Bucket extends Closeable {
    /** The maximum payload of one request. */
    int PART_BYTES = 8 << 20;

    /** Selects the latest version of an object, or the only one in an unversioned bucket. */
    String LATEST_VERSION = "";

    /** Asks the server what it can do; writes and deletes a small object for that. */
    Capabilities probe() throws IOException;

    /** Asks the server whether the bucket has object lock now; writes nothing. */
    boolean hasObjectLock() throws IOException;

    /** Returns where this process looks for the access key. Sends no request to the bucket. */
    AccessKeySource keySource();

    /**
     * Writes a new object, atomically; the server checks every byte against a checksum. Where the server has
     * {@link Capabilities#conditionalPuts}, an object that has this key stays as it is.
     *
     * @return the version of the object that has the key, and these bytes
     * @throws KeyExists when the object that stays has other bytes
     */
    String create(String key, long sizeBytes, Content source) throws IOException;

    /** The key already holds an object with different content. */
    final class KeyExists extends IOException {
        private static final long serialVersionUID = 1;

        public KeyExists(String key) {
            super("Somebody else has written the object " + key + ": change the bucket's key");
        }
    }

    /** Writes a small object, overwriting any with the same key. */
    void replace(String key, byte[] bytes) throws IOException;

    /** Up to {@code length} bytes from {@code offset} on; fewer only where the object ends. */
    byte[] read(String key, String version, long offset, int length) throws IOException;

    /** Lists all versions of the objects with this key prefix, in key order, including those marked deleted. */
    void list(String prefix, Consumer<Item> consumer) throws IOException;

    /** Locks this version against deletion until the given time. Never shortens a lock. */
    void lock(String key, String version, Instant until) throws IOException;

    /** Deletes a version for good. @return false when a lock keeps it */
    boolean delete(String key, String version) throws IOException;

    /** The request statistics since this bucket was opened. */
    Traffic traffic();

    @Override
    void close();

    /**
     * The features that the server supports for a bucket.
     *
     * @param conditionalPuts a write can be made conditional on the key being unused
     * @param locks the bucket has object lock
     */
    record Capabilities(boolean conditionalPuts, boolean locks) {}

    /**
     * One version of an object.
     *
     * @param written by the server's clock
     */
    record Item(String key, String version, long bytes, Instant written) {}

    /** Request and payload byte counters. Each retry counts as a request. */
    record Traffic(long requests, long failures, long bytesWritten, long bytesRead) {}

    /** The length of the payload that starts at {@code offset} of an object. */
    static int partLength(long offset, long sizeBytes) {
        return (int) Math.min(PART_BYTES, sizeBytes - offset);
    }

    /** The content of an upload. Read by one thread, in ascending offsets. */
    interface Content {
        /** Fills {@code target} with the bytes from {@code offset} on. */
        void read(long offset, byte[] target) throws IOException;

        /** Returns the payload of the request that starts at {@code offset}. */
        default byte[] part(long offset, long sizeBytes) throws IOException {
            byte[] part = new byte[partLength(offset, sizeBytes)];
            read(offset, part);
            return part;
        }

        /** As {@link #part}, for a client that reads it several times and on any thread, until the upload ends. */
        default Supplier<InputStream> partStreams(long offset, long sizeBytes) throws IOException {
            byte[] part = part(offset, sizeBytes);
            return () -> new ByteArrayInputStream(part);
        }

        /** Whether a stored object of the same size has this content. */
        default boolean matches(Bucket bucket, String key, String version, long sizeBytes) throws IOException {
            for (long at = 0; at < sizeBytes; at += PART_BYTES) {
                if (!Arrays.equals(bucket.read(key, version, at, PART_BYTES), part(at, sizeBytes))) {
                    return false;
                }
            }
            return true;
        }

        static Content of(byte[] bytes) {
            return (offset, target) -> System.arraycopy(bytes, (int) offset, target, 0, target.length);
        }
    }

    interface Opener {
        /** Finds the adapter for a location with {@link ServiceLoader}, only when a bucket is opened. */
        Opener INSTALLED = settings -> ServiceLoader.load(Opener.class).stream()
                .map(ServiceLoader.Provider::get)
                .filter(opener -> opener.supports(settings.location()))
                .findFirst()
                .orElseThrow(() -> new IOException("This program has no object storage in it"))
                .open(settings);

        default boolean supports(BucketLocation location) {
            return true;
        }

        /** Sends no request yet. */
        Bucket open(BucketSettings settings) throws IOException;
    }
}
