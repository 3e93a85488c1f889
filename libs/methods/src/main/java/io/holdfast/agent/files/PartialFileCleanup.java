package io.holdfast.agent.files;

import io.holdfast.agent.MethodHost;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * Cleans up the partial files, under temporary names, that a restore leaves when its agent is killed. The next restore into the
 * folder removes those older than this agent's start; newer ones belong to a running restore.
 */
final class PartialFileCleanup {
    /** A killed restore leaves only a few, but a malicious piece can contain millions of such names. */
    private static final int MAX_FILES_PER_FOLDER = 10_000;

    private static final String NAME_PREFIX = ".holdfast-";
    private static final Pattern NAME_PATTERN =
            Pattern.compile(Pattern.quote(NAME_PREFIX) + "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}-\\d+");

    private PartialFileCleanup() {}

    /**
     * A time before any restore by this agent or its child processes. The margin is needed because Linux reports the start only
     * to a second, and a supervisor restarts an agent immediately.
     */
    private static Optional<Instant> agentStart() {
        return ProcessHandle.of(Long.getLong(
                        MethodHost.AGENT_PID, ProcessHandle.current().pid()))
                .flatMap(agent -> agent.info().startInstant())
                .map(began -> began.plusSeconds(2));
    }

    static boolean isTemporaryName(byte[] name) {
        return name.length > NAME_PREFIX.length()
                && name[0] == '.'
                && NAME_PATTERN
                        .matcher(new String(name, StandardCharsets.ISO_8859_1))
                        .matches();
    }

    static byte[] temporaryName(UUID job, long number) {
        return RestoreFolderManager.utf8(NAME_PREFIX + job + "-" + number);
    }

    /** Whether something with a temporary name is a killed restore's. */
    static boolean isStale(FileScanner.Stat found) {
        return found.uid() == Posix.effectiveUid()
                && agentStart()
                        .filter(start -> found.changed().seconds() < start.getEpochSecond())
                        .isPresent();
    }

    /** Removes stale partial files from a folder, on a best-effort basis. */
    static void removeStale(int folderFd, byte[] path) throws Posix.Failure {
        removeStale(folderFd, path, true);
    }

    /** @param recursive whether to empty temporary folders first; they nest at most one level */
    private static void removeStale(int folderFd, byte[] path, boolean recursive) throws Posix.Failure {
        for (byte[] name :
                Posix.listMatching(folderFd, path, MAX_FILES_PER_FOLDER, PartialFileCleanup::isTemporaryName)) {
            try {
                FileScanner.Stat found = Posix.stat(folderFd, name);
                if (!isStale(found)) {
                    continue;
                }
                boolean isFolder = (found.mode() & Posix.S_IFMT) == Posix.S_IFDIR;
                if (isFolder && recursive) {
                    int inner = Posix.openat(folderFd, name, Posix.O_DIRECTORY | Posix.O_NOFOLLOW, 0);
                    try {
                        removeStale(inner, name, false);
                    } finally {
                        Posix.close(inner);
                    }
                }
                Posix.unlinkat(folderFd, name, isFolder);
            } catch (Posix.Failure e) {
                // Best effort; the name identifies the leftover as Holdfast's.
            }
        }
    }
}
