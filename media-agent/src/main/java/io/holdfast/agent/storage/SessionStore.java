package io.holdfast.agent.storage;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientView;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.UUID;

/** A storage's store as one session may use it. Thread-safe. */
interface SessionStore {
    /** Which of these pieces the session knows from now on; see {@link ClientView#add}. */
    BitSet know(List<ChunkId> pieces) throws IOException;

    /** Which of these the session lacks. */
    BitSet missing(List<ChunkId> ids) throws IOException;

    /** Takes a DATA or NODE frame; not durable yet. */
    void append(byte[] frame, int offset, int length) throws IOException;

    /** Makes a piece, or answers what it lacks. */
    List<ChunkId> commit(byte[] pieceFrame) throws IOException;

    /** A whole frame. */
    byte[] read(ChunkId id) throws IOException;

    /** For a node: everything that the store holds. */
    static SessionStore whole(ChunkStore store, UUID session) {
        return new SessionStore() {
            @Override
            public BitSet know(List<ChunkId> pieces) {
                BitSet all = new BitSet();
                all.set(0, pieces.size());
                return all;
            }

            @Override
            public BitSet missing(List<ChunkId> ids) throws IOException {
                return store.missing(session, ids);
            }

            @Override
            public void append(byte[] frame, int offset, int length) throws IOException {
                var _ = store.append(session, frame, offset, length);
            }

            @Override
            public List<ChunkId> commit(byte[] pieceFrame) throws IOException {
                return store.commitPiece(session, pieceFrame);
            }

            @Override
            public byte[] read(ChunkId id) throws IOException {
                return store.read(id);
            }
        };
    }

    /**
     * For a restore: what it reads, whoever has backed it up.
     *
     * @param pieces that its ticket names
     * @param content false where their manifests are enough
     */
    static SessionStore reading(
            ChunkStore store, UUID session, List<ChunkId> pieces, boolean content) {
        return new OfClient(
                new ClientView(new Discreet(store.mendedFrames(session)), pieces),
                new UUID(0, 0),
                List.of(),
                content);
    }

    /**
     * For a backup: what it sent, and what the client's own pieces reach. It reads no content.
     *
     * @param client whose session this is
     * @param pieces that its ticket names. Agents have told the cluster of them, so each is looked at, whose
     *     it is
     */
    static SessionStore writing(ChunkStore store, UUID session, UUID client, List<ChunkId> pieces) {
        return new OfClient(
                new ClientView(new Discreet(store.mendedFrames(session)), List.of()),
                client,
                pieces,
                false);
    }

    /** A client's view. Its pieces are looked at when the first question comes. */
    final class OfClient implements SessionStore {
        private final ClientView view;
        private final UUID client;
        private final boolean content;
        private List<ChunkId> named;

        private OfClient(ClientView view, UUID client, List<ChunkId> named, boolean content) {
            this.view = view;
            this.client = client;
            this.named = named;
            this.content = content;
        }

        private synchronized ClientView view() throws IOException {
            if (!named.isEmpty()) {
                var _ = view.add(client, named);
                named = List.of();
            }
            return view;
        }

        @Override
        public BitSet know(List<ChunkId> pieces) throws IOException {
            return view().add(client, pieces);
        }

        @Override
        public BitSet missing(List<ChunkId> ids) throws IOException {
            return view().missing(ids);
        }

        @Override
        public void append(byte[] frame, int offset, int length) throws IOException {
            view.append(frame, offset, length);
        }

        @Override
        public List<ChunkId> commit(byte[] pieceFrame) throws IOException {
            return view().commit(pieceFrame);
        }

        @Override
        public byte[] read(ChunkId id) throws IOException {
            return content ? view().read(id) : view().readManifest(id);
        }
    }
}
