package io.holdfast.node.console.backups;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.FileChanges;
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
import io.holdfast.node.api.Sizes;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.Letters;
import io.holdfast.standard.Resource;
import io.holdfast.standard.WalSource;
import io.holdfast.web.model.DailyStatusChart;
import io.holdfast.web.model.JobLabels;
import io.holdfast.web.page.PageFormat;
import io.holdfast.web.page.PageLinks;
import java.time.LocalDate;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * The model of one client's page.
 *
 * @param plan the client's next backup, and whether it meets its objectives
 * @param backups newest first; one more than is shown, if there are more
 * @param jobs the client's newest jobs
 */
public record ClientPage(
        ListFilters query,
        HistoryView history,
        Resource resource,
        ClientView plan,
        OptionalPageSection<CatalogApi.PieceList> points,
        OptionalPageSection<List<HoldView>> holds,
        List<JobSearchApi.Row> jobs) {
    private static final int FIRST_POINTS = 8;
    private static final int JOBS = 5;

    static ClientPage of(ConsoleRequest visit, String name) {
        ListFilters query = ListFilters.of(visit, PageLinks.client(name), "days", "until");
        return visit.kept(query.toString(), api -> ask(api, name, query)).value();
    }

    private static ClientPage ask(NodeApi api, String name, ListFilters query) {
        HistoryView history = api.history(new HistoryApi.Period(name, days(query)));
        Supplier<ApiException> none =
                () ->
                        new ApiException(
                                ApiException.Kind.NOT_FOUND,
                                "There is no client '" + name + "'",
                                "See the list of clients.");
        UUID id = history.clients().stream().findFirst().orElseThrow(none).id();
        var older =
                new Requests.PieceFilter(
                        name,
                        shown(query) + 1,
                        false,
                        query.number("until", Long.MAX_VALUE, Long.MAX_VALUE));
        return new ClientPage(
                query,
                history,
                api.resources("client").stream()
                        .filter(r -> r.id().equals(id))
                        .findFirst()
                        .orElseThrow(none)
                        .toResource(),
                api.clients().stream().filter(c -> c.id().equals(id)).findFirst().orElseThrow(none),
                OptionalPageSection.of(() -> api.listPieces(older)),
                OptionalPageSection.of(api::holds),
                api
                        .searchJobs(new JobSearchApi.Search(null, name, null, null, 0, null, 0))
                        .rows()
                        .stream()
                        .limit(JOBS)
                        .toList());
    }

    private static int days(ListFilters query) {
        return (int) Math.max(2, query.number("days", DailyStatusChart.DAYS, 366));
    }

    public int days() {
        return days(query);
    }

    private static int shown(ListFilters query) {
        return query.given("until") == null ? FIRST_POINTS : JobSearchApi.PAGE;
    }

    public int shown() {
        return shown(query);
    }

    public HistoryView.Client client() {
        return history.clients().getFirst();
    }

    public String outcomes() {
        Outcomes all = client().total();
        if (all.due() == 0) {
            return "no backup yet in this time";
        }
        if (all.atBoth() == all.due()) {
            return PageFormat.count(all.due(), "backup") + ", all copied to both sites";
        }
        return PageFormat.count(all.good())
                + " good ("
                + all.percent()
                + ")"
                + some(all.good() - all.atBoth(), "of them at one site")
                + some(all.failed(), "failed")
                + some(all.missed(), "missed")
                + some(all.cancelled(), "cancelled");
    }

    private static String some(long count, String what) {
        return count == 0 ? "" : ", " + PageFormat.count(count) + " " + what;
    }

    /** Whether a backup is verified and retained at both sites, and both are reachable. */
    public boolean isAtBoth(PieceView point) {
        return isCopied(point) && client().silentSite() == null;
    }

    private static boolean isCopied(PieceView point) {
        return point.protection() == Protection.DR_PROTECTED && point.keptAt().size() == 2;
    }

    public String where(PieceView point) {
        if (point.facts().isGone()) {
            return Letters.lower(point.state());
        }
        if (isCopied(point) && !isAtBoth(point)) {
            return "now only at " + ("dr".equals(client().silentSite()) ? "local" : "DR");
        }
        return isAtBoth(point)
                ? "both sites"
                : point.keptAt().size() == 1 ? "only at " + point.keptAt().getFirst() : "one site";
    }

    /** Returns the problem that reports this client's suspect or bad backups, if any. */
    public Optional<StatusView.Need> ransomwareAlert(StatusView status) {
        return status.needs().stream()
                .filter(need ->
                        need.kind().matches("suspect-backup|bad-backup")
                                && need.subject().equals("client " + resource.name()))
                .findFirst();
    }

    /** Describes the time range to which a WAL backup can restore. */
    public String walRange(PieceView point) {
        return WalSource.Coverage.parse(point.optional().getOrDefault(WalSource.COVERS, ""))
                .map(range ->
                        "any moment from %s to %s"
                                .formatted(
                                        PageFormat.exact(Moment.at(range.from())),
                                        PageFormat.exact(Moment.at(range.until()))))
                .orElse("WAL");
    }

    /** Describes a backup's new data and changed files, as far as they are known. */
    public String changes(PieceView point) {
        return point.storedBytes().map(bytes -> Sizes.of(bytes) + " new").orElse("")
                + FileChanges.of(point.optional())
                        .map(changes -> "; changes: " + changes.words())
                        .orElse("");
    }

    public String keptUntil(PieceView point) {
        Moment expiry = point.expiry();
        return Objects.requireNonNullElse(holds.value(), List.<HoldView>of()).stream()
                .filter(hold ->
                        hold.piece() == null
                                ? point.client().equals(hold.client())
                                : point.piece().equals(hold.piece()))
                .map(hold -> "on hold: " + JobLabels.brief(hold.reason()))
                .findFirst()
                .orElse(
                        expiry != null
                                ? PageFormat.date(expiry)
                                : point.byPolicy() ? "by its policy" : "forever");
    }

    /** The beginning of each day, in epoch seconds. */
    public List<Long> times() {
        return history.days().stream()
                .map(day -> LocalDate.parse(day.date()).toEpochDay() * 86_400)
                .toList();
    }

    private long most() {
        return history.days().stream()
                .mapToLong(day -> day.outcomes().storedBytes())
                .reduce(1, Math::max);
    }

    private int thousands() {
        return Math.min(4, (int) (Math.log10((double) most()) / 3));
    }

    /** Returns the unit of {@link #storedPerDay}. */
    public String unit() {
        return List.of("B", "kB", "MB", "GB", "TB").get(thousands());
    }

    /** Returns the amount stored on each day, in {@link #chartUnit}. */
    public List<Double> stored() {
        double unit = Math.pow(1000, thousands());
        return history.days().stream()
                .map(day -> Math.rint(day.outcomes().storedBytes() / unit * 100) / 100)
                .toList();
    }
}
