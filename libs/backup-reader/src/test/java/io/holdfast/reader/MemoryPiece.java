package io.holdfast.reader;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.piece.FrameSource;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.Timestamp;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.storage.client.FrameSink;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/** Builds pieces of real frames in memory, and counts the calls and the frames that are read. */
final class MemoryPiece {
    static final FileAttributes PLAIN =
            new FileAttributes(0644, 0, 0, "root", "root", new Timestamp(0, 0), 0, new TreeMap<>());

    private static final FileAttributes ROOT =
            new FileAttributes(0755, 0, 0, "root", "root", new Timestamp(0, 0), 0, new TreeMap<>());

    final Map<ChunkId, byte[]> frames = new HashMap<>();
    int reads;
    int calls;
    long bytes;

    private final SecureRandom random = new SecureRandom();
    private final ClientKeys keys = ClientKeys.create(
            UUID.randomUUID(),
            UUID.randomUUID(),
            ClientKeys.newSecret(random),
            RecoveryKey.create(random).publicKey(),
            random);
    private final ChunkSealer sealer = new ChunkSealer(keys);
    private final ManifestWriter manifest = new ManifestWriter((plain, children) -> put(sealer.node(plain, children)));

    private Reference put(ChunkSealer.Sealed sealed) {
        frames.put(sealed.reference().id(), sealed.frame());
        return sealed.reference();
    }

    Reference chunk(byte[] plain) {
        return put(sealer.data(plain, 0, plain.length));
    }

    ManifestEntry file(String name, String content) {
        byte[] plain = content.getBytes(UTF_8);
        return ManifestEntry.file(name.getBytes(UTF_8), PLAIN, plain.length, 0, List.of(chunk(plain)));
    }

    /** @param entries in order of names */
    ManifestEntry folder(String name, ManifestEntry... entries) throws IOException {
        return ManifestEntry.directory(name.getBytes(UTF_8), PLAIN, manifest.writeDirectory(List.of(entries)));
    }

    /** Opens a piece whose frames may be read in any order. */
    PieceReader open(ManifestEntry... entries) throws IOException {
        return open(seal(entries), this::read);
    }

    private void read(List<ChunkId> ids, FrameSink sink) throws IOException {
        for (ChunkId id : ids) {
            reads++;
            byte[] frame = frames.get(id);
            if (frame == null) {
                throw new StoreException.Missing("Chunk " + id + " is gone");
            }
            bytes += frame.length;
            sink.accept(id, frame);
        }
    }

    PieceHeader seal(ManifestEntry... entries) throws IOException {
        CatalogRecord record = new CatalogRecord(
                UUID.randomUUID(), keys.client(), "db1", "/srv", "files/full", "", "", 0, 0, 0, "", Map.of());
        PieceHeader header = PieceHeader.seal(
                record,
                UUID.randomUUID(),
                false,
                Chunking.DEFAULT,
                manifest.writeRoot(
                        ManifestEntry.directory(new byte[0], ROOT, manifest.writeDirectory(List.of(entries)))),
                keys);
        return header;
    }

    PieceReader open(PieceHeader header, FrameSource session) throws IOException {
        return PieceReader.open(session, piece -> piece.open(keys), header, () -> {});
    }

    /** Like a storage's session, it gives only the roots, and the children of what earlier calls have read. */
    FrameSource session(PieceHeader... pieces) {
        Set<ChunkId> readable = new HashSet<>();
        Stream.of(pieces).forEach(piece -> readable.add(piece.root()));
        return (ids, sink) -> {
            calls++;
            assertThat(ids).hasSizeBetween(1, 1024).allMatch(readable::contains);
            read(ids, (id, frame) -> {
                readable.addAll(Frame.parse(frame, 0, frame.length).children());
                sink.accept(id, frame);
            });
        };
    }
}
