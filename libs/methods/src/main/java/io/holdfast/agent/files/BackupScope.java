package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.chunk.Exclusions;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Omission;
import io.holdfast.chunk.RootNotes;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Decides whether a backup would have had a file of a restore's target, had it existed. Only then may its absence be restored. */
final class BackupScope {
    private final byte[] top;
    private final boolean isKnown;
    private final FileScanner scanner;
    private final Set<String> leftOut;

    /** @param top the path in the backup that corresponds to the target */
    BackupScope(RootNotes notes, byte[] top) throws JobFailed {
        Exclusions exclusions = notes.exclusions().orElse(new Exclusions(List.of(), false, 0, List.of()));
        this.top = top;
        this.isKnown = notes.exclusions().isPresent();
        try {
            this.scanner = new FileScanner(
                    new FileScanner.Rules(exclusions.patterns(), false, exclusions.caches(), exclusions.largerThan()));
        } catch (IllegalArgumentException e) {
            throw new JobFailed("The backup's " + e.getMessage() + "; nothing was restored");
        }
        this.leftOut = Stream.concat(notes.omissions().stream(), exclusions.skipped().stream())
                .map(Omission::path)
                .collect(Collectors.toSet());
    }

    /** False for imports and for backups from before 0.4, which do not record what they excluded. */
    boolean isKnown() {
        return isKnown;
    }

    /** Returns why the backup says nothing about a file or folder that it lacks; empty if that did not exist. */
    Optional<String> reasonToKeep(byte[] path, FileScanner.Stat stat) throws IOException {
        byte[] stored = PathBytes.join(top, path);
        ManifestEntry.Type type = stat.type();
        if (type == ManifestEntry.Type.SOCKET) {
            return Optional.of("sockets are not backed up");
        }
        if (scanner.isExcluded(stored, () -> type == ManifestEntry.Type.DIRECTORY)
                || (type == ManifestEntry.Type.FILE && scanner.isTooLarge(stat))) {
            return Optional.of("the backup excludes it");
        }
        String at = new String(stored, StandardCharsets.ISO_8859_1);
        while (!at.isEmpty() && !leftOut.contains(at)) {
            at = at.substring(0, Math.max(0, at.lastIndexOf('/')));
        }
        return leftOut.contains(at) ? Optional.of("the backup has left it out") : Optional.empty();
    }

    /** Whether the backup would have left out what an open folder contains. */
    boolean isExcludedCache(int folderFd) {
        return scanner.isCache(folderFd);
    }
}
