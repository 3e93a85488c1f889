package io.holdfast.node.cli.selection;

import io.holdfast.common.Uuids;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupLabel;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.PagedPieceFetcher;
import io.holdfast.node.cli.support.ResourceLookup;
import io.holdfast.node.cli.support.ShortId;
import io.holdfast.node.cli.support.TimeOptions;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Letters;
import io.holdfast.standard.Source;
import io.holdfast.standard.WalSource;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A user's selection of a backup and a path in it: an id, an id prefix, or {@code CLIENT:/PATH} for the newest backup that
 * contains the path.
 *
 * @param path relative to the backup's root; empty for the whole backup
 * @param remarks notes for the user, such as which newer backups were skipped
 */
public record BackupSelection(PieceView piece, String path, List<String> remarks) {
    /** Help text for the parameter that selects a backup. */
    public static final String HELP =
            "The id of a backup or of its job, an id prefix, ID:/PATH, or CLIENT:/PATH"
                    + " for the newest backup of that. For a database: CLIENT:postgres://orders.";

    private static final Pattern ID_PREFIX = Pattern.compile("(?i)[0-9a-f][0-9a-f-]{3,}");
    private static final int MAX_COUNTED_MATCHES = 5_000;

    public BackupSelection(PieceView piece, String path) {
        this(piece, path, List.of());
    }

    /**
     * Resolves the user's text to a backup and path.
     *
     * @param at the latest backup time to consider, see {@link TimeOptions}; null for no limit
     */
    public static BackupSelection find(ClusterClient cluster, String text, @Nullable String at) {
        int colon = text.indexOf(':');
        String name = colon < 0 ? text : text.substring(0, colon);
        Optional<UUID> id = Uuids.parse(text);
        Optional<ResourceView> client =
                id.isPresent() ? Optional.empty() : ResourceLookup.findClient(cluster, name);
        if (client.isPresent()) {
            return newest(
                    client.get().name(),
                    backupsOf(cluster, client.get().id()),
                    colon < 0 ? "" : text.substring(colon + 1),
                    at,
                    cluster::note);
        }
        if (colon >= 0 && ID_PREFIX.matcher(name).matches()) {
            return find(cluster, name, at).withPath(text.substring(colon + 1));
        }
        if (colon >= 0) {
            throw CliException.failed(
                    "There is no client " + name + ".",
                    "See the clients with: holdfast client list.");
        }
        PieceView piece =
                id.isPresent() ? findById(cluster, id.get()) : requireByPrefix(cluster, text);
        return ofExplicitId(piece, text, at);
    }

    /** As {@link #find}, among the client's backups that are neither suspect nor bad. */
    public static BackupSelection lastClean(
            ClusterClient cluster, String text, @Nullable String at) {
        BackupSelection any = find(cluster, text, at);
        if (!any.isNamedByClient(text)) {
            throw CliException.usage(
                    "--last-clean selects one of a client's backups, but %s is already a specific backup."
                            .formatted(text),
                    "Omit it, or name CLIENT:/PATH.");
        }
        String[] parts = text.split(":", 2);
        return newest(
                parts[0],
                true,
                backupsOf(cluster, any.piece().client()),
                parts.length > 1 ? parts[1] : "",
                at,
                cluster::note);
    }

    /** Selects the whole of a backup that {@code text} names by id. Rejects {@code --at}. */
    public static BackupSelection ofExplicitId(PieceView piece, String text, @Nullable String at) {
        if (at != null) {
            throw CliException.usage(
                    "--at selects one of a client's backups, but %s is already a specific backup."
                            .formatted(text),
                    "Omit it, or name CLIENT:/PATH.");
        }
        return new BackupSelection(piece, "");
    }

    /** The backup with this id, or else the backup of the job with this id. */
    private static PieceView findById(ClusterClient cluster, UUID id) {
        try {
            return cluster.read(api -> api.piece(id));
        } catch (ApiException e) {
            if (e.kind() != ApiException.Kind.NOT_FOUND) {
                throw e;
            }
            return findByJob(
                    cluster, ifFound(() -> cluster.read(api -> api.job(id))).orElseThrow(() -> e));
        }
    }

    private static PieceView findByJob(ClusterClient cluster, JobView job) {
        return Optional.ofNullable(job.piece())
                .flatMap(id -> ifFound(() -> cluster.read(api -> api.piece(id))))
                .orElseThrow(() ->
                        CliException.failed(
                                "Job %s is %s, and no backup of it is listed."
                                        .formatted(job.id(), job.state()),
                                "See: holdfast backups --client " + job.clientName() + "."));
    }

    private static Optional<PieceView> findByJobPrefix(ClusterClient cluster, String prefix) {
        List<UUID> jobs =
                ShortId.recentJobIds(cluster)
                        .filter(id -> id.toString().startsWith(prefix))
                        .toList();
        if (jobs.isEmpty()) {
            return Optional.empty();
        }
        UUID id = new ShortId(prefix).resolve("job", "holdfast jobs", jobs::stream);
        return Optional.of(findByJob(cluster, cluster.read(api -> api.job(id))));
    }

    public static <T> Optional<T> ifFound(Supplier<T> lookup) {
        try {
            return Optional.of(lookup.get());
        } catch (ApiException e) {
            if (e.kind() != ApiException.Kind.NOT_FOUND) {
                throw e;
            }
            return Optional.empty();
        }
    }

    /** Whether {@code text}, from which this was found, names the client and not one particular backup. */
    public boolean isNamedByClient(String text) {
        String name = text.split(":", 2)[0];
        return name.equals(piece.clientName())
                || name.equals(piece.client().toString())
                || !ID_PREFIX.matcher(name).matches();
    }

    /** Selects a path in this backup, given as it was on the client. */
    public BackupSelection withPath(String clientPath) {
        return new BackupSelection(
                piece,
                relativize(piece.root(), BackupQuery.pathOf(clientPath))
                        .orElseThrow(() ->
                                CliException.usage(
                                        clientPath + " is not in backup " + piece.piece() + ".",
                                        "Name a path in " + piece.dataPiece() + ".")));
    }

    public static boolean isIdPrefix(String text) {
        return ID_PREFIX.matcher(text).matches();
    }

    /** @throws CliException if the prefix matches several backups */
    public static Optional<PieceView> findUniqueByPrefix(String text, Stream<PieceView> pieces) {
        String prefix = Letters.lower(text);
        List<PieceView> found =
                pieces.filter(p -> p.piece().toString().startsWith(prefix))
                        .limit(MAX_COUNTED_MATCHES)
                        .toList();
        if (found.size() > 1) {
            String orMore = found.size() == MAX_COUNTED_MATCHES ? " or more" : "";
            String examples =
                    found.stream()
                            .limit(5)
                            .map(p -> p.piece() + " of " + p.clientName())
                            .collect(Collectors.joining(", "));
            throw CliException.usage(
                    "%s%s backups begin with %s."
                            .formatted(CliFormat.count(found.size()), orMore, text),
                    "Use a longer prefix: %s.".formatted(examples));
        }
        return found.stream().findFirst();
    }

    private static PieceView requireByPrefix(ClusterClient cluster, String text) {
        return Optional.of(text)
                .filter(BackupSelection::isIdPrefix)
                .flatMap(prefix ->
                        findUniqueByPrefix(prefix, PagedPieceFetcher.all(cluster))
                                .or(() -> findByJobPrefix(cluster, Letters.lower(prefix))))
                .orElseThrow(() ->
                        CliException.failed(
                                "There is no backup " + text + ", and no client of that name.",
                                "See: holdfast backups."));
    }

    /** Selects the newest backup that contains a path. {@code backups} must be ordered newest first. */
    public static BackupSelection newest(
            String name,
            Stream<PieceView> backups,
            String path,
            @Nullable String at,
            Consumer<String> note) {
        return newest(name, false, backups, path, at, note);
    }

    private static BackupSelection newest(
            String name,
            boolean clean,
            Stream<PieceView> backups,
            String path,
            @Nullable String at,
            Consumer<String> note) {
        if (!path.isEmpty() && !path.startsWith("/") && !Source.isNamed(path)) {
            throw CliException.usage(
                    "'" + path + "' is not a path of client " + name + ".",
                    "Use an absolute path: " + name + ":/" + path + ".");
        }
        List<PieceView> listed = backups.toList();
        List<BackupSelection> all = containing(listed.stream(), path);
        long[] times = all.stream().mapToLong(c -> c.piece().backupTime().micros()).toArray();
        long until = at == null ? Long.MAX_VALUE : TimeOptions.latestBackupMicros(at, times);
        BackupQuery query = (clean ? queryFor(path).clean() : queryFor(path)).until(until);
        BackupQuery.Choice<BackupSelection> choice =
                query.choose(all.stream(), one -> one.piece().facts());
        List<String> remarks = new ArrayList<>();
        choice.skipped().forEach((why, newer) -> remarks.add(describeSkipped(newer.piece(), why)));
        if (choice.backup().isEmpty()) {
            remarks.forEach(note);
            String ofPath = path.isEmpty() ? "" : " of " + path;
            String untilTime = at == null ? "" : " until " + CliFormat.time(Moment.of(until));
            throw CliException.failed(
                    "Client %s has no %s%s%s."
                            .formatted(name, clean ? "clean backup" : "backup", ofPath, untilTime),
                    "See: holdfast backups --client " + name + ".");
        }
        BackupSelection chosen = choice.backup().get();
        Set<String> folders = new HashSet<>();
        listed.stream()
                .filter(other ->
                        other.backupTime().micros() > chosen.piece().backupTime().micros()
                                && query.allowsForPart(other.facts())
                                && folders.add(other.dataPiece()))
                .forEach(newer ->
                        remarks.add(describeSkipped(newer, BackupQuery.Objection.PARTIAL)));
        if (clean && !chosen.piece().facts().isChecked()) {
            remarks.addFirst("That backup is " + BackupLabel.NOT_CHECKED.explained() + ".");
        }
        return new BackupSelection(chosen.piece(), chosen.path(), remarks);
    }

    private static BackupQuery queryFor(String path) {
        return BackupQuery.at(Instant.now()).containing(path);
    }

    private static String describeSkipped(PieceView backup, BackupQuery.Objection why) {
        return "The newer backup of %s, id %s, is skipped: %s. To restore from it, name its id."
                .formatted(
                        CliFormat.time(backup.backupTime()),
                        backup.piece(),
                        switch (why) {
                            case NOT_CHECKED -> "it was not checked for ransomware";
                            case FUTURE -> "it is dated in the future";
                            case INCOMPLETE -> "it is incomplete";
                            case PARTIAL -> "it is only of " + String.join(", ", backup.sources());
                            case NOT_CLEAN -> "it is " + backup.facts().label().word();
                            case UNCONFIRMED ->
                                    "it is unconfirmed, since its machine (%s) was not in service"
                                            .formatted(backup.facts().machineName());
                            case ENDING -> "it was expired manually";
                        });
    }

    /** Returns the backups of a source that are eligible for automatic selection, newest first. */
    static List<BackupSelection> eligibleBackups(
            ClusterClient cluster, UUID client, String source) {
        BackupQuery query = queryFor(source);
        return containing(
                backupsOf(cluster, client).filter(backup -> query.allows(backup.facts())), source);
    }

    /** Returns a client's backups that may contain a path, newest first. */
    public static List<BackupSelection> containing(
            ClusterClient cluster, UUID client, String clientPath) {
        return containing(backupsOf(cluster, client), clientPath);
    }

    private static Stream<PieceView> backupsOf(ClusterClient cluster, UUID client) {
        return PagedPieceFetcher.stream(
                client.toString(),
                filter ->
                        cluster.readNewest(
                                true,
                                api ->
                                        PagedPieceFetcher.fetchAvailable(
                                                api, filter, cluster::note)));
    }

    /** Whether the backup's data is still stored. */
    public static boolean exists(PieceView backup) {
        return !backup.facts().isGone();
    }

    public static List<BackupSelection> containing(Stream<PieceView> backups, String clientPath) {
        String path = BackupQuery.pathOf(clientPath);
        BackupQuery query = queryFor(clientPath);
        return (WalSource.isWal(clientPath)
                        ? backups.sorted(WalBackupSelector.NEWEST_FIRST)
                        : backups)
                .filter(p -> query.matches(p.facts()))
                .flatMap(p ->
                        relativize(p.root(), path).map(b -> new BackupSelection(p, b)).stream())
                .toList();
    }

    /** Returns the selected path as it was on the client. */
    public String absolutePath() {
        return path.isEmpty() ? piece.root() : join(piece.root(), path);
    }

    /** Prints which backup was selected, and its warnings. */
    public void print(CommandOutput output) {
        output.note(
                "From the backup of %s, id %s."
                        .formatted(CliFormat.time(piece.backupTime()), piece.piece()));
        warnings().forEach(output::note);
    }

    /** Returns the warnings about this backup, and about newer ones that were skipped. */
    public List<String> warnings() {
        BackupFacts facts = piece.facts();
        List<String> warnings = new ArrayList<>();
        if (!facts.isClean()) {
            warnings.add(
                    "That backup is %s. To restore the last clean one: holdfast restore %s --last-clean --target DIR"
                            .formatted(facts.label().explained(), piece.clientName()));
        }
        if (queryFor(absolutePath()).isUnconfirmed(facts)) {
            warnings.add("That backup is " + BackupLabel.UNCONFIRMED.explained() + ".");
        }
        warnings.addAll(remarks);
        return warnings;
    }

    /** Returns the selected named source, such as a database; empty if files are selected. */
    public Optional<Source> namedSource() {
        return Source.at(path.isEmpty() ? piece.root() : "/" + path)
                .filter(piece.sources()::contains)
                .map(Source::parse);
    }

    /**
     * Returns the paths to restore, relative to the backup's root: the includes, or else the selected path.
     *
     * @param includes each absolute, as {@code ls} shows it, or relative to the selected path
     */
    public List<String> resolveIncludes(List<String> includes) {
        if (includes.isEmpty()) {
            return path.isEmpty() ? List.of() : List.of(path);
        }
        return includes.stream().map(this::resolveInclude).toList();
    }

    private String resolveInclude(String name) {
        if (name.isBlank()) {
            throw CliException.usage(
                    "A path to include is empty.",
                    "Give a path, or omit the option to restore everything. Is a variable in your script unset?");
        }
        String below = name.startsWith("/") ? relativize(piece.root(), name).orElse(name) : name;
        if (path.isEmpty() || ClientResource.isIn("/" + below, "/" + path)) {
            return below;
        }
        if (name.startsWith("/")) {
            throw CliException.usage(
                    name + " is outside the path being restored.",
                    "Name a path in it, or name no path after the client.");
        }
        return path + "/" + name;
    }

    /** Returns {@code path} relative to {@code source}; empty if it is outside. */
    static Optional<String> relativize(String source, String path) {
        String root = source.endsWith("/") ? source : source + "/";
        String whole = path.endsWith("/") && path.length() > 1 ? path.replaceAll("/+$", "") : path;
        if (whole.isEmpty() || whole.equals(source) || (whole + "/").equals(root)) {
            return Optional.of("");
        }
        return whole.startsWith(root)
                ? Optional.of(whole.substring(root.length()))
                : Optional.empty();
    }

    public static String join(String folder, String below) {
        return folder.endsWith("/") ? folder + below : folder + "/" + below;
    }
}
