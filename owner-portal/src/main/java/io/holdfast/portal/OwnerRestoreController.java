package io.holdfast.portal;

import io.holdfast.common.Uuids;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupSharing;
import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.FindApi;
import io.holdfast.node.api.FoundView;
import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.JobSearchApi.Row;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.api.Saved;
import io.holdfast.node.api.UndoApi;
import io.holdfast.standard.JobKind;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.Source;
import io.holdfast.standard.UndoCopy;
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
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Serves the pages for restores and restore tests. Each starts as a dry run, and exactly what was reviewed is then executed. */
@PageController
public class OwnerRestoreController {
    public static final int PAGE_SIZE = 100;

    private static final int MAX_BACKUPS = 200;
    private static final DateTimeFormatter FOLDER_TIMESTAMP =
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
            List<OwnerApi.Owned> otherTargets,
            List<PieceView> backups,
            List<CatalogApi.Silent> unreachableCatalogs,
            PieceView backup,
            String path,
            List<EntryView> entries,
            String listingError,
            int offset,
            boolean downloadable,
            RestoreFormValues values) {
        public String versionsLink(EntryView file) {
            return PageLinks.to(
                    "/systems/" + system.id() + "/versions", "file", RestoreSelection.join(backup.root(), file.path()));
        }

        /** Returns the link to a folder in the same backup. */
        public String folderLink(String folder) {
            return PageLinks.to("/systems/" + system.id() + "/restore", "point", backup.piece(), "path", folder);
        }

        public String parentFolder() {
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
            OwnerApi.Owned system,
            List<OwnerApi.Owned> otherTargets,
            String file,
            FoundView found,
            RestoreFormValues values) {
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
            RestoreJobPageModel jobModel,
            Row row,
            OwnerApi.@Nullable RestoreTest test,
            OwnerApi.@Nullable Verdict verdict,
            boolean isUndoable) {
        /** Whether it takes an earlier restore back, or is the dry run of that. */
        public boolean isUndo() {
            return jobModel.plan().selection().piece().facts().isUndoCopy();
        }

        /** Whether it is a restore test, or the dry run of one. */
        public boolean isTest() {
            return folderPrefix(system, jobModel.plan()).equals(OwnerApi.TEST);
        }

        /** Links to the form that led to this dry run, with its choices. */
        public String backLink(PortalRequest request) {
            String file = request.field("file");
            return isUndo()
                    ? "/"
                    : PageLinks.to(
                            "/systems/"
                                    + system.id()
                                    + (isTest() ? "/test" : file.isEmpty() ? "/restore" : "/versions"),
                            "again",
                            jobModel.job().id(),
                            "file",
                            file,
                            "path",
                            request.field("path"),
                            "skip",
                            request.field("skip"));
        }

        /** Describes the destination, for use in a sentence. */
        public String destinationLabel() {
            return !isCopy()
                    ? "where it was"
                    : "a new folder in "
                            + system.testFolder()
                            + (system.id().equals(jobModel.job().client())
                                    ? ""
                                    : " on " + jobModel.job().clientName());
        }

        /** Returns the output of a restore test's check program. */
        public List<String> testProgramOutput() {
            return jobModel.job().log().stream()
                    .filter(line -> test != null && line.path().equals(test.program()))
                    .map(JobView.LogLine::message)
                    .limit(JobFailureHint.MAX_HINTS_PER_JOB)
                    .toList();
        }

        /** What a test has proved of each database: that it loads, or only that its bytes come back. */
        public List<JobView.LogLine> databaseResults() {
            return jobModel.job().log().stream()
                    .filter(line -> Source.isNamed(line.path()))
                    .toList();
        }

        /** Whether the restore goes to a new folder. */
        public boolean isCopy() {
            return !folderPrefix(system, jobModel.plan()).isEmpty();
        }

        /** Whether the dry run has passed and, for a copy, has not found the disk too small. */
        public boolean canStart() {
            return jobModel.isDryRun()
                    && jobModel.job().state().succeeded()
                    && !(isCopy()
                            && jobModel.dryRunCounts()
                                    .filter(c -> c.free() >= 0 && c.free() < c.bytes())
                                    .isPresent());
        }
    }

    /** Returns the name prefix of the plan's new folder, which tells a test from a copy; empty for a restore in place. */
    private static String folderPrefix(OwnerApi.Owned system, RestorePlan plan) {
        return Stream.of(OwnerApi.TEST, OwnerApi.COPY)
                .filter(prefix -> plan.target().startsWith(system.testFolder() + "/" + prefix))
                .findFirst()
                .orElse("");
    }

    private static String newFolder(PortalRequest request, OwnerApi.Owned system, String prefix) {
        if (system.testFolder() == null) {
            throw ApiException.refused(system.name() + " has no folder for copies.", "Ask the backup team for one.");
        }
        return system.testFolder() + "/" + prefix + FOLDER_TIMESTAMP.format(request.zonedNow());
    }

    /** Returns the same owner's other systems that are permitted to receive a copy of this system's backup. */
    private static List<OwnerApi.Owned> otherTargets(PortalRequest request, OwnerApi.Owned system) {
        return request.systems().stream()
                .filter(other -> system.lends()
                        && other.lends()
                        && system.testFolder() != null
                        && other.owner().equals(system.owner())
                        && !other.id().equals(system.id()))
                .toList();
    }

    /** Lists the backups to choose from. After ransomware the last clean one is preselected, as owners cannot ask for it. */
    private static RestorePointChoices backupChoices(PortalRequest request, UUID client) {
        var filter = new Requests.PieceFilter(client.toString(), MAX_BACKUPS);
        return RestorePointChoices.fetch(request.api()::listPieces, filter, "", Unclean.REFUSE, request.now());
    }

    /** Reads the form's fields; after Back, those of the dry run that the field {@code again} names. */
    private static RestoreFormValues formValues(PortalRequest request) {
        return Uuids.parse(request.field("again"))
                .map(request.api()::job)
                .map(job -> RestoreFormValues.of(planOf(request, job), Objects.requireNonNull(job.client())))
                .orElseGet(() -> RestoreFormValues.submitted(request, null));
    }

    private static Choice readChoice(PortalRequest request, UUID id) {
        RestoreFormValues values = formValues(request);
        OwnerApi.Owned system = request.system(id);
        RestorePointChoices known = backupChoices(request, id);
        String wanted = values.point();
        // A version of a file may be older than all that are listed.
        Optional<PieceView> found = wanted.isEmpty()
                ? known.initialBackup()
                : Optional.of(wanted)
                        .filter(text -> text.matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"))
                        .map(text -> request.api().piece(UUID.fromString(text)))
                        .filter(piece -> piece.client().equals(id));
        if (found.isEmpty()) {
            String why = !wanted.isEmpty()
                    ? " has no such backup."
                    : known.silent().isEmpty()
                            ? " has no backup yet."
                            : " has no backup that can be listed now: a part of the backup system does not answer.";
            throw ApiException.notFound(system.name() + why, "Go back to your data.");
        }
        PieceView backup = found.get();
        return new Choice(
                system,
                otherTargets(request, system),
                known.offeredIncluding(backup),
                known.silent(),
                backup,
                request.field("path"),
                List.of(),
                "",
                request.numberField("skip", 0),
                false,
                values);
    }

    /** Returns the system in the field {@code to}, or by default the backup's own system. */
    private static OwnerApi.Owned targetSystem(PortalRequest request, Choice choice) {
        return request.field("to").isEmpty() ? choice.system() : request.system(request.field("to"));
    }

    @Get("/systems/{id}/test")
    HttpResponse<?> showTestForm(PortalRequest request, UUID id) {
        return request.render("test", readChoice(request, id));
    }

    @Post("/systems/{id}/test")
    HttpResponse<?> dryRunTest(PortalRequest request, UUID id) {
        Choice choice = readChoice(request, id);
        return dryRunCopy(request, choice, List.of(), targetSystem(request, choice), OwnerApi.TEST);
    }

    @Get("/systems/{id}/restore")
    HttpResponse<?> browse(PortalRequest request, UUID id) {
        Choice choice = readChoice(request, id);
        return renderFolder(request, choice, choice.values());
    }

    private static HttpResponse<?> renderFolder(PortalRequest request, Choice c, RestoreFormValues values) {
        List<EntryView> entries = List.of();
        String listingError = "";
        try {
            entries = request.api().ls(new Requests.Listing(c.backup().piece(), c.path(), false, null, null)).stream()
                    .filter(entry -> !entry.tellsOfMore())
                    .skip(c.offset())
                    .limit(PAGE_SIZE + 1)
                    .toList();
        } catch (ApiException e) {
            listingError = switch (e.kind()) {
                case NOT_FOUND -> "This backup does not have that folder. Choose another backup, or go one folder up.";
                // The whole backup may still be restorable to another system, through the
                // stand-in.
                case UNAVAILABLE ->
                    "Only the agent of %s can read the names of its files, and it does not answer."
                            .formatted(c.system().name());
                default -> throw e;
            };
        }
        return request.render(
                "browse",
                new Choice(
                        c.system(),
                        c.otherTargets(),
                        c.backups(),
                        c.unreachableCatalogs(),
                        c.backup(),
                        c.path(),
                        entries,
                        listingError,
                        c.offset(),
                        listingError.isEmpty()
                                && DownloadResponse.isOffered(
                                        request.api(), c.backup().piece()),
                        values));
    }

    @Get("/systems/{id}/changes")
    HttpResponse<?> showChanges(PortalRequest request, UUID id) {
        Choice choice = readChoice(request, id);
        return request.render(
                "changes",
                ChangesPageModel.fetch(
                        request.api(),
                        choice.backup(),
                        request.field("since"),
                        request.field("folder"),
                        choice.offset()));
    }

    @Post("/systems/{id}/download")
    HttpResponse<?> download(PortalRequest request, UUID id) {
        Choice choice = readChoice(request, id);
        List<String> names = selectedPaths(request, choice);
        if (names.size() > 1) {
            throw ApiException.usage(
                    "A download is of one file or one folder.", "Go back, and tick one, or none for the whole folder.");
        }
        return DownloadResponse.of(request.api(), choice.backup().piece(), names.isEmpty() ? "" : names.getFirst());
    }

    @Get("/systems/{id}/versions")
    HttpResponse<?> showVersions(PortalRequest request, UUID id) {
        return renderVersions(request, id, formValues(request));
    }

    private static HttpResponse<?> renderVersions(PortalRequest request, UUID id, RestoreFormValues values) {
        OwnerApi.Owned system = request.system(id);
        String file = request.field("file");
        return request.render(
                "versions",
                new Versions(
                        system,
                        otherTargets(request, system),
                        file,
                        request.api().find(new FindApi.Search(file, true, id.toString(), null, 1)),
                        values));
    }

    @Post("/systems/{id}/restore")
    HttpResponse<?> dryRunRestore(PortalRequest request, UUID id) {
        Choice choice = readChoice(request, id);
        if (!request.field("show").isEmpty()) {
            return request.redirect(choice.folderLink(choice.path()));
        }
        List<String> names = selectedPaths(request, choice);
        String root = choice.backup().root();
        return switch (request.field("where")) {
            case "missing" -> dryRun(request, choice, names, choice.system(), root, Overwrite.NEVER);
            case "replace" -> dryRun(request, choice, names, choice.system(), root, Overwrite.ALWAYS);
            case "other" -> dryRunCopy(request, choice, names, targetSystem(request, choice), OwnerApi.COPY);
            default -> dryRunCopy(request, choice, names, choice.system(), OwnerApi.COPY);
        };
    }

    /** Returns the selected paths, relative to the backup's root; empty for the whole backup. */
    private static List<String> selectedPaths(PortalRequest request, Choice choice) {
        String file = request.field("file");
        if (file.isEmpty()) {
            return request.fields("name").isEmpty() && !choice.path().isEmpty()
                    ? List.of(choice.path())
                    : request.fields("name");
        }
        String root = RestoreSelection.join(choice.backup().root(), "");
        if (!file.startsWith(root)) {
            throw ApiException.usage("That backup is of another folder.", "Go back, and choose another version.");
        }
        return List.of(file.substring(root.length()));
    }

    private static HttpResponse<?> dryRunCopy(
            PortalRequest request, Choice choice, List<String> names, OwnerApi.Owned to, String prefix) {
        return dryRun(request, choice, names, to, newFolder(request, to, prefix), Overwrite.REFUSE);
    }

    private static HttpResponse<?> dryRun(
            PortalRequest request,
            Choice choice,
            List<String> names,
            OwnerApi.Owned to,
            String target,
            Overwrite overwrite) {
        var chosen = new RestoreSelection(choice.backup(), choice.backup().root(), names);
        var plan = new RestorePlan(chosen, to.id().toString(), target, overwrite);
        String file = request.field("file");
        if (plan.sharesMore() && !choice.values().shares()) {
            var refused = RestoreFormValues.submitted(
                    request, BackupSharing.refusal(to.name(), "“" + RestoreFormValues.SHARE_LABEL + "”"));
            return file.isEmpty()
                    ? renderFolder(request, choice, refused)
                    : renderVersions(request, choice.system().id(), refused);
        }
        // A job does not record where its form stood.
        return request.redirect(PageLinks.to(
                start(request, plan, true), "file", file, "path", choice.path(), "skip", request.field("skip")));
    }

    /** Starts a job, and returns the address of its page. */
    private static String start(PortalRequest request, RestorePlan plan, boolean dryRun) {
        return "/jobs/"
                + request.api().startRestore(plan.toRequest(dryRun, null, null)).id();
    }

    private static RestorePlan planOf(PortalRequest request, JobView job) {
        UUID piece = job.piece();
        if (piece == null || job.jobKind() != JobKind.RESTORE) {
            throw ApiException.usage("That job is not a restore.", "Go back to your data.");
        }
        return RestorePlan.of(job, request.api().piece(piece));
    }

    private static Restore fetchRestore(PortalRequest request, JobView job, JobSearchApi.Row row) {
        RestoreJobPageModel jobModel = new RestoreJobPageModel(job, planOf(request, job), job.id(), false, 0, null);
        return new Restore(
                request.system(jobModel.plan().selection().piece().client()),
                jobModel,
                row,
                null,
                null,
                !jobModel.isRunning()
                        && !jobModel.isDryRun()
                        && jobModel.plan().overwrite().replaces()
                        && !request.api().undoables(job.id().toString()).isEmpty());
    }

    static HttpResponse<?> show(PortalRequest request, JobView job, JobSearchApi.Row row) {
        Restore restore = fetchRestore(request, job, row);
        if (restore.jobModel().isDryRun()) {
            return request.render("review", restore);
        }
        if (!restore.isTest() || !(job.state().succeeded() || job.state() == JobView.State.FAILED)) {
            return request.render("restore", restore);
        }
        OwnerApi.Verdict verdict = request.api().verdicts(restore.system().id().toString()).stream()
                .filter(v -> v.judgement().test().job().equals(job.id()))
                .findFirst()
                .orElse(null);
        return request.render(
                "decide",
                new Restore(
                        restore.system(),
                        restore.jobModel(),
                        restore.row(),
                        request.api().restoreTest(job.id()),
                        verdict,
                        false));
    }

    @Post("/jobs/{id}/start")
    HttpResponse<?> start(PortalRequest request, UUID id) {
        Restore tried = fetchRestore(
                request, request.api().job(id), request.api().jobCourse(id).job());
        if (!tried.canStart()
                || (tried.jobModel().overwritesFiles()
                        && request.field("overwrite").isEmpty())) {
            throw ApiException.refused(
                    "The check has not passed, or you have not agreed that files are overwritten.",
                    "Go back, and look at it.");
        }
        RestorePlan plan = tried.jobModel().plan();
        if (tried.isUndo()) {
            return startUndo(
                    request, UndoCopy.of(plan.selection().piece().optional()).restore(), false);
        }
        // A copy gets a new folder, so that a resubmitted form does not fail on the existing one.
        return request.redirect(start(
                request,
                tried.isCopy()
                        ? new RestorePlan(
                                plan.selection(),
                                plan.client(),
                                newFolder(request, tried.system(), folderPrefix(tried.system(), plan)),
                                Overwrite.REFUSE)
                        : tried.jobModel().confirmedPlan(true),
                false));
    }

    @Post("/jobs/{id}/undo")
    HttpResponse<?> dryRunUndo(PortalRequest request, UUID id) {
        return startUndo(request, request.api().job(id).id(), true);
    }

    private static HttpResponse<?> startUndo(PortalRequest request, UUID restore, boolean dryRun) {
        var undo = new UndoApi.UndoStart(restore.toString(), dryRun, false, null, null);
        return request.redirect("/jobs/" + request.api().startUndo(undo).jobs().getFirst());
    }

    @Post("/jobs/{id}/verdict")
    HttpResponse<?> submitVerdict(PortalRequest request, UUID id) {
        String answer = request.field("satisfied");
        if (!answer.matches("yes|no")) {
            throw ApiException.usage("No answer was selected.", "Go back, and choose one.");
        }
        Saved<OwnerApi.Verdict> saved = request.api()
                .judge(new OwnerApi.Judgement(
                        request.api().restoreTest(id),
                        answer.equals("yes"),
                        OwnerApi.Writing.plain(request.field("comment"))));
        return request.redirectAfterSave("/jobs/" + id, "Your verdict is saved", saved);
    }
}
