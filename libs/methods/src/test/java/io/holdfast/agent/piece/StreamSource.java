package io.holdfast.agent.piece;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Timestamp;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Collections;
import java.util.List;

/** A source without a file system: one stream of unknown length, as a database gives it. */
public record StreamSource(InputStream in) implements PieceWriter.Source {
    @Override
    public PieceWriter.Contents readInto(PieceWriter writer) throws IOException {
        PieceWriter.Lane lane = writer.newLane();
        ChunkList chunks = lane.newList();
        writer.parts().reading(chunks);
        long bytes = lane.stream(in, PieceWriter.Earlier.NONE, chunks);
        FileAttributes attributes =
                new FileAttributes(0600, 0, 0, "", "", new Timestamp(0, 0), 0, Collections.emptySortedMap());
        List<Reference> content = ChunkList.references(chunks);
        return new PieceWriter.Contents(ManifestEntry.file(new byte[0], attributes, bytes, 0, content), bytes, 1);
    }

    /** The stream that such a piece holds. */
    public static byte[] read(JobStorage storage, PieceKey key, ChunkId header) throws IOException {
        try (PieceReader piece = PieceReader.open(storage, key, header)) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            for (Reference chunk : piece.root().content()) {
                out.writeBytes(piece.chunk(chunk));
            }
            return out.toByteArray();
        }
    }
}
