package io.holdfast.transport.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.holdfast.agent.proto.v1.EpochNamespace;
import io.holdfast.agent.proto.v1.PieceFields;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.chunk.ChunkId;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;

/** Converts values to and from their wire form. */
public final class WireCodec {
    public static final int PROTOCOL_VERSION = 2;

    /** The largest message, in bytes: a 4 MiB chunk and its seal exceed gRPC's default. */
    public static final int MAX_MESSAGE_BYTES = 8 << 20;

    private WireCodec() {}

    /** A UUID as 16 bytes, big-endian. */
    public static ByteString bytes(UUID id) {
        return UnsafeByteOperations.unsafeWrap(ByteBuffer.allocate(16)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .array());
    }

    /**
     * Decodes a 16-byte UUID.
     *
     * @param field the field's name, for the error message
     * @throws FormatException for any other length
     */
    public static UUID uuid(ByteString bytes, String field) {
        if (bytes.size() != 16) {
            throw new FormatException(field, bytes.size() + " bytes", "the 16 bytes of a UUID");
        }
        ByteBuffer buffer = bytes.asReadOnlyByteBuffer();
        return new UUID(buffer.getLong(), buffer.getLong());
    }

    /** Encodes UUIDs by concatenation. */
    public static ByteString uuids(Collection<UUID> ids) {
        ByteBuffer bytes = ByteBuffer.allocate(Math.multiplyExact(ids.size(), 16));
        ids.forEach(id -> bytes.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits()));
        return UnsafeByteOperations.unsafeWrap(bytes.array());
    }

    /**
     * Reads UUIDs, at most {@code max} of them.
     *
     * @throws FormatException when the length is no multiple of 16, or more than {@code max} ids
     */
    public static List<UUID> uuids(ByteString bytes, int max) {
        if (bytes.size() % 16 != 0 || bytes.size() / 16 > max) {
            throw new FormatException("list of UUIDs", bytes.size() + " bytes", "n * 16 bytes with n at most " + max);
        }
        List<UUID> ids = new ArrayList<>(bytes.size() / 16);
        for (int at = 0; at < bytes.size(); at += 16) {
            ids.add(uuid(bytes.substring(at, at + 16), "UUID"));
        }
        return ids;
    }

    /** A chunk id as 32 bytes. */
    public static ByteString bytes(ChunkId id) {
        return UnsafeByteOperations.unsafeWrap(id.bytes());
    }

    /** Reads 32 bytes. @throws FormatException for another length */
    public static ChunkId chunkId(ByteString bytes) {
        return ChunkId.of(bytes.toByteArray());
    }

    /** Encodes chunk ids by concatenation. */
    public static ByteString bytes(List<ChunkId> ids) {
        byte[] bytes = new byte[Math.multiplyExact(ids.size(), ChunkId.BYTES)];
        int at = 0;
        for (ChunkId id : ids) {
            id.copyTo(bytes, at);
            at += ChunkId.BYTES;
        }
        return UnsafeByteOperations.unsafeWrap(bytes);
    }

    /**
     * Reads ids, at most {@code max} of them.
     *
     * @throws FormatException when the length is no multiple of 32, or more than {@code max} ids
     */
    public static List<ChunkId> chunkIds(ByteString bytes, int max) {
        int count = bytes.size() / ChunkId.BYTES;
        if (count * ChunkId.BYTES != bytes.size() || count > max) {
            throw new FormatException(
                    "list of chunk ids", bytes.size() + " bytes", "n * 32 bytes with n at most " + max);
        }
        byte[] array = bytes.toByteArray();
        List<ChunkId> ids = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            ids.add(ChunkId.of(array, i * ChunkId.BYTES, ChunkId.BYTES));
        }
        return ids;
    }

    /** {@code size} bits as bytes, bit i of byte i/8, lowest first. */
    public static ByteString bytes(BitSet bits, int size) {
        byte[] array = new byte[(size + 7) / 8];
        byte[] set = bits.toByteArray();
        System.arraycopy(set, 0, array, 0, Math.min(set.length, array.length));
        return UnsafeByteOperations.unsafeWrap(array);
    }

    /** Reads {@link #bytes(BitSet, int)}; missing trailing bytes are zeros. */
    public static BitSet bits(ByteString bytes) {
        return BitSet.valueOf(bytes.toByteArray());
    }

    /** Returns the catalog record that a job order specifies for a new piece, with a size of 0. */
    public static CatalogRecord record(UUID piece, PieceFields fields) {
        return new CatalogRecord(
                piece,
                uuid(fields.getClient(), "client id"),
                fields.getClientName(),
                fields.getDataPiece(),
                fields.getType(),
                fields.getOwner(),
                fields.getLocation(),
                fields.getBackupTimeMicros(),
                fields.getExpiryMicros(),
                0,
                fields.getOriginCatalog(),
                fields.getOptionalMap());
    }

    /** Builds the context that is the first field of every request. */
    public static RequestContext context(UUID cluster, Epoch epoch, UUID operation) {
        return RequestContext.newBuilder()
                .setCluster(bytes(cluster))
                .setEpoch(epoch.encoded())
                .setOperation(bytes(operation))
                .setProtocol(PROTOCOL_VERSION)
                .build();
    }

    /** A context of a rehearsal, with a new operation id. */
    public static RequestContext rehearsalContext(UUID cluster, Epoch epoch) {
        return context(cluster, epoch).toBuilder()
                .setNamespace(EpochNamespace.DRILL)
                .build();
    }

    /** A context with a new operation id. */
    public static RequestContext context(UUID cluster, Epoch epoch) {
        return context(cluster, epoch, UUID.randomUUID());
    }

    /** Returns a supplier of contexts, each with a new operation id and the then current epoch. */
    public static Supplier<RequestContext> contexts(UUID cluster, Supplier<Epoch> epoch) {
        return () -> context(cluster, epoch.get());
    }
}
