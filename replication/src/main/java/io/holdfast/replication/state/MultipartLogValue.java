package io.holdfast.replication.state;

import static io.holdfast.replication.state.StateValueCodec.uuid;

import com.google.protobuf.ByteString;
import io.holdfast.replication.proto.cluster.v1.Seeding;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** A large value that arrives through the log in parts. */
record MultipartLogValue(UUID id, long totalBytes, ByteString sha256, List<ByteString> chunks) {
    MultipartLogValue {
        chunks = List.copyOf(chunks);
    }

    /** Whether a chunk that is not yet here is the next one, and within the size limits. */
    boolean accepts(int sequence, ByteString chunk) {
        long receivedBytes = chunks.stream().mapToLong(ByteString::size).sum();
        return sequence == chunks.size()
                && chunk.size() <= StateCommand.MAX_CHUNK_BYTES
                && receivedBytes + chunk.size() <= totalBytes;
    }

    MultipartLogValue withChunk(ByteString chunk) {
        List<ByteString> more = new ArrayList<>(chunks);
        more.add(chunk);
        return new MultipartLogValue(id, totalBytes, sha256, more);
    }

    Seeding toProto() {
        return Seeding.newBuilder()
                .setSeed(uuid(id))
                .setTotalBytes(totalBytes)
                .setSha256(sha256)
                .addAllChunks(chunks)
                .build();
    }

    static MultipartLogValue fromProto(Seeding proto) {
        return new MultipartLogValue(
                uuid(proto.getSeed()), proto.getTotalBytes(), proto.getSha256(), proto.getChunksList());
    }
}
