package io.holdfast.replication.raft;

import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.replication.proto.site.v1.LineageSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The file that stores a lineage's initial members, as message LineageSpec of site.proto. */
final class RaftGroupFile {
    private RaftGroupFile() {}

    static void write(Path file, RaftGroupSpec spec) throws IOException {
        DurableFile.write(file, LineageProtoCodec.toProto(spec).toByteArray());
    }

    static RaftGroupSpec read(Path file) throws IOException {
        try {
            return LineageProtoCodec.fromProto(LineageSpec.parseFrom(Files.readAllBytes(file)));
        } catch (IOException | IllegalArgumentException e) {
            throw new IOException(
                    "The file %s is damaged: %s. Start this node with an empty Raft folder, as a new member."
                            .formatted(file, ErrorText.of(e)),
                    e);
        }
    }
}
