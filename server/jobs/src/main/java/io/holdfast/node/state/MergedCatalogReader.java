package io.holdfast.node.state;

import com.google.common.primitives.Ints;
import io.holdfast.catalog.CatalogFilter;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.node.api.CatalogApi;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import io.holdfast.standard.UndoCopy;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/**
 * Reads all catalogs of a site as one, for listings and restores. An unreachable catalog is replaced by the other site's, plus the
 * newest backups from the cluster state. Such a result may lack rows and tombstones, so it must never drive deletion. Thread-safe;
 * blocks.
 */
public record MergedCatalogReader(NodeRpcClients rpcClients, StateQueries queries, Site site) {
    /** Short, because the other site may be unreachable too. */
    private static final Duration FALLBACK_TIMEOUT = Duration.ofSeconds(5);

    private static final int PAGE_ROWS = 200;

    /** Distinct rows, newest first, and the catalogs that did not respond. */
    public record Rows(List<CatalogRow> rows, List<CatalogApi.Silent> unreachable) {}

    /**
     * Returns the newest rows from all of the site's catalogs.
     *
     * @throws ApiException if any of them is unreachable
     */
    public List<CatalogRow> newestFromAll(CatalogFilter filter, int limit) {
        return withoutUndoCopies(
                        filter,
                        limit,
                        rows -> new Rows(newest(rows(queryNewest(filter, rows).requireAll()), rows), List.of()))
                .rows();
    }

    /** Undo copies are no backups of their client, so only a list of all backups has them. A full page stays full. */
    private static Rows withoutUndoCopies(CatalogFilter filter, int limit, IntFunction<Rows> newest) {
        for (int asked = limit; ; asked = Ints.saturatedCast(2L * asked)) {
            Rows all = newest.apply(asked);
            List<CatalogRow> rows = all.rows().stream()
                    .filter(row -> filter.client().isEmpty() || !UndoCopy.is(row.record()))
                    .limit(limit)
                    .toList();
            if (rows.size() == limit || all.rows().size() < asked) {
                return new Rows(rows, all.unreachable());
            }
        }
    }

    /**
     * Returns the newest rows, using the other site and the cluster state for unreachable catalogs.
     *
     * @throws ApiException if no catalog of either site responds
     */
    public Rows newestAvailable(CatalogFilter filter, int limit) {
        return withoutUndoCopies(filter, limit, rows -> newestOfAnySite(filter, rows));
    }

    private Rows newestOfAnySite(CatalogFilter filter, int limit) {
        CatalogResponses<CatalogPiece> responses = queryNewest(filter, limit);
        List<CatalogRow> rows = new ArrayList<>(rows(responses.found()));
        List<CatalogApi.Silent> silent = new ArrayList<>();
        for (CatalogResource catalog : queries.catalogs()) {
            Endpoint at = queries.addressAt(catalog.address(), site).orElse(catalog.address());
            RemoteException error = responses.failures().get(at);
            if (error != null) {
                CatalogFilter own = filter.withOrigin(catalog.name());
                Optional<List<CatalogPiece>> there = queryOtherSite(catalog, other -> other.listNewest(own, limit));
                there.ifPresent(pieces -> rows.addAll(rows(pieces)));
                rowsFromClusterState(own).forEach(rows::add);
                silent.add(describeUnreachable(catalog.name(), at, error, there.isPresent()));
            }
        }
        if (silent.stream().allMatch(one -> one.standIn() == null)) {
            var _ = responses.requireAny();
        }
        return new Rows(newest(rows, limit), silent);
    }

    /**
     * Returns a client's backups, newest first. Pages are fetched as the stream is read.
     *
     * @throws ApiException if a catalog is unreachable at both sites
     */
    public Stream<CatalogRow> history(UUID client) {
        Set<UUID> seen = new HashSet<>();
        return Stream.iterate(
                        page(client, Long.MAX_VALUE, PAGE_ROWS),
                        page -> !page.isEmpty(),
                        page -> nextPage(client, page))
                .flatMap(List::stream)
                .filter(row -> seen.add(row.piece()));
    }

    /** Overlaps the previous page's last timestamp, because several backups may share it. */
    private List<CatalogRow> nextPage(UUID client, List<CatalogRow> previous) {
        if (previous.size() < PAGE_ROWS) {
            return List.of();
        }
        long last = previous.getLast().record().backupTimeMicros();
        int repeated = (int) previous.stream()
                .filter(row -> row.record().backupTimeMicros() == last)
                .count();
        List<CatalogRow> next = page(client, last + 1, repeated + PAGE_ROWS);
        return previous.containsAll(next) ? List.of() : next;
    }

    private List<CatalogRow> page(UUID client, long beforeMicros, int rows) {
        CatalogFilter filter = CatalogFilter.all().withClient(client).between(Long.MIN_VALUE, beforeMicros);
        Rows known = newestAvailable(filter, rows);
        return known.unreachable().stream().allMatch(catalog -> catalog.standIn() != null)
                ? known.rows()
                : newestFromAll(filter, rows);
    }

    /** Finds an unexpired piece's row in the cluster state or at the other site, for when its catalog is unreachable. */
    Optional<CatalogRow> fallbackRow(UUID piece) {
        if (queries.state()
                .expiry(piece)
                .filter(ExpiredPiece::isExpiredEverywhere)
                .isPresent()) {
            return Optional.empty();
        }
        return rowsFromClusterState(CatalogFilter.all())
                .filter(row -> row.piece().equals(piece))
                .findFirst()
                .or(() -> rowAtOtherSite(piece));
    }

    private Optional<CatalogRow> rowAtOtherSite(UUID piece) {
        CatalogResponses.Call<CatalogPiece> get =
                other -> other.get(piece).stream().toList();
        return queries.catalogs().stream()
                .flatMap(catalog -> queryOtherSite(catalog, get).stream())
                .flatMap(List::stream)
                .filter(found -> found.forgotten().isEmpty())
                .map(CatalogPiece::row)
                .findFirst();
    }

    /**
     * Whether a catalog is still needed for an unfinished backup, an unexpired piece, or an expired piece that is not deleted
     * yet. A store frees a piece only when its own catalog has the tombstone.
     *
     * @throws ApiException if the catalog is unreachable at both sites, and the cluster state has dropped jobs
     */
    public boolean isNeeded(CatalogResource catalog) {
        ClusterState state = queries.state();
        CatalogFilter own = CatalogFilter.all().withOrigin(catalog.name());
        if (state.jobs().stream().anyMatch(job -> willWriteTo(job, catalog))
                || !queryBothSites(catalog, one -> one.listNewest(own, 1)).isEmpty()) {
            return true;
        }
        return !state.expiries().isEmpty()
                && queryBothSites(catalog, one -> one.listAll(own.withForgotten())).stream()
                        .anyMatch(piece -> state.expiry(piece.row().piece()).isPresent());
    }

    private static boolean willWriteTo(JobRecord job, CatalogResource catalog) {
        return job.isBackup()
                && (job.state() == JobState.OPEN || job.awaitsSuccessor())
                && job.job().pairs().stream()
                        .anyMatch(pair -> pair.output().param("catalog").equals(Optional.of(catalog.name())));
    }

    private List<CatalogPiece> queryBothSites(CatalogResource catalog, CatalogResponses.Call<CatalogPiece> query) {
        CatalogResponses<CatalogPiece> responses = queryBriefly(
                Stream.of(site, site.peer())
                        .flatMap(at -> queries.addressAt(catalog.address(), at).stream())
                        .toList(),
                query);
        return queries.state().jobHistoryStart().isPresent() ? responses.requireAny() : responses.found();
    }

    private CatalogResponses<CatalogPiece> queryBriefly(
            List<Endpoint> servers, CatalogResponses.Call<CatalogPiece> query) {
        return CatalogResponses.queryAll(
                servers, server -> query.execute(rpcClients.catalog(server, FALLBACK_TIMEOUT)));
    }

    private CatalogResponses<CatalogPiece> queryNewest(CatalogFilter filter, int limit) {
        return CatalogResponses.queryAll(
                NodeRpcClients.resolveAll(queries, queries.catalogAddresses(), site),
                server -> rpcClients.catalog(server).listNewest(filter, limit));
    }

    /** Returns empty if the catalog has no address at the other site, or is unreachable there too. */
    private Optional<List<CatalogPiece>> queryOtherSite(
            CatalogResource catalog, CatalogResponses.Call<CatalogPiece> query) {
        Optional<Endpoint> there =
                site == Site.WITNESS ? Optional.empty() : queries.addressAt(catalog.address(), site.peer());
        return there.map(at -> queryBriefly(List.of(at), query))
                .filter(responses -> responses.failures().isEmpty())
                .map(CatalogResponses::found);
    }

    /** The rows of the jobs that the cluster state still has. */
    public Stream<CatalogRow> rowsFromClusterState(CatalogFilter filter) {
        return filter.client().map(queries.state()::jobsOf).orElseGet(queries.state()::jobs).stream()
                .filter(job -> job.row().isPresent() && job.pieceHeader().isPresent() && job.expiredMicros() == 0)
                .map(job -> new CatalogRow(
                        job.row().orElseThrow(), job.pieceHeader().orElseThrow()))
                .filter(row -> filter.matches(row.record()));
    }

    private CatalogApi.Silent describeUnreachable(
            String name, Endpoint at, RemoteException error, boolean hasFallback) {
        return new CatalogApi.Silent(
                name,
                at.toString(),
                hasFallback ? site.peer().word() : null,
                "Catalog %s at %s did not answer (%s). Its backups are listed as %s."
                        .formatted(
                                name,
                                at,
                                error.getMessage(),
                                hasFallback
                                        ? "site %s and the cluster state know them"
                                                .formatted(site.peer().word())
                                        : "far as the cluster state remembers them"));
    }

    private static List<CatalogRow> rows(List<CatalogPiece> pieces) {
        return pieces.stream().map(CatalogPiece::row).toList();
    }

    private static List<CatalogRow> newest(List<CatalogRow> rows, int limit) {
        Set<UUID> seen = new HashSet<>();
        return rows.stream()
                .filter(row -> seen.add(row.piece()))
                .sorted(Comparator.comparingLong(
                                (CatalogRow row) -> row.record().backupTimeMicros())
                        .thenComparing(CatalogRow::piece)
                        .reversed())
                .limit(limit)
                .toList();
    }
}
