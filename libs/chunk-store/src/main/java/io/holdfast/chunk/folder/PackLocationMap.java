package io.holdfast.chunk.folder;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.standard.Sha256;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Arrays;

/**
 * The locations of one pack's bytes, in the bucket and on disk, and its pending work. It is the file
 * {@code packs/0000000001.map}; with the pack's index behind it, it is the pack's map object. Only {@link
 * PackLocationMapStore#update} changes one, and only a copy that nobody else sees yet.
 *
 * <p>Layout, version 1; numbers are big-endian, a text is a u16 and its bytes, ranges are a u32 count and two u32
 * for each:
 *
 * <pre>
 * "HFPM"  u32 version  u32 pack  u32 length  u64 written, microseconds  u64 revision
 * u64 lock needed until  u64 locked until  u8 map uploaded  u8 cached  u8 punched
 * texts: key and version of the data, key and version of the map object
 * ranges: stored, live, local  u32 n, n bytes index  SHA-256 of all before
 * </pre>
 */
final class PackLocationMap {
    /** Exceeds the size of the map and index of a pack with {@link PackFormat#MAX_FRAMES} frames. */
    static final int MAX_BYTES = Bucket.PART_BYTES;

    private static final int MAGIC = 0x4846504d;
    private static final int VERSION = 1;

    /** One version of an object. */
    record ObjectVersion(String key, String version) {
        static final ObjectVersion NONE = new ObjectVersion("", Bucket.LATEST_VERSION);

        /** Version ids are compared only if both sides have one. */
        boolean matches(Bucket.Item item) {
            return key.equals(item.key())
                    && (version.equals(Bucket.LATEST_VERSION)
                            || item.version().equals(Bucket.LATEST_VERSION)
                            || version.equals(item.version()));
        }

        /** Whether an object of the same pack and kind is from an earlier round than this one. */
        boolean isNewerThan(BucketObjectKey other) {
            return BucketObjectKey.parse(key)
                    .filter(own -> own.round() > other.round())
                    .isPresent();
        }
    }

    /** A map with the pack index that accompanies it in the bucket. In the local file the index is empty. */
    static final class Parsed {
        final PackLocationMap map;
        final byte[] index;

        Parsed(PackLocationMap map, byte[] index) {
            this.map = map;
            this.index = index;
        }
    }

    final int pack;
    long length;
    long writtenMicros;

    /** Incremented by each change that must be uploaded. */
    long revision;

    /** The object with the pack's bytes. While there is none, the pack's file has them all. */
    ObjectVersion dataObject = ObjectVersion.NONE;

    ObjectVersion mapObject = ObjectVersion.NONE;

    /** Whether {@link #mapObject} has the current revision. */
    boolean mapUploaded;

    /** The ranges that {@link #dataObject} holds, concatenated. */
    ByteRanges storedRanges = ByteRanges.NONE;

    /** The stored ranges that no sweep has dropped; the rest reads as zeros. */
    ByteRanges liveRanges = ByteRanges.NONE;

    /** The live ranges that the local file also has. */
    ByteRanges localRanges = ByteRanges.NONE;

    /** Whether the file still has the chunks, and not the manifests alone. */
    boolean chunksCached;

    /** Whether the local file has holes everywhere outside {@link #localRanges}. */
    boolean holesPunched = true;

    /** Until when a locked piece needs the pack, in seconds since 1970. */
    long lockNeededUntil;

    /** Until when both objects are locked. */
    long lockedUntil;

    PackLocationMap(int pack) {
        this.pack = pack;
    }

    boolean isInBucket() {
        return !dataObject.equals(ObjectVersion.NONE);
    }

    /** Marks the pack as local only, so that it is uploaded again. The local file must be complete. */
    void resetToLocal() {
        dataObject = ObjectVersion.NONE;
        storedRanges = ByteRanges.NONE;
        liveRanges = ByteRanges.NONE;
        localRanges = ByteRanges.NONE;
        chunksCached = false;
        holesPunched = true;
        markChanged();
    }

    void markChanged() {
        revision++;
        mapUploaded = false;
    }

    /** Whether so much of the object is dropped that a smaller one is worth writing. */
    boolean isWorthRewriting() {
        return isInBucket()
                && FolderGcExecutor.isWorthReclaiming(storedRanges.bytes() - liveRanges.bytes(), storedRanges.bytes());
    }

    byte[] encode(byte[] index) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        for (int number : new int[] {MAGIC, VERSION, pack, (int) length}) {
            out.writeInt(number);
        }
        for (long number : new long[] {writtenMicros, revision, lockNeededUntil, lockedUntil}) {
            out.writeLong(number);
        }
        for (boolean flag : new boolean[] {mapUploaded, chunksCached, holesPunched}) {
            out.writeBoolean(flag);
        }
        for (String text :
                new String[] {dataObject.key(), dataObject.version(), mapObject.key(), mapObject.version()}) {
            out.writeUTF(text);
        }
        for (ByteRanges some : new ByteRanges[] {storedRanges, liveRanges, localRanges}) {
            some.write(out);
        }
        out.writeInt(index.length);
        out.write(index);
        out.write(Sha256.of(bytes.toByteArray()));
        return bytes.toByteArray();
    }

    /** @throws IOException when the bytes are damaged, of another pack, or of an unknown version */
    static Parsed parse(byte[] bytes, int pack) throws IOException {
        byte[] checked = Arrays.copyOf(bytes, Math.max(0, bytes.length - PackFormat.DIGEST_BYTES));
        byte[] digest = Arrays.copyOfRange(bytes, checked.length, bytes.length);
        if (!Arrays.equals(Sha256.of(checked), digest)) {
            throw new IOException("its checksum is wrong");
        }
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(checked));
        if (in.readInt() != MAGIC || in.readInt() != VERSION || in.readInt() != pack) {
            throw new IOException("it is no map of pack " + pack + " in version " + VERSION);
        }
        PackLocationMap map = new PackLocationMap(pack);
        map.length = Integer.toUnsignedLong(in.readInt());
        map.writtenMicros = in.readLong();
        map.revision = in.readLong();
        map.lockNeededUntil = in.readLong();
        map.lockedUntil = in.readLong();
        map.mapUploaded = in.readBoolean();
        map.chunksCached = in.readBoolean();
        map.holesPunched = in.readBoolean();
        map.dataObject = new ObjectVersion(in.readUTF(), in.readUTF());
        map.mapObject = new ObjectVersion(in.readUTF(), in.readUTF());
        map.storedRanges = ByteRanges.read(in, map.length);
        map.liveRanges = ByteRanges.read(in, map.length).intersect(map.storedRanges);
        map.localRanges = ByteRanges.read(in, map.length).intersect(map.liveRanges);
        if (in.readInt() != in.available()) {
            throw new IOException("its index has another length than it says");
        }
        return new Parsed(map, in.readAllBytes());
    }
}
