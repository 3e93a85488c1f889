package io.holdfast.reader;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Bytes;
import io.holdfast.agent.orders.FileNameSearchPattern;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.tree.TreeDiff;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.ErrorText;
import io.holdfast.common.PathEscaper;
import io.holdfast.node.api.FoundView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PieceView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds names in manifests, without an agent's index. After a client's first backup it reads only the folders that changed. Not
 * thread-safe.
 */
public final class ManifestSearch {
    /** Keeps the matches within the small heap of a command. */
    private static final int MAX_PATHS = 10_000;

    private final FileNameSearchPattern pattern;
    private final List<Match> matches = new ArrayList<>();
    private final Set<FoundView.Gap> gaps = new LinkedHashSet<>();
    private int clientsSearched;
    private int backupsSearched;

    private record VersionKey(boolean folder, long size, long mtimeMicros, long contentId) {
        static VersionKey of(ManifestEntry entry) {
            long modified = entry.attributes().modified().micros();
            return new VersionKey(entry.subtree().isPresent(), entry.size(), modified, entry.contentId());
        }
    }

    /** The backups that have one version. */
    private record Occurrence(Moment first, PieceView newest, int backups) {}

    /** One path of one client. */
    private static final class Match {
        final String client;
        final String path;
        final FileNameSearchPattern.Fit fit;
        final SequencedMap<VersionKey, Occurrence> versions = new LinkedHashMap<>();

        /** The version in the most recently read backup; null if it has none. */
        @Nullable
        VersionKey currentVersion;

        @Nullable
        Moment goneSince;

        Match(String client, String path, FileNameSearchPattern.Fit fit) {
            this.client = client;
            this.path = path;
            this.fit = fit;
        }

        void recordBackup(PieceView backup) {
            Moment time = backup.backupTime();
            VersionKey key = currentVersion;
            if (key != null) {
                Occurrence was = versions.getOrDefault(key, new Occurrence(time, backup, 0));
                versions.putFirst(key, new Occurrence(was.first(), backup, was.backups() + 1));
                goneSince = null;
            } else if (goneSince == null && backup.facts().showsDeletionOf(path)) {
                goneSince = time;
            }
        }

        private FoundView.Version view(VersionKey key, Occurrence in) {
            return new FoundView.Version(
                    key.folder(),
                    key.size(),
                    Moment.of(key.mtimeMicros()),
                    in.newest().piece(),
                    in.first(),
                    in.newest().backupTime(),
                    in.backups(),
                    in.newest().facts().labelOf(path).word());
        }

        FoundView.Hit toHit() {
            return new FoundView.Hit(
                    client,
                    path,
                    versions.entrySet().stream()
                            .limit(FileNameSearchPattern.MAX_VERSIONS)
                            .map(version -> view(version.getKey(), version.getValue()))
                            .toList(),
                    versions.size(),
                    goneSince);
        }
    }

    public ManifestSearch(FileNameSearchPattern pattern) {
        this.pattern = pattern;
    }

    /** Searches one client's backups, which come newest first. It does not close what it opens. */
    public void searchClient(List<PieceView> clientBackups, BackupNamespace.Opener opener) throws IOException {
        Map<String, Match> byPath = new HashMap<>();
        PieceReader before = null;
        for (PieceView backup : clientBackups.reversed()) {
            Changes changes = new Changes(backup, byPath);
            try {
                PieceReader piece = opener.open(backup);
                if (before != null && before.header().record().root().equals(backup.root())) {
                    TreeDiff.compare(before, before.root(), piece, piece.root(), changes);
                } else {
                    byPath.values().forEach(match -> match.currentVersion = null);
                    TreeDiff.walk(piece, piece.root(), changes);
                }
                before = changes.isDamaged ? null : piece;

                byPath.values().forEach(match -> match.recordBackup(backup));
                backupsSearched++;
            } catch (StoreException e) {
                changes.onDamaged(new byte[0], ErrorText.of(e));
                before = null;
            }
        }
        clientsSearched += clientBackups.isEmpty() ? 0 : 1;
    }

    /** Returns the results: exact matches first, then the most recently modified. */
    public FoundView results(int limit) {
        Comparator<Match> bestFirst = Comparator.comparing((Match match) -> match.fit)
                .thenComparingLong(
                        match -> -match.versions.firstEntry().getKey().mtimeMicros())
                .thenComparing(match -> match.client + match.path);
        List<FoundView.Hit> hits = matches.stream()
                .filter(match -> !match.versions.isEmpty())
                .sorted(bestFirst)
                .limit(limit)
                .map(Match::toHit)
                .toList();
        return new FoundView(hits, matches.size(), clientsSearched, backupsSearched, List.copyOf(gaps));
    }

    private final class Changes implements TreeDiff.Sink {
        private final PieceView backup;
        private final Map<String, Match> byPath;
        private final byte[] root;
        private boolean isDamaged;

        Changes(PieceView backup, Map<String, Match> byPath) {
            this.backup = backup;
            this.byPath = byPath;
            this.root = (backup.root().equals("/") ? "" : backup.root()).getBytes(UTF_8);
        }

        @Override
        public void accept(TreeDiff.Change change) {
            byte[] path = change.path().length == 0 ? root : Bytes.concat(root, new byte[] {'/'}, change.path());
            FileNameSearchPattern.Fit fit = pattern.match(path);
            if (path.length == 0 || fit == FileNameSearchPattern.Fit.NOT) {
                return;
            }
            Match match = byPath.get(PathEscaper.of(path));
            if (match == null) {
                if (matches.size() == MAX_PATHS) {
                    addGap("More than " + MAX_PATHS + " paths match; give a longer pattern");
                    return;
                }
                match = new Match(backup.clientName(), PathEscaper.of(path), fit);
                byPath.put(match.path, match);
                matches.add(match);
            }
            match.currentVersion = change.after() == null ? null : VersionKey.of(change.entry());
        }

        @Override
        public void onDamaged(byte[] path, String why) {
            isDamaged = true;
            addGap("Backup " + backup.piece() + " is damaged; see: holdfast verify");
        }

        private void addGap(String message) {
            gaps.add(new FoundView.Gap(backup.clientName(), FoundView.Cause.LEFT_OUT, message));
        }
    }
}
