package io.holdfast.reader;

import com.google.common.base.Splitter;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Iterators;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.tree.FileContent;
import io.holdfast.agent.tree.TextNames;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.node.api.BackupLabel;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.PieceView;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The paths of a mount: {@code CLIENT/TIME/path}, where the path is the one on the client, and a link {@code CLIENT/latest}.
 * Backups are opened on first access. Not thread-safe.
 */
public final class BackupNamespace {
    private static final String LATEST_LINK = "latest";
    private static final String LAST_CLEAN_LINK = "last-clean";
    private static final int MAX_CACHED_PATHS = 100_000;
    private static final int MAX_WALKED_BACKUPS = 4;

    /** Restarting a walk costs a round trip for each folder above a file, which a few scattered reads do not repay. */
    private static final int MAX_MISSED_FILES = 16;

    private static final DateTimeFormatter TIME_FORMAT =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    /** Opens backups. The namespace does not close them. */
    public interface Opener {
        /** Not called again for a backup that was opened successfully. */
        PieceReader open(PieceView backup) throws IOException;
    }

    /** A node of the mounted tree. */
    sealed interface Item {}

    /** A synthetic folder: the root, a client, or a parent of a backup's source. */
    record Folder(Instant time, Map<String, Item> items) implements Item {}

    record Link(Instant time, String target) implements Item {}

    /** An entry of a backup. */
    record Stored(PieceReader piece, ManifestEntry entry) implements Item {}

    /** A placeholder for a backup's root, which is opened on first access. */
    private record Unopened(PieceView backup) implements Item {}

    private final Opener opener;
    private final Folder rootFolder;
    private final Map<UUID, Stored> rootsByBackup = new HashMap<>();

    /** Cached because the kernel looks up each name of a folder that it has just listed. */
    private final Cache<String, Item> pathCache =
            CacheBuilder.newBuilder().maximumSize(MAX_CACHED_PATHS).build();

    /** The backups that are read ahead, least recently listed first. */
    private final SequencedSet<PieceReader> walked = new LinkedHashSet<>();

    /** How many more of the recent files were not read ahead than were. */
    private int missedFiles;

    /**
     * @param backups newest first
     * @param mayLackBackupOf the clients that get no links, since those could lead to an older backup
     */
    public BackupNamespace(List<PieceView> backups, Predicate<UUID> mayLackBackupOf, Instant now, Opener opener) {
        this.opener = opener;
        this.rootFolder = new Folder(now, new TreeMap<>());
        Map<String, List<PieceView>> byClient = backups.stream()
                .collect(Collectors.groupingBy(b -> b.clientName().replace('/', '_')));
        byClient.forEach((client, own) -> rootFolder
                .items()
                .put(
                        client,
                        clientFolder(own, mayLackBackupOf, BackupQuery.at(now).whole())));
    }

    private static Folder clientFolder(List<PieceView> backups, Predicate<UUID> mayLackBackupOf, BackupQuery query) {
        Folder client = new Folder(time(backups.getFirst()), new TreeMap<>());
        Map<UUID, Link> links = new HashMap<>();
        for (PieceView backup : backups.reversed()) {
            String name = TIME_FORMAT.format(time(backup));
            name += client.items().containsKey(name) ? "_" + backup.piece() : "";
            Item item = new Unopened(backup);
            for (String above : Splitter.on('/')
                    .omitEmptyStrings()
                    .splitToList(backup.root())
                    .reversed()) {
                item = new Folder(time(backup), Map.of(above, item));
            }
            client.items().put(name, item);
            Link link = new Link(time(backup), name);
            links.put(backup.piece(), link);
            BackupLabel label = backup.facts().label();
            if (label.isWarning()) {
                client.items().put(name + "." + label.word(), link);
            }
        }
        Optional<PieceView> latest =
                query.newest(backups.stream()).filter(backup -> !mayLackBackupOf.test(backup.client()));
        latest.map(backup -> links.get(backup.piece()))
                .ifPresent(link -> client.items().put(LATEST_LINK, link));
        if (latest.isPresent() && !latest.get().facts().isClean()) {
            query.clean()
                    .newest(backups.stream())
                    .map(backup -> links.get(backup.piece()))
                    .ifPresent(link -> client.items().put(LAST_CLEAN_LINK, link));
        }
        return client;
    }

    private static Instant time(PieceView backup) {
        return backup.backupTime().toInstant();
    }

    /** @param path absolute, as the kernel gives it: without links, dots or a slash at its end */
    Item lookup(String path) throws IOException {
        if (path.equals("/") || path.isEmpty()) {
            return rootFolder;
        }
        Item item = pathCache.getIfPresent(path);
        if (item == null) {
            String parent = parentPath(path);
            item = child(lookup(parent), path.substring(parent.length() + 1));
            pathCache.put(path, item);
        }
        return item;
    }

    private Item child(Item parent, String name) throws IOException {
        if (parent instanceof Folder folder && folder.items().containsKey(name)) {
            return openIfNeeded(Objects.requireNonNull(folder.items().get(name)));
        }
        if (parent instanceof Stored(PieceReader piece, ManifestEntry folder)) {
            for (byte[] reading : TextNames.candidateNames(name)) {
                Optional<ManifestEntry> found = piece.find(folder, reading);
                if (found.isPresent()) {
                    return new Stored(piece, found.get());
                }
            }
        }
        throw new NoSuchFileException(name);
    }

    private Item openIfNeeded(Item item) throws IOException {
        if (!(item instanceof Unopened(PieceView backup))) {
            return item;
        }
        Stored root = rootsByBackup.get(backup.piece());
        if (root == null) {
            PieceReader piece = opener.open(backup);
            root = new Stored(piece, piece.root());
            rootsByBackup.put(backup.piece(), root);
        }
        return root;
    }

    /** Lists a folder lazily. The iterator may throw {@link java.io.UncheckedIOException}. */
    Iterator<String> list(String path) throws IOException {
        Item item = lookup(path);
        if (item instanceof Folder folder) {
            return folder.items().keySet().iterator();
        }
        if (item instanceof Stored(PieceReader piece, ManifestEntry folder)) {
            expectWalk(piece, folder);
            return Iterators.transform(piece.iterator(folder), entry -> {
                String name = TextNames.of(entry.name());
                pathCache.put(path + "/" + name, new Stored(piece, entry));
                return name;
            });
        }
        return Collections.emptyIterator();
    }

    /** A program that lists a folder often goes on to its files and subfolders. */
    private void expectWalk(PieceReader piece, ManifestEntry folder) {
        if (!walked.remove(piece)) {
            piece.expectWalkWithContent(folder);
        }
        walked.add(piece);
        if (walked.size() > MAX_WALKED_BACKUPS) {
            walked.removeFirst().endWalk();
        }
    }

    FileContent open(String path, Stored file) {
        try {
            followRead(path, file);
        } catch (IOException e) {
            // The file does not need the folders above it. If the storage is at fault, its read
            // says so.
        }
        return new FileContent(file.piece(), file.entry());
    }

    /** Programs such as rsync read files long after listing them, so the walk may have to restart here. */
    private void followRead(String path, Stored file) throws IOException {
        if (!file.piece().missesReadAhead(file.entry())) {
            missedFiles = Math.max(0, missedFiles - 1);
        } else if (++missedFiles == MAX_MISSED_FILES) {
            missedFiles = 0;
            restartWalkAt(path, file);
        } else if (lookup(parentPath(path)) instanceof Stored folder) {
            file.piece().continueWalkAt(folder.entry());
        }
    }

    private static String parentPath(String path) {
        return path.substring(0, path.lastIndexOf('/'));
    }

    private void restartWalkAt(String path, Stored item) throws IOException {
        if (lookup(parentPath(path)) instanceof Stored parent) {
            restartWalkAt(parentPath(path), parent);
            var _ = item.piece().find(parent.entry(), item.entry().name());
        } else {
            walked.remove(item.piece());
            expectWalk(item.piece(), item.entry());
        }
    }
}
