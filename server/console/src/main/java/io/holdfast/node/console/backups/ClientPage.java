package io.holdfast.node.console.backups;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.Copies;
import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.HoldView;
import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Outcomes;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.console.AnswerOrError;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.FileChanges;
import io.holdfast.standard.Letters;
import io.holdfast.standard.Micros;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.web.model.DailyStatusChart;
import io.holdfast.web.model.JobLabels;
import io.holdfast.web.page.PageFormat;
import io.holdfast.web.page.PageLinks;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The model of one client's page.
 *
 * @param plan the client's next backup, and whether it meets its objectives
 * @param backups newest first; one more than is shown, if there are more
 * @param keptFor how long its policy keeps every backup; empty if only counts decide, or the user may not see it
 * @param jobs the client's newest jobs
 */
public record ClientPage(
        ListFilters filters,
        HistoryView history,
        Resource resource,
        ClientView plan,
        AnswerOrError<CatalogApi.PieceList> backups,
        AnswerOrError<List<HoldView>> holds,
        Optional<Duration> keptFor,
        List<JobSearchApi.Row> jobs) {
    private static final int FIRST_PAGE_BACKUPS = 8;
    private static final int MAX_JOBS = 5;

    static ClientPage of(ConsoleRequest request, String name) {
        ListFilters filters = ListFilters.of(request, PageLinks.clientPage(name), "days", "until");
        return request.cachedUntilChange(filters.toString(), api -> fetch(api, name, filters));
    }

    private static ClientPage fetch(NodeApi api, String name, ListFilters filters) {
        HistoryView history = api.history(new HistoryApi.Period(name, requestedDays(filters)));
        Supplier<ApiException> notFound =
                () -> ApiException.notFound("There is no client '" + name + "'", "See the list of clients.");
        UUID id = history.clients().stream().findFirst().orElseThrow(notFound).id();
        var older = new Requests.PieceFilter(
                name, maxBackupsShown(filters) + 1, false, filters.number("until", Long.MAX_VALUE, Long.MAX_VALUE));
        return new ClientPage(
                filters,
                history,
                api.resources("client").stream()
                        .filter(r -> r.id().equals(id))
                        .findFirst()
                        .orElseThrow(notFound)
                        .toResource(),
                api.clients().stream()
                        .filter(c -> c.id().equals(id))
                        .findFirst()
                        .orElseThrow(notFound),
                AnswerOrError.of(() -> api.listPieces(older)),
                AnswerOrError.of(api::holds),
                keptFor(api, history.clients().getFirst().policy()),
                api.searchJobs(new JobSearchApi.Search(null, name, null, null, 0, null, 0)).rows().stream()
                        .limit(MAX_JOBS)
                        .toList());
    }

    private static Optional<Duration> keptFor(NodeApi api, String policy) {
        return Objects.requireNonNullElse(
                        AnswerOrError.of(() -> api.resources(Resource.Type.POLICY.word()))
                                .value(),
                        List.<ResourceView>of())
                .stream()
                .filter(view -> view.name().equals(policy))
                .findFirst()
                .flatMap(
                        view -> PolicyResource.of(view.toResource()).retention().keepFor());
    }

    private static int requestedDays(ListFilters filters) {
        return (int) Math.max(2, filters.number("days", DailyStatusChart.DAYS, 366));
    }

    public int requestedDays() {
        return requestedDays(filters);
    }

    private static int maxBackupsShown(ListFilters filters) {
        return filters.textOrNull("until") == null ? FIRST_PAGE_BACKUPS : JobSearchApi.PAGE;
    }

    public int maxBackupsShown() {
        return maxBackupsShown(filters);
    }

    public HistoryView.Client client() {
        return history.clients().getFirst();
    }

    public String outcomeSummary() {
        Outcomes all = client().total();
        if (all.due() == 0) {
            return "no backup yet in this time";
        }
        if (all.atBoth() == all.due()) {
            return PageFormat.count(all.due(), "backup") + ", all copied to both sites";
        }
        return PageFormat.count(all.good())
                + " successful ("
                + all.percent()
                + ")"
                + countSuffix(all.good() - all.atBoth(), "of them at one site")
                + countSuffix(all.failed(), "failed")
                + countSuffix(all.missed(), "missed")
                + countSuffix(all.cancelled(), "cancelled");
    }

    private static String countSuffix(long count, String label) {
        return count == 0 ? "" : ", " + PageFormat.count(count) + " " + label;
    }

    /** Whether a backup is verified and retained at both sites, and both are reachable. */
    public boolean isAtBothSites(PieceView backup) {
        return isReplicated(backup) && client().silentSite() == null;
    }

    private static boolean isReplicated(PieceView backup) {
        return backup.protection() == Protection.DR_PROTECTED && backup.keptAt().size() == 2;
    }

    /** Names the vaults that have a backup, or may; empty if there are none. */
    public String vaultsLabel(PieceView backup) {
        return Copies.of(backup).map(Copies::vaultWords).orElse("");
    }

    public String locationLabel(PieceView backup) {
        if (backup.facts().isGone()) {
            return Letters.lower(backup.state());
        }
        if (isReplicated(backup) && !isAtBothSites(backup)) {
            return "now only at " + ("dr".equals(client().silentSite()) ? "local" : "DR");
        }
        return isAtBothSites(backup)
                ? "both sites"
                : backup.keptAt().size() == 1 ? "only at " + backup.keptAt().getFirst() : "one site";
    }

    /** Returns the problem that reports this client's suspect or bad backups, if any. */
    public Optional<StatusView.Need> ransomwareAlert(StatusView status) {
        return needs(status, "suspect-backup|bad-backup").findFirst();
    }

    /** Returns the problems that stay until the user decides them. */
    public List<StatusView.Need> openDecisions(StatusView status) {
        return needs(status, "vanished|late-backup|unconfirmed").toList();
    }

    private Stream<StatusView.Need> needs(StatusView status, String kinds) {
        return status.needs().stream()
                .filter(need -> need.kind().matches(kinds) && need.subject().equals("client " + resource.name()));
    }

    /** Describes the time range to which a continuous backup can restore. */
    public String walRange(PieceView backup) {
        return Coverage.of(backup.optional())
                .map(range -> "any moment from %s to %s"
                        .formatted(
                                PageFormat.timestamp(Moment.at(range.from())),
                                PageFormat.timestamp(Moment.at(range.until()))))
                .orElse("continuous");
    }

    /** Describes a backup's new data and changed files, as far as they are known. */
    public String changeSummary(PieceView backup) {
        return backup.storedBytes().map(bytes -> Sizes.of(bytes) + " new").orElse("")
                + FileChanges.of(backup.optional())
                        .map(changes -> "; changes: " + changes.words())
                        .orElse("");
    }

    public String expiryLabel(PieceView backup) {
        Moment expiry = backup.expiry();
        return Objects.requireNonNullElse(holds.value(), List.<HoldView>of()).stream()
                .filter(hold -> hold.piece() == null
                        ? backup.client().equals(hold.client())
                        : backup.piece().equals(hold.piece()))
                .map(hold -> "on hold: " + JobLabels.abbreviate(hold.reason()))
                .findFirst()
                .orElse(
                        expiry != null
                                ? PageFormat.date(expiry)
                                : backup.byPolicy()
                                        ? keptFor.map(time -> "at least "
                                                        + PageFormat.date(Moment.of(backup.backupTime()
                                                                        .micros()
                                                                + Micros.of(time))))
                                                .orElse("by its policy")
                                        : "forever");
    }

    /** The beginning of each day, in epoch seconds. */
    public List<Long> chartTimes() {
        return history.days().stream()
                .map(day -> LocalDate.parse(day.date()).toEpochDay() * 86_400)
                .toList();
    }

    private long maxDailyBytes() {
        return history.days().stream()
                .mapToLong(day -> day.outcomes().storedBytes())
                .reduce(1, Math::max);
    }

    private int unitExponent() {
        return Math.min(4, (int) (Math.log10((double) maxDailyBytes()) / 3));
    }

    /** Returns the unit of {@link #storedPerDay}. */
    public String chartUnit() {
        return List.of("B", "kB", "MB", "GB", "TB").get(unitExponent());
    }

    /** Returns the amount stored on each day, in {@link #chartUnit}. */
    public List<Double> storedPerDay() {
        double unit = Math.pow(1000, unitExponent());
        return history.days().stream()
                .map(day -> Math.rint(day.outcomes().storedBytes() / unit * 100) / 100)
                .toList();
    }
}
