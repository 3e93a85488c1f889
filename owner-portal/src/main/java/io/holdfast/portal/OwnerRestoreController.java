package io.holdfast.portal;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.FindApi;
import io.holdfast.node.api.FoundView;
import io.holdfast.node.api.JobSearchApi.Row;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import io.holdfast.standard.JobKind;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.Source;
import io.holdfast.web.model.ChangesPageModel;
import io.holdfast.web.model.RestoreJobPageModel;
import io.holdfast.web.model.RestorePlan;
import io.holdfast.web.model.RestorePointChoices;
import io.holdfast.web.model.RestoreSelection;
import io.holdfast.web.page.DownloadResponse;
import io.holdfast.web.page.PageController;
import io.holdfast.web.page.PageLinks;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Serves the pages for restores and restore tests. Each starts as a dry run, and exactly what was reviewed is then executed. */
@PageController
public class OwnerRestoreController {
    public static final int ROWS = 100;

    private static final int POINTS = 200;
    private static final DateTimeFormatter STAMP =
            DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss-SSS", Locale.ROOT);

    /**
     * The model of the page on which an owner selects what to restore.
     *
     * @param otherTargets the other systems that may receive a copy
     * @param backups the system's backups, newest first
     * @param backup the selected backup
     * @param path the open folder, relative to the backup's root; empty for the root
     * @param entries that folder's entries from {@code offset} on; one more than is shown, if there are more
     * @param listingError why the entries are unknown; otherwise empty
     */
    public record Choice(
            OwnerApi.Owned system,
            List<OwnerApi.Owned> others,
            List<PieceView> points,
            List<CatalogApi.Silent> silent,
            PieceView point,
            String path,
            List<EntryView> entries,
            String unlisted,
            int skip,
            boolean downloadable) {
        public String versions(EntryView file) {
            return PageLinks.to(
                    "/systems/" + system.id() + "/versions",
                    "file",
                    RestoreSelection.join(point.root(), file.path()));
        }

        /** Returns the link to a folder in the same backup. */
        public String link(String folder) {
            return PageLinks.to(
                    "/systems/" + system.id() + "/restore", "point", point.piece(), "path", folder);
        }

        public String above() {
            return path.substring(0, Math.max(0, path.lastIndexOf('/')));
        }
    }

    /**
     * The versions of one file.
     *
     * @param file absolute
     * @param found at most one hit, and the backups that the agent could not search
     */
    public record Versions(
            OwnerApi.Owned system, List<OwnerApi.Owned> others, String file, FoundView found) {
        /** Returns the versions, newest first. */
        public List<FoundView.Version> all() {
            return found.hits().stream().flatMap(hit -> hit.versions().stream()).toList();
        }
    }

    /**
     * A dry run or a restore.
     *
     * @param system the system whose backup is read
     * @param test the result, if this is a finished restore test
     * @param verdict the owner's verdict on that test, if any
     */
    public record Restore(
            OwnerApi.Owned system,
            RestoreJobPageModel step,
            Row row,
            OwnerApi.@Nullable RestoreTest test,
            OwnerApi.@Nullable Verdict verdict) {
        /** Whether it is a restore test, or the dry run of one. */
        public boolean isTest() {
            return kind(system, step.plan()).equals(OwnerApi.TEST);
        }

        /** Describes the destination, for use in a sentence. */
        public String place() {
            return !isCopy()
                    ? "where it was"
                    : "a new folder in "
                            + system.testFolder()
                            + (system.id().equals(step.job().client())
                                    ? ""
                                    : " on " + step.job().clientName());
        }

        /** Returns the output of a restore test's check program. */
        public List<String> said() {
            return step.job().log().stream()
                    .filter(line -> test != null && line.path().equals(test.program()))
                    .map(JobView.LogLine::message)
                    .limit(JobFailureHint.MOST)
                    .toList();
        }

        /** What a test has proved of each database: that it loads, or only that its bytes come back. */
        public List<JobView.LogLine> databases() {
            return step.job().log().stream().filter(line -> Source.isNamed(line.path())).toList();
        }

        /** Whether the restore goes to a new folder. */
        public boolean isCopy() {
            return !kind(system, step.plan()).isEmpty();
        }

        /** Whether the dry run has passed and, for a copy, has not found the disk too small. */
        public boolean mayStart() {
            return step.isDryRun()
                    && step.job().state().succeeded()
                    && !(isCopy()
                            && step.counted()
                                    .filter(c -> c.free() >= 0 && c.free() < c.bytes())
                                    .isPresent());
        }
    }

    /** Returns the name prefix of the plan's new folder, which tells a test from a copy; empty for a restore in place. */
    private static String kind(OwnerApi.Owned system, RestorePlan plan) {
        return Stream.of(OwnerApi.TEST, OwnerApi.COPY)
                .filter(kind -> plan.target().startsWith(system.testFolder() + "/" + kind))
                .findFirst()
                .orElse("");
    }

    private static String newFolder(PortalRequest stay, OwnerApi.Owned system, String kind) {
        if (system.testFolder() == null) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    system.name() + " has no folder for copies.",
                    "Ask the backup team for one.");
        }
        return system.testFolder() + "/" + kind + STAMP.format(stay.today());
    }

    /** Returns the same owner's other systems that are permitted to receive a copy of this system's backup. */
    private static List<OwnerApi.Owned> others(PortalRequest stay, OwnerApi.Owned system) {
        return stay.systems().stream()
                .filter(other ->
                        system.lends()
                                && other.lends()
                                && system.testFolder() != null
                                && other.owner().equals(system.owner())
                                && !other.id().equals(system.id()))
                .toList();
    }

    /** An owner has no option to ask for the last clean backup, so that is preselected after ransomware. */
    private static RestorePointChoices points(PortalRequest stay, UUID client) {
        var filter = new Requests.PieceFilter(client.toString(), POINTS);
        BackupQuery query = BackupQuery.at(stay.now()).whole();
        RestorePointChoices points =
                RestorePointChoices.fetch(stay.api()::listPieces, filter, query);
        return points.preselected().filter(backup -> !backup.facts().isClean()).isEmpty()
                ? points
                : RestorePointChoices.fetch(stay.api()::listPieces, filter, query.clean());
    }

    private static Choice choice(PortalRequest stay, UUID id) {
        OwnerApi.Owned system = stay.system(id);
        RestorePointChoices known = points(stay, id);
        String wanted = stay.field("point");
        // A version of a file may be older than all that are listed.
        PieceView point =
                (wanted.isEmpty()
                                ? known.shown()
                                : Optional.of(wanted)
                                        .filter(text ->
                                                text.matches(
                                                        "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"))
                                        .map(text -> stay.api().piece(UUID.fromString(text)))
                                        .filter(piece -> piece.client().equals(id)))
                        .orElseThrow(() ->
                                new ApiException(
                                        ApiException.Kind.NOT_FOUND,
                                        system.name()
                                                + (!wanted.isEmpty()
                                                        ? " has no such backup."
                                                        : known.silent().isEmpty()
                                                                ? " has no backup yet."
                                                                : " has no backup that can be listed now: a part of the backup system does not answer."),
                                        "Go back to your data."));
        return new Choice(
                system,
                others(stay, system),
                known.including(point),
                known.silent(),
                point,
                stay.field("path"),
                List.of(),
                "",
                stay.number("skip", 0),
                false);
    }

    /** Returns the system in the field {@code to}, or by default the backup's own system. */
    private static OwnerApi.Owned target(PortalRequest stay, Choice choice) {
        return stay.field("to").isEmpty() ? choice.system() : stay.system(stay.field("to"));
    }

    @Get("/systems/{id}/test")
    HttpResponse<?> test(PortalRequest stay, UUID id) {
        return stay.page("test", choice(stay, id));
    }

    @Post("/systems/{id}/test")
    HttpResponse<?> tryTest(PortalRequest stay, UUID id) {
        Choice choice = choice(stay, id);
        return copy(stay, choice, List.of(), target(stay, choice), OwnerApi.TEST);
    }

    @Get("/systems/{id}/restore")
    HttpResponse<?> browse(PortalRequest stay, UUID id) {
        Choice c = choice(stay, id);
        List<EntryView> entries = List.of();
        String unlisted = "";
        try {
            entries =
                    stay
                            .api()
                            .ls(
                                    new Requests.Listing(
                                            c.point().piece(), c.path(), false, null, null))
                            .stream()
                            .filter(entry -> !entry.tellsOfMore())
                            .skip(c.skip())
                            .limit(ROWS + 1)
                            .toList();
        } catch (ApiException e) {
            if (e.kind() != ApiException.Kind.UNAVAILABLE) {
                throw e;
            }
            // The whole backup may still be restorable to another system, through the stand-in.
            unlisted =
                    "Only the agent of "
                            + c.system().name()
                            + " can read the names of its files, and it does not answer.";
        }
        return stay.page(
                "browse",
                new Choice(
                        c.system(),
                        c.others(),
                        c.points(),
                        c.silent(),
                        c.point(),
                        c.path(),
                        entries,
                        unlisted,
                        c.skip(),
                        unlisted.isEmpty()
                                && DownloadResponse.isOffered(stay.api(), c.point().piece())));
    }

    @Get("/systems/{id}/changes")
    HttpResponse<?> changes(PortalRequest stay, UUID id) {
        Choice choice = choice(stay, id);
        return stay.page(
                "changes",
                ChangesPageModel.ask(
                        stay.api(),
                        choice.point(),
                        stay.field("since"),
                        stay.field("folder"),
                        choice.skip()));
    }

    @Post("/systems/{id}/download")
    HttpResponse<?> download(PortalRequest stay, UUID id) {
        Choice choice = choice(stay, id);
        List<String> names = names(stay, choice);
        if (names.size() > 1) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    "A download is of one file or one folder.",
                    "Go back, and tick one, or none for the whole folder.");
        }
        return DownloadResponse.of(
                stay.api(), choice.point().piece(), names.isEmpty() ? "" : names.getFirst());
    }

    @Get("/systems/{id}/versions")
    HttpResponse<?> versions(PortalRequest stay, UUID id) {
        OwnerApi.Owned system = stay.system(id);
        String file = stay.field("file");
        return stay.page(
                "versions",
                new Versions(
                        system,
                        others(stay, system),
                        file,
                        stay.api().find(new FindApi.Search(file, true, id.toString(), null, 1))));
    }

    @Post("/systems/{id}/restore")
    HttpResponse<?> tryRestore(PortalRequest stay, UUID id) {
        Choice choice = choice(stay, id);
        List<String> names = names(stay, choice);
        return switch (stay.field("where")) {
            case "missing" ->
                    dryRun(
                            stay,
                            choice,
                            names,
                            choice.system(),
                            choice.point().root(),
                            Overwrite.NEVER);
            case "replace" ->
                    dryRun(
                            stay,
                            choice,
                            names,
                            choice.system(),
                            choice.point().root(),
                            Overwrite.ALWAYS);
            case "other" -> copy(stay, choice, names, target(stay, choice), OwnerApi.COPY);
            default -> copy(stay, choice, names, choice.system(), OwnerApi.COPY);
        };
    }

    /** Returns the selected paths, relative to the backup's root; empty for the whole backup. */
    private static List<String> names(PortalRequest stay, Choice choice) {
        String file = stay.field("file");
        if (file.isEmpty()) {
            return stay.fields("name").isEmpty() && !choice.path().isEmpty()
                    ? List.of(choice.path())
                    : stay.fields("name");
        }
        String root = RestoreSelection.join(choice.point().root(), "");
        if (!file.startsWith(root)) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    "That backup is of another folder.",
                    "Go back, and choose another version.");
        }
        return List.of(file.substring(root.length()));
    }

    private static HttpResponse<?> copy(
            PortalRequest stay, Choice choice, List<String> names, OwnerApi.Owned to, String kind) {
        return dryRun(stay, choice, names, to, newFolder(stay, to, kind), Overwrite.REFUSE);
    }

    private static HttpResponse<?> dryRun(
            PortalRequest stay,
            Choice choice,
            List<String> names,
            OwnerApi.Owned to,
            String target,
            Overwrite overwrite) {
        var chosen = new RestoreSelection(choice.point(), choice.point().root(), names);
        return start(stay, new RestorePlan(chosen, to.id().toString(), target, overwrite), true);
    }

    private static HttpResponse<?> start(PortalRequest stay, RestorePlan plan, boolean dryRun) {
        return stay.go("/jobs/" + stay.api().startRestore(plan.request(dryRun, null, null)).id());
    }

    private static Restore ask(PortalRequest stay, JobView job) {
        UUID piece = job.piece();
        if (piece == null || job.jobKind() != JobKind.RESTORE) {
            throw new ApiException(
                    ApiException.Kind.USAGE, "That job is not a restore.", "Go back to your data.");
        }
        RestoreJobPageModel step =
                new RestoreJobPageModel(
                        job,
                        RestorePlan.of(job, stay.api().piece(piece)),
                        job.id(),
                        false,
                        0,
                        null);
        return new Restore(
                stay.system(step.plan().selection().piece().client()),
                step,
                stay.api().jobCourse(job.id()).job(),
                null,
                null);
    }

    static HttpResponse<?> show(PortalRequest stay, JobView job) {
        Restore restore = ask(stay, job);
        if (restore.step().isDryRun()) {
            return stay.page("review", restore);
        }
        if (!restore.isTest()
                || !(job.state().succeeded() || job.state() == JobView.State.FAILED)) {
            return stay.page("restore", restore);
        }
        OwnerApi.Verdict verdict =
                stay.api().verdicts(restore.system().id().toString()).stream()
                        .filter(v -> v.judgement().test().job().equals(job.id()))
                        .findFirst()
                        .orElse(null);
        return stay.page(
                "decide",
                new Restore(
                        restore.system(),
                        restore.step(),
                        restore.row(),
                        stay.api().restoreTest(job.id()),
                        verdict));
    }

    @Post("/jobs/{id}/start")
    HttpResponse<?> start(PortalRequest stay, UUID id) {
        Restore tried = ask(stay, stay.api().job(id));
        if (!tried.mayStart() || (tried.step().replaces() && stay.field("overwrite").isEmpty())) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    "The check has not passed, or you have not agreed that files are overwritten.",
                    "Go back, and look at it.");
        }
        RestorePlan plan = tried.step().plan();
        // A copy gets a new folder, so that a resubmitted form does not fail on the existing one.
        return start(
                stay,
                tried.isCopy()
                        ? new RestorePlan(
                                plan.selection(),
                                plan.client(),
                                newFolder(stay, tried.system(), kind(tried.system(), plan)),
                                Overwrite.REFUSE)
                        : tried.step().agreed(true),
                false);
    }

    @Post("/jobs/{id}/verdict")
    HttpResponse<?> judge(PortalRequest stay, UUID id) {
        String answer = stay.field("satisfied");
        if (!answer.matches("yes|no")) {
            throw new ApiException(
                    ApiException.Kind.USAGE, "No answer was selected.", "Go back, and choose one.");
        }
        Saved<OwnerApi.Verdict> saved =
                stay.api()
                        .judge(
                                new OwnerApi.Judgement(
                                        stay.api().restoreTest(id),
                                        answer.equals("yes"),
                                        OwnerApi.Writing.plain(stay.field("comment"))));
        return stay.saved("/jobs/" + id, "Your verdict is saved", saved);
    }
}
