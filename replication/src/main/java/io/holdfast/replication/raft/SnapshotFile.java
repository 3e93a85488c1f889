package io.holdfast.replication.raft;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.holdfast.common.DurableFile;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;

/**
 * The file of a snapshot: a state and the last entry in it. All numbers are big-endian.
 *
 * <pre>
 * offset  bytes
 *      0      4  "HFSN"
 *      4      4  version, 1
 *      8      8  term of the last entry
 *     16      8  index of the last entry
 *     24      4  length n of the state
 *     28      n  state, holdfast.cluster.v1.State
 *   28+n     32  SHA-256 of everything before
 * </pre>
 */
final class SnapshotFile {
    private static final int MAGIC = 0x4846534e;
    private static final int VERSION = 1;
    private static final int HEADER_BYTES = 28;
    private static final int DIGEST_BYTES = 32;

    record Content(ClusterState state, long term, long index) {}

    private SnapshotFile() {}

    static void write(Path file, Content content) throws IOException {
        ByteString state = content.state().toBytes();
        // Make only one copy: the serialized state may take a tenth of the heap.
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + state.size() + DIGEST_BYTES);
        out.putInt(MAGIC)
                .putInt(VERSION)
                .putLong(content.term())
                .putLong(content.index())
                .putInt(state.size());
        state.copyTo(out);
        out.put(Sha256.ofPrefix(out.array(), out.position()));
        DurableFile.write(file, out.array());
    }

    /** Reads a file. @throws IOException when it is damaged or of an unknown version */
    static Content read(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (bytes.length < HEADER_BYTES + DIGEST_BYTES || in.getInt() != MAGIC) {
            throw damagedError(file, "it is not a snapshot, or too short");
        }
        int version = in.getInt();
        if (version != VERSION) {
            throw new IOException(
                    "Snapshot %s has version %s; this program knows %s. Start a newer version of Holdfast on this node."
                            .formatted(file, version, VERSION));
        }
        long term = in.getLong();
        long index = in.getLong();
        int length = in.getInt();
        if (length != bytes.length - HEADER_BYTES - DIGEST_BYTES) {
            throw damagedError(file, "its length does not match");
        }
        byte[] expected = Arrays.copyOfRange(bytes, HEADER_BYTES + length, bytes.length);
        if (!MessageDigest.isEqual(expected, Sha256.ofPrefix(bytes, HEADER_BYTES + length))) {
            throw damagedError(file, "its checksum does not match");
        }
        ByteString state = UnsafeByteOperations.unsafeWrap(bytes, HEADER_BYTES, length);
        return new Content(ClusterState.parse(state), term, index);
    }

    private static IOException damagedError(Path file, String detail) {
        return new IOException("Snapshot %s is damaged: %s. Start this node with an empty Raft folder, as a new member."
                .formatted(file, detail));
    }
}
