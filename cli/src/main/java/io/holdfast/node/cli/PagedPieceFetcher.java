package io.holdfast.node.cli;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupPages;
import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests.PieceFilter;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Fetches all data pieces, in pages of {@link PieceFilter#MOST}. */
final class PagedPieceFetcher {
    private PagedPieceFetcher() {}

    /** Of all clients, from any node. */
    static Stream<PieceView> all(ClusterClient cluster) {
        return of(null, filter -> cluster.read(api -> known(api, filter, cluster::note)));
    }

    /** One answer: the whole list, or else what is known of it, and a sentence for each catalog that is silent. */
    static List<PieceView> known(NodeApi api, PieceFilter filter, Consumer<String> silent) {
        try {
            return api.pieces(filter);
        } catch (ApiException whole) {
            if (whole.kind() != ApiException.Kind.UNAVAILABLE) {
                throw whole;
            }
            CatalogApi.PieceList list;
            try {
                list = api.listPieces(filter);
            } catch (ApiException e) {
                throw whole; // also where the node is too old for that question
            }
            list.silent().forEach(one -> silent.accept(one.message()));
            return list.pieces();
        }
    }

    /** Newest first, each once. The next answer is asked for when the stream gets there. */
    static Stream<PieceView> of(
            @Nullable String client, Function<PieceFilter, List<PieceView>> ask) {
        return BackupPages.from(new PieceFilter(client, PieceFilter.MOST), ask);
    }
}
