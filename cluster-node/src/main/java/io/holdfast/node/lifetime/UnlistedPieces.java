package io.holdfast.node.lifetime;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.record.Catalogs;
import io.holdfast.node.record.Peers;
import io.holdfast.node.record.RecordView;
import io.holdfast.node.stores.StoreCollectors;
import io.holdfast.replication.pool.MemberClient;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.Command;
import io.holdfast.replication.state.Expiry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whole pieces that a store has, while no catalog lists them and the record has forgotten their jobs. They stay roots, since a
 * catalog can lose rows; so only an operator ends them.
 */
final class UnlistedPieces {
    private static final Logger LOG = LoggerFactory.getLogger(UnlistedPieces.class);

    private UnlistedPieces() {}

    /** The PIECE frames of a client that no catalog lists, in the stores that answer. All catalogs must. Blocks. */
    static List<PieceHeader> find(Peers peers, RecordView lookup, UUID client) {
        Set<ChunkId> known = new HashSet<>();
        Catalogs.pieces(peers, lookup).whole().forEach(one -> known.add(one.row().header()));
        List<PieceHeader> found = new ArrayList<>();
        for (StoreCollectors.Store store : StoreCollectors.stores(lookup)) {
            try {
                MemberClient storage = peers.member(store.endpoint());
                for (ChunkId id : storage.pieces()) {
                    Optional<PieceHeader> piece =
                            known.contains(id) ? Optional.empty() : storage.piece(id);
                    piece.filter(one -> one.id().equals(id) && known.add(id))
                            .filter(one -> one.record().client().equals(client))
                            .ifPresent(found::add);
                }
            } catch (IOException e) {
                LOG.warn(
                        "The pieces at {} are not looked at: {}", store.endpoint(), e.getMessage());
            }
        }
        return found;
    }

    /**
     * Those of them that can be ended, and have not been. What a job that the record knows has left is reported, or goes by itself.
     * Pure.
     *
     * @param state read after they were found
     */
    static List<Command.Expiring> toEnd(
            List<PieceHeader> found, ClusterState state, long nowMicros, String why) {
        return found.stream()
                .filter(piece -> !piece.part() && state.job(piece.job()).isEmpty())
                .filter(piece -> nowMicros >= Lifetimes.lockedUntil(piece.record()))
                .filter(piece ->
                        state.holdOn(piece.record().piece(), piece.record().client()).isEmpty())
                .map(piece ->
                        new Command.Expiring(
                                Expiry.ofUnlisted(piece.id()),
                                piece.id(),
                                piece.record().client(),
                                Optional.empty(),
                                why))
                .filter(one ->
                        state.ending(one.piece()).isEmpty() && state.expiry(one.piece()).isEmpty())
                .toList();
    }
}
