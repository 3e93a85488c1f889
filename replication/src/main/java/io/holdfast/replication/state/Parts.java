package io.holdfast.replication.state;

import static io.holdfast.replication.state.Codec.uuid;

import com.google.protobuf.ByteString;
import io.holdfast.replication.proto.cluster.v1.Seeding;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Something large that comes in parts, through the log. */
record Parts(UUID seed, long totalBytes, ByteString sha256, List<ByteString> chunks) {
    Parts {
        chunks = List.copyOf(chunks);
    }

    long receivedBytes() {
        return chunks.stream().mapToLong(ByteString::size).sum();
    }

    Parts plus(ByteString chunk) {
        List<ByteString> more = new ArrayList<>(chunks);
        more.add(chunk);
        return new Parts(seed, totalBytes, sha256, more);
    }

    Seeding toProto() {
        return Seeding.newBuilder()
                .setSeed(uuid(seed))
                .setTotalBytes(totalBytes)
                .setSha256(sha256)
                .addAllChunks(chunks)
                .build();
    }

    static Parts of(Seeding x) {
        return new Parts(uuid(x.getSeed()), x.getTotalBytes(), x.getSha256(), x.getChunksList());
    }
}
