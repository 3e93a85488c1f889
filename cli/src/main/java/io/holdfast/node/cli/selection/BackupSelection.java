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
import io.holdfast.node.api.RestorePointApi.Aim;
import io.holdfast.node.api.RestorePointApi.Resolution;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.api.RestorePointApi.Wish;
import io.holdfast.node.api.resolve.RestorePointResolver;
import io.holdfast.node.api.resolve.StoredBackup;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.PagedPieceFetcher;
import io.holdfast.node.cli.support.ResourceLookup;
import io.holdfast.node.cli.support.ShortId;
import io.holdfast.node.cli.support.TimeOptions;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Letters;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Source;
import io.holdfast.standard.WalSource;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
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
 * @param state the moment that is meant of a continuous backup of files or of a guest; empty for its last
 * @param remarks notes for the user, such as which newer backups were skipped
 */
public record BackupSelection(PieceView piece, String path, Optional<Instant> state, List<String> remarks) {
    /** Help text for the parameter that selects a backup. */
    public static final String HELP = "The id of a backup or of its job, an id prefix, ID:/PATH, or CLIENT:/PATH"
            + " for the newest backup of that. For a database: CLIENT:postgres://orders.";

    private static final Pattern ID_PREFIX = Pattern.compile("(?i)[0-9a-f][0-9a-f-]{3,}");
    private static final int MAX_COUNTED_MATCHES = 5_000;

    public BackupSelection(PieceView piece, String path) {
        this(piece, path, Optional.empty(), List.of());
    }

    /** Selects a backup to look at, even one that is suspect or bad. */
    public static BackupSelection find(ClusterClient cluster, String text, @Nullable String at) {
        return find(cluster, text, at, Unclean.TAKE);
    }

    /**
     * Resolves the user's text to a backup, without its logs, and a path.
     *
     * @param at the latest backup time to consider, see {@link TimeOptions}; null for no limit
     */
    public static BackupSelection find(ClusterClient cluster, String text, @Nullable String at, Unclean unclean) {
        Optional<String> client = clientIn(cluster, text);
        if (client.isEmpty()) {
            return byId(cluster, text, at, unclean);
        }
        Wish wish = wish(client.get(), pathIn(text), Aim.BACKUP, limitMicros(cluster, client.get(), text, at), unclean);
        return of(cluster, wish, RestorePoints.ask(cluster, wish));
    }

    static @Nullable Long limitMicros(ClusterClient cluster, String client, String text, @Nullable String at) {
        return at == null ? null : limitMicros(at, backupsOf(cluster, client), pathIn(text));
    }

    /** The name of the client that the text begins with, if it is a client. */
    static Optional<String> clientIn(ClusterClient cluster, String text) {
        return Uuids.parse(text).isPresent()
                ? Optional.empty()
                : ResourceLookup.findClient(cluster, text.split(":", 2)[0]).map(ResourceView::name);
    }

    static String pathIn(String text) {
        return text.contains(":") ? text.substring(text.indexOf(':') + 1) : "";
    }

    static BackupSelection byId(ClusterClient cluster, String text, @Nullable String at, Unclean unclean) {
        String name = text.split(":", 2)[0];
        if (text.contains(":") && !ID_PREFIX.matcher(name).matches()) {
            throw CliException.failed(
                    "There is no client " + name + ".", "See the clients with: holdfast client list.");
        }
        PieceView piece =
                Uuids.parse(name).map(id -> findById(cluster, id)).orElseGet(() -> requireByPrefix(cluster, name));
        return ofExplicitId(piece, name, at, unclean).withPath(pathIn(text));
    }

    /** Selects the whole of a backup that {@code text} names by id. Rejects {@code --at} and {@code --last-clean}. */
    public static BackupSelection ofExplicitId(PieceView piece, String text, @Nullable String at, Unclean unclean) {
        if (at != null || unclean == Unclean.SKIP) {
            throw CliException.usage(
                    "%s selects one of a client's backups, but %s is already a specific backup."
                            .formatted(at != null ? "--at" : "--last-clean", text),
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
                .orElseThrow(() -> CliException.failed(
                        "Job %s is %s, and no backup of it is listed.".formatted(job.id(), job.state()),
                        "See: holdfast backups --client " + job.clientName() + "."));
    }

    private static Optional<PieceView> findByJobPrefix(ClusterClient cluster, String prefix) {
        List<UUID> jobs = ShortId.recentJobIds(cluster)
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
                        .orElseThrow(() -> CliException.usage(
                                clientPath + " is not in backup " + piece.piece() + ".",
                                "Name a path in " + piece.dataPiece() + ".")));
    }

    public static boolean isIdPrefix(String text) {
        return ID_PREFIX.matcher(text).matches();
    }

    /** @throws CliException if the prefix matches several backups */
    public static Optional<PieceView> findUniqueByPrefix(String text, Stream<PieceView> pieces) {
        String prefix = Letters.lower(text);
        List<PieceView> found = pieces.filter(p -> p.piece().toString().startsWith(prefix))
                .limit(MAX_COUNTED_MATCHES)
                .toList();
        if (found.size() > 1) {
            String orMore = found.size() == MAX_COUNTED_MATCHES ? " or more" : "";
            String examples = found.stream()
                    .limit(5)
                    .map(p -> p.piece() + " of " + p.clientName())
                    .collect(Collectors.joining(", "));
            throw CliException.usage(
                    "%s%s backups begin with %s.".formatted(CliFormat.count(found.size()), orMore, text),
                    "Use a longer prefix: %s.".formatted(examples));
        }
        return found.stream().findFirst();
    }

    private static PieceView requireByPrefix(ClusterClient cluster, String text) {
        return Optional.of(text)
                .filter(BackupSelection::isIdPrefix)
                .flatMap(prefix -> findUniqueByPrefix(prefix, PagedPieceFetcher.all(cluster))
                        .or(() -> findByJobPrefix(cluster, Letters.lower(prefix))))
                .orElseThrow(() -> CliException.failed(
                        "There is no backup " + text + ", and no client of that name.", "See: holdfast backups."));
    }

    /** Runs the resolver on a list of backups, such as those of a bare store. {@code backups} must be ordered newest first. */
    public static BackupSelection newest(
            String name,
            Stream<PieceView> backups,
            String path,
            @Nullable String at,
            Unclean unclean,
            Consumer<String> note) {
        List<PieceView> listed = backups.toList();
        // Readers of a list open only the last state of a backup.
        Wish wish = wish(
                name,
                path,
                at == null && unclean != Unclean.SKIP ? Aim.STATE : Aim.BACKUP,
                at == null ? null : limitMicros(at, listed.stream(), path),
                unclean);
        Resolution answer = RestorePointResolver.resolve(
                () -> listed.stream().map(StoredBackup::of), wish, Micros.of(Instant.now()));
        return of(
                wish,
                answer,
                id -> listed.stream()
                        .filter(one -> one.piece().equals(id))
                        .findFirst()
                        .orElseThrow(),
                note);
    }

    static Wish wish(String client, String path, Aim aim, @Nullable Long micros, Unclean unclean) {
        if (!path.isEmpty() && !path.startsWith("/") && !Source.isNamed(path)) {
            throw CliException.usage(
                    "'" + path + "' is not a path of client " + client + ".",
                    "Use an absolute path: " + client + ":/" + path + ".");
        }
        return new Wish(
                client, path, aim, micros, unclean, ZoneId.systemDefault().getId());
    }

    /** The backups' times tell which is meant of an hour that occurs twice. */
    private static long limitMicros(String at, Stream<PieceView> backups, String path) {
        return TimeOptions.latestBackupMicros(
                at,
                containing(backups, path).stream()
                        .mapToLong(one -> one.piece().backupTime().micros())
                        .toArray());
    }

    static BackupSelection of(ClusterClient cluster, Wish wish, Resolution answer) {
        return of(wish, answer, id -> cluster.poll(api -> api.piece(id)), cluster::note);
    }

    /** @throws ApiException if the answer is a refusal */
    private static BackupSelection of(
            Wish wish, Resolution answer, Function<UUID, PieceView> views, Consumer<String> note) {
        if (answer.refusal() != null) {
            answer.notes().forEach(note);
        }
        PieceView piece = views.apply(answer.requireBackup());
        // A server's state may be in its WAL, and that of its WAL in a base backup.
        String source = WalSource.baseOf(wish.source());
        String path = piece.facts().isContinuous()
                ? relativize(piece.root(), BackupQuery.pathOf(wish.source())).orElse("")
                : new BackupSelection(piece, "").withPath(source).path();
        return new BackupSelection(
                piece,
                path,
                Optional.ofNullable(answer.until())
                        .map(Moment::toInstant)
                        .filter(_ -> piece.facts().hasStates()),
                answer.notes());
    }

    private static BackupQuery queryFor(String path) {
        return BackupQuery.at(Instant.now()).containing(path);
    }

    /** Returns a client's backups that may contain a path, newest first. */
    public static List<BackupSelection> containing(ClusterClient cluster, UUID client, String clientPath) {
        return containing(backupsOf(cluster, client.toString()), clientPath);
    }

    private static Stream<PieceView> backupsOf(ClusterClient cluster, String client) {
        return PagedPieceFetcher.stream(
                client,
                filter ->
                        cluster.readNewest(true, api -> PagedPieceFetcher.fetchAvailable(api, filter, cluster::note)));
    }

    /** Whether the backup's data is still stored. */
    public static boolean exists(PieceView backup) {
        return !backup.facts().isGone();
    }

    public static List<BackupSelection> containing(Stream<PieceView> backups, String clientPath) {
        String path = BackupQuery.pathOf(clientPath);
        BackupQuery query = queryFor(clientPath);
        return (WalSource.isWal(clientPath)
                        ? backups.sorted(Comparator.comparing(StoredBackup::of, StoredBackup.NEWEST_FIRST))
                        : backups)
                .filter(p -> query.matches(p.facts()))
                .flatMap(p -> relativize(p.root(), path).map(b -> new BackupSelection(p, b)).stream())
                .toList();
    }

    /** Returns the selected path as it was on the client. */
    public String absolutePath() {
        return path.isEmpty() ? piece.root() : join(piece.root(), path);
    }

    /** Prints which backup was selected, and its warnings. */
    public void print(CommandOutput output) {
        output.note(origin());
        warnings().forEach(output::note);
    }

    private String origin() {
        if (!piece.facts().isContinuous()) {
            return "From the backup of %s, id %s.".formatted(CliFormat.time(piece.backupTime()), piece.piece());
        }
        String time = CliFormat.time(Moment.at(state.orElse(Continuous.coveredUntil(piece.optional()))));
        return piece.facts().hasStates()
                ? "From the state of %s, in backup %s.".formatted(time, piece.piece())
                : "From backup %s, whose log reaches to %s.".formatted(piece.piece(), time);
    }

    /** Returns the warnings about this backup, and about newer ones that were skipped. */
    public List<String> warnings() {
        BackupFacts facts = piece.facts();
        List<String> warnings = new ArrayList<>();
        if (!facts.isCleanAt(state)) {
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
        return whole.startsWith(root) ? Optional.of(whole.substring(root.length())) : Optional.empty();
    }

    public static String join(String folder, String below) {
        return folder.endsWith("/") ? folder + below : folder + "/" + below;
    }
}
