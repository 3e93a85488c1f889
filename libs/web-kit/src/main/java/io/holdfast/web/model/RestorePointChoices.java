package io.holdfast.web.model;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupPages;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.RestorePointApi.Aim;
import io.holdfast.node.api.RestorePointApi.Refusal;
import io.holdfast.node.api.RestorePointApi.Resolution;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.api.RestorePointApi.Wish;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.api.resolve.RestorePointResolver;
import io.holdfast.node.api.resolve.StoredBackup;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import io.holdfast.web.page.PageFormat;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The backups that a restore page offers.
 *
 * @param offered newest first, without WAL; includes the preselected one
 * @param preselected empty if none may be restored unasked
 * @param silent the catalogs that did not answer
 */
public record RestorePointChoices(
        List<PieceView> offered, Optional<PieceView> preselected, List<CatalogApi.Silent> silent) {
    /**
     * Lists as many backups as the filter's limit, and reads on until the resolver has its answer.
     *
     * @param source an absolute path or a named source; empty for all of the client
     * @param unclean with REFUSE, the last clean backup is preselected in place of one that is refused
     */
    public static RestorePointChoices fetch(
            Function<Requests.PieceFilter, CatalogApi.PieceList> api,
            Requests.PieceFilter filter,
            String source,
            Unclean unclean,
            Instant now) {
        Map<Requests.PieceFilter, CatalogApi.PieceList> pages = new LinkedHashMap<>();
        Function<Requests.PieceFilter, List<PieceView>> cached =
                page -> pages.computeIfAbsent(page, api).pieces();
        Resolution answer = RestorePointResolver.resolve(
                () -> BackupPages.from(filter, cached).map(StoredBackup::of),
                new Wish(String.valueOf(filter.client()), source, Aim.WHOLE_BACKUP, null, unclean, null),
                Micros.of(now));
        Optional<PieceView> chosen = Optional.ofNullable(answer.backup())
                .or(() -> Optional.ofNullable(answer.refusal()).map(Refusal::lastClean))
                .flatMap(id -> BackupPages.from(filter, cached)
                        .filter(backup -> backup.piece().equals(id))
                        .findFirst());
        BackupQuery query = BackupQuery.at(now).containing(source);
        List<PieceView> offered = Stream.concat(
                        BackupPages.from(filter, cached)
                                .filter(backup -> query.matches(backup.facts()))
                                .limit(filter.limit()),
                        chosen.stream())
                .distinct()
                .toList();
        return new RestorePointChoices(
                offered,
                chosen,
                pages.values().stream()
                        .flatMap(page -> page.silent().stream())
                        .distinct()
                        .toList());
    }

    /** The backup on which a page opens. If none may be preselected, it shows the newest with its label. */
    public Optional<PieceView> initialBackup() {
        return preselected.or(() -> offered.stream().findFirst());
    }

    /** The offered backups, and one that the user has named if it is not among them. */
    public List<PieceView> offeredIncluding(PieceView named) {
        return offered.stream().anyMatch(backup -> backup.piece().equals(named.piece()))
                ? offered
                : Stream.concat(offered.stream(), Stream.of(named)).toList();
    }

    /** Formats a backup for a selection list: time, size and labels. */
    public static String label(PieceView backup) {
        return PageFormat.timestamp(backup.backupTime()) + ", " + details(backup);
    }

    /** The size and labels of a backup, and whether a stand-in made it. */
    public static String details(PieceView backup) {
        BackupFacts facts = backup.facts();
        return Sizes.of(backup.sizeBytes()) + (facts.isOf(Site.DR) ? ", stand-in, " : ", ") + facts.labelWords();
    }
}
