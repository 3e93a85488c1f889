package io.holdfast.node.cli.support;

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

/** Fetches lists of backups page by page. */
public final class PagedPieceFetcher {
    private PagedPieceFetcher() {}

    /** Returns the backups of all clients, from any node. */
    public static Stream<PieceView> all(ClusterClient cluster) {
        return stream(null, filter -> cluster.read(api -> fetchAvailable(api, filter, cluster::note)));
    }

    /** Fetches one page. If some catalogs are unreachable, returns a partial page and reports each to {@code warnings}. */
    public static List<PieceView> fetchAvailable(NodeApi api, PieceFilter filter, Consumer<String> warnings) {
        try {
            return api.pieces(filter);
        } catch (ApiException original) {
            if (original.kind() != ApiException.Kind.UNAVAILABLE) {
                throw original;
            }
            CatalogApi.PieceList list;
            try {
                list = api.listPieces(filter);
            } catch (ApiException e) {
                throw original; // also if the node is too old to support partial lists
            }
            list.silent().forEach(one -> warnings.accept(one.message()));
            return list.pieces();
        }
    }

    /** Streams backups newest first, without duplicates. Pages are fetched lazily. */
    public static Stream<PieceView> stream(@Nullable String client, Function<PieceFilter, List<PieceView>> fetchPage) {
        return BackupPages.from(new PieceFilter(client, PieceFilter.MOST), fetchPage);
    }
}
