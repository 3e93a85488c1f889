package io.holdfast.node.api;

import io.holdfast.node.api.Requests.PieceFilter;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/** Lists backups page by page, so that no query ends at the limit of one answer. */
public final class BackupPages {
    private BackupPages() {}

    /** Streams backups newest first, without duplicates, fetching further pages lazily. */
    public static Stream<PieceView> from(PieceFilter first, Function<PieceFilter, List<PieceView>> fetch) {
        Set<UUID> seen = new HashSet<>();
        return Stream.iterate(
                        new Page(first, fetch.apply(first)),
                        page -> !page.backups().isEmpty(),
                        page -> page.next(fetch))
                .flatMap(page -> page.backups().stream())
                .filter(backup -> seen.add(backup.piece()));
    }

    private record Page(PieceFilter filter, List<PieceView> backups) {
        /** Fetches the next page. It starts at this page's oldest time, inclusive, because backups can share a time. */
        Page next(Function<PieceFilter, List<PieceView>> fetch) {
            if (backups.size() < filter.limit()) {
                return new Page(filter, List.of());
            }
            Moment oldest = backups.getLast().backupTime();
            PieceFilter older = new PieceFilter(filter.client(), PieceFilter.MOST, filter.partial(), oldest.micros());
            List<PieceView> next = fetch.apply(older);
            if (next.size() >= PieceFilter.MOST && next.getLast().backupTime().micros() >= oldest.micros()) {
                throw ApiException.failed(
                        "The node does not list the backups before " + oldest,
                        "Upgrade it, or name a backup by its full id");
            }
            return new Page(older, next);
        }
    }
}
