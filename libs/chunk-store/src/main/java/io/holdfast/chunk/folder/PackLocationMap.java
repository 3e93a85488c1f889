package io.holdfast.chunk.folder;

import io.holdfast.chunk.bucket.Bucket;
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
        static final ObjectVersion NONE = new ObjectVersion("", Bucket.NEWEST);

        /** Version ids are compared only if both sides have one. */
        boolean is(Bucket.Item item) {
            return key.equals(item.key())
                    && (version.equals(Bucket.NEWEST)
                            || item.version().equals(Bucket.NEWEST)
                            || version.equals(item.version()));
        }

        /** Whether an object of the same pack and kind is from an earlier round than this one. */
        boolean follows(BucketObjectKey other) {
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
    ObjectVersion data = ObjectVersion.NONE;

    ObjectVersion map = ObjectVersion.NONE;

    /** Whether {@link #mapObject} has the current revision. */
    boolean told;

    /** The ranges that {@link #dataObject} holds, concatenated. */
    ByteRanges stored = ByteRanges.NONE;

    /** The stored ranges that no sweep has dropped; the rest reads as zeros. */
    ByteRanges kept = ByteRanges.NONE;

    /** The live ranges that the local file also has. */
    ByteRanges here = ByteRanges.NONE;

    /** Whether the file still has the chunks, and not the manifests alone. */
    boolean cached;

    /** Whether the local file has holes everywhere outside {@link #localRanges}. */
    boolean punched = true;

    /** Until when a locked piece needs the pack, in seconds since 1970. */
    long until;

    /** Until when both objects are locked. */
    long locked;

    PackLocationMap(int pack) {
        this.pack = pack;
    }

    boolean isInBucket() {
        return !data.equals(ObjectVersion.NONE);
    }

    /** Marks the pack as local only, so that it is uploaded again. The local file must be complete. */
    void leaveBucket() {
        data = ObjectVersion.NONE;
        stored = ByteRanges.NONE;
        kept = ByteRanges.NONE;
        here = ByteRanges.NONE;
        cached = false;
        punched = true;
        changed();
    }

    void changed() {
        revision++;
        told = false;
    }

    /** Whether so much of the object is dropped that a smaller one is worth writing. */
    boolean isWorthRewriting() {
        return isInBucket()
                && FolderGcExecutor.muchGarbage(stored.bytes() - kept.bytes(), stored.bytes());
    }

    byte[] bytes(byte[] index) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        for (int number : new int[] {MAGIC, VERSION, pack, (int) length}) {
            out.writeInt(number);
        }
        for (long number : new long[] {writtenMicros, revision, until, locked}) {
            out.writeLong(number);
        }
        for (boolean flag : new boolean[] {told, cached, punched}) {
            out.writeBoolean(flag);
        }
        for (String text : new String[] {data.key(), data.version(), map.key(), map.version()}) {
            out.writeUTF(text);
        }
        for (ByteRanges some : new ByteRanges[] {stored, kept, here}) {
            some.write(out);
        }
        out.writeInt(index.length);
        out.write(index);
        out.write(PackFormat.sha256().digest(bytes.toByteArray()));
        return bytes.toByteArray();
    }

    /** @throws IOException when the bytes are damaged, of another pack, or of an unknown version */
    static Parsed parse(byte[] bytes, int pack) throws IOException {
        byte[] checked = Arrays.copyOf(bytes, Math.max(0, bytes.length - PackFormat.DIGEST_BYTES));
        byte[] digest = Arrays.copyOfRange(bytes, checked.length, bytes.length);
        if (!Arrays.equals(PackFormat.sha256().digest(checked), digest)) {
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
        map.until = in.readLong();
        map.locked = in.readLong();
        map.told = in.readBoolean();
        map.cached = in.readBoolean();
        map.punched = in.readBoolean();
        map.data = new ObjectVersion(in.readUTF(), in.readUTF());
        map.map = new ObjectVersion(in.readUTF(), in.readUTF());
        map.stored = ByteRanges.read(in, map.length);
        map.kept = ByteRanges.read(in, map.length).and(map.stored);
        map.here = ByteRanges.read(in, map.length).and(map.kept);
        if (in.readInt() != in.available()) {
            throw new IOException("its index has another length than it says");
        }
        return new Parsed(map, in.readAllBytes());
    }
}
