package io.holdfast.node.cli;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests.PieceFilter;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** All data pieces, from as many answers as that takes: one for each {@link PieceFilter#MOST}. */
final class PiecePages {
    private PiecePages() {}

    /** Of all clients, from any node. */
    static Stream<PieceView> all(ClusterClient cluster) {
        return of(null, filter -> cluster.read(api -> api.pieces(filter)));
    }

    /** Newest first, each once. The next answer is asked for when the stream gets there. */
    static Stream<PieceView> of(
            @Nullable String client, Function<PieceFilter, List<PieceView>> ask) {
        Set<UUID> seen = new HashSet<>();
        return Stream.iterate(
                        ask.apply(new PieceFilter(client, PieceFilter.MOST)),
                        page -> !page.isEmpty(),
                        page -> after(page, client, ask))
                .flatMap(List::stream)
                .filter(piece -> seen.add(piece.piece()));
    }

    /** Begins with the moment at which a page has ended: more pieces may be of it. */
    private static List<PieceView> after(
            List<PieceView> page,
            @Nullable String client,
            Function<PieceFilter, List<PieceView>> ask) {
        if (page.size() < PieceFilter.MOST) {
            return List.of();
        }
        Moment oldest = page.getLast().backupTime();
        List<PieceView> next =
                ask.apply(new PieceFilter(client, PieceFilter.MOST, false, oldest.micros()));
        if (next.size() >= PieceFilter.MOST
                && next.getLast().backupTime().micros() >= oldest.micros()) {
            throw new Problem(
                    ExitCode.FAILED,
                    "The node does not list the data pieces before " + Text.time(oldest) + ".",
                    "Upgrade it, or name a piece by all of its id.");
        }
        return next;
    }
}
