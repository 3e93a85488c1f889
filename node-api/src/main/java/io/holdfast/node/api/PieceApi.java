package io.holdfast.node.api;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for data pieces (backups) and their content. */
public interface PieceApi {
    /** Lists backups (data pieces), newest first. */
    @Route("GET /pieces?client&limit=100&partial=false&until")
    @AllowNodes("forwards reads to the leader")
    @AllowOwners
    List<PieceView> pieces(Requests.PieceFilter filter);

    /** Returns one backup. */
    @Route(value = "GET /pieces/{id}", idOf = "backup")
    @AllowNodes("forwards reads to the leader")
    @AllowOwners
    PieceView piece(UUID id);

    /** Returns a backup's header with its encrypted key, from which a read grant is created. */
    @Route(value = "GET /pieces/{id}/header", idOf = "backup")
    @AllowNodes("forwards reads to the leader")
    SealedPiece sealedPiece(UUID id);

    /**
     * Returns encrypted frames from a backup's storage, for a caller who has opened its header with the passphrase. A caller that
     * accepts {@code application/octet-stream} gets undamaged frames as such, each after its length in four big-endian bytes.
     */
    @Route(value = "GET /pieces/{id}/frames?ids", idOf = "backup")
    FrameList frames(FrameRequest request);

    /**
     * Frames to fetch.
     *
     * @param ids at most {@link #MOST}, in hexadecimal, with commas between them
     */
    record FrameRequest(UUID piece, String ids) {
        /** The most ids in one request. */
        public static final int MOST = 48;
    }

    /**
     * The first of the requested frames, about 4 MB at most.
     *
     * @param frames in the order of the request
     * @param damage why the next one cannot be read; absent when it can
     */
    record FrameList(List<byte[]> frames, @Nullable String damage) {
        public static final String BINARY = "application/octet-stream";

        /** A response ends with the frame that takes it past this size. */
        public static final int FULL_BYTES = 4 << 20;

        public FrameList {
            frames = List.copyOf(frames);
        }

        /** The frames as {@link #BINARY}. */
        public byte[] toBytes() {
            byte[] all = new byte
                    [frames.stream()
                            .mapToInt(frame -> Integer.BYTES + frame.length)
                            .sum()];
            ByteBuffer out = ByteBuffer.wrap(all);
            frames.forEach(frame -> out.putInt(frame.length).put(frame));
            return all;
        }

        /** Reverses {@link #toBytes}. A frame that is cut off stays short, and so fails the check of its id. */
        public static FrameList of(byte[] bytes) {
            List<byte[]> frames = new ArrayList<>();
            for (ByteBuffer in = ByteBuffer.wrap(bytes); in.remaining() >= Integer.BYTES; in.get(frames.getLast())) {
                frames.add(new byte[Math.clamp(in.getInt(), 0, in.remaining())]);
            }
            return new FrameList(frames, null);
        }
    }

    /** Lists up to 100,000 entries of a backup. An agent decrypts them, since servers have no keys. */
    @Route(
            value = "GET /pieces/{id}/entries?path=&recursive=false&via&grant",
            idOf = "backup",
            patience = Route.Patience.LONG)
    @AllowNodes("forwards reads to the leader")
    @AllowOwners
    List<EntryView> ls(Requests.Listing request);
}
