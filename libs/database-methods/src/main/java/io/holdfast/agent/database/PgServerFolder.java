package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.EndReason;
import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** The data folder of a named server of this machine: where it is, who uses it, and how another folder takes its place. */
record PgServerFolder(PgDataFolder data) {
    /** The key in the server's settings, and the note of a base backup. */
    static final String KEY = "data-directory";

    /** A note is a file name. */
    private static final int MAX_NOTE_CHARS = 230;

    /** What a start changes before {@link PgStartGuard} ends it. */
    private static final List<String> START_TRACES =
            List.of("postmaster.*", "current_logfiles", "*log", "pg_dynshmem", "pg_notify", "pg_stat_tmp");

    /** Notes the server's name and folder, if the account may read that. */
    static void note(String name, PgClientRunner postgres, DumpWriter dump) throws IOException {
        String path = postgres.sql(dump.monitor(), "SELECT setting FROM pg_settings WHERE name = 'data_directory'");
        String note = URLEncoder.encode(name + path, StandardCharsets.UTF_8);
        if (!path.isEmpty() && note.length() <= MAX_NOTE_CHARS) {
            dump.addNote(KEY, note);
        }
    }

    /** Returns the folder that the server's settings name, or else the one that it had when the base backup was made. */
    static PgServerFolder locate(String name, DatabaseConnectionConfig server, StoredDump base) throws IOException {
        Optional<String> noted = base.note(KEY)
                .filter(note -> note.matches("([^%]|%[0-9A-F]{2})+"))
                .map(note -> URLDecoder.decode(note, StandardCharsets.UTF_8))
                .filter(note -> note.startsWith(name + "/"))
                .map(note -> note.substring(name.length()));
        boolean isLocal = server.get("host").orElse("localhost").matches("localhost|127\\.[\\d.]+|::1|/.*");
        String text = server.get(KEY)
                .or(() -> noted.filter(_ -> isLocal))
                .orElseThrow(() -> JobFailed.refusal(
                        "The data folder of server %s is not known, because %s; nothing was restored. Name it as '%s' in %s"
                                .formatted(
                                        name,
                                        isLocal ? "this backup does not note it" : "its host is another machine",
                                        KEY,
                                        server.file())));
        if (!text.matches("/\\P{Cntrl}+") || Path.of(text).normalize().getNameCount() == 0) {
            throw JobFailed.refusal(
                    "'%s' is not the absolute path of a data folder; nothing was restored. Name one as '%s' in %s"
                            .formatted(text, KEY, server.file()));
        }
        Path path = Path.of(text).normalize();
        return new PgServerFolder(
                new PgDataFolder(server, Files.exists(path) ? path.toRealPath() : path, base.monitor()));
    }

    Path path() {
        return data.path();
    }

    PgServerFolder sibling(String suffix) {
        return new PgServerFolder(new PgDataFolder(data.server(), Path.of(path() + suffix), data.monitor()));
    }

    /** The server's user can neither read nor remove {@code lost+found}, so the next base backup would fail. */
    static void refuseNewFileSystem(Path folder) throws IOException {
        Path found = folder.resolve("lost+found");
        if (!Files.isDirectory(found)) {
            return;
        }
        try (Stream<Path> entries = Files.list(folder)) {
            if (entries.allMatch(found::equals)) {
                throw JobFailed.refusal(
                        "%s is a new file system, whose lost+found must not be in a data folder; nothing was restored. Use a folder below it, or run: rmdir %s"
                                .formatted(folder, found));
            }
        }
    }

    boolean hasData() throws IOException {
        if (!Files.isDirectory(path())) {
            return false;
        }
        try (Stream<Path> entries = Files.list(path())) {
            return entries.findAny().isPresent();
        }
    }

    long bytes() throws IOException {
        return Long.parseLong(
                data.run("du", "--summarize", "--block-size=1", path()).split("\t", 2)[0]);
    }

    /** The process ids of the server that runs here. The lock file does not tell: it outlasts a crash, and a container has its own ids. */
    private List<Long> serverProcesses() throws IOException {
        List<Long> found = new ArrayList<>();
        Path lock = path().resolve("postmaster.pid");
        if (!Files.exists(lock)) {
            return found;
        }
        for (ProcessHandle process : ProcessHandle.allProcesses().toList()) {
            try {
                if (readProc(process.pid(), "comm").matches("(postgres|postmaster)\n")
                        && Files.isSameFile(Path.of("/proc/" + process.pid() + "/cwd"), path())) {
                    found.add(process.pid());
                }
            } catch (NoSuchFileException ended) {
                // It has ended meanwhile.
            } catch (IOException hidden) {
                if (process.isAlive() && data.run("head", "--lines=1", lock).equals("" + process.pid())) {
                    found.add(process.pid());
                }
            }
        }
        return found;
    }

    private static String readProc(long pid, String file) {
        try {
            return Files.readString(Path.of("/proc/" + pid, file), StandardCharsets.ISO_8859_1);
        } catch (IOException ended) {
            return "";
        }
    }

    /** Whether a server runs here that is not a restore's private one. */
    boolean isInService() throws IOException {
        List<Long> processes = serverProcesses();
        return !processes.isEmpty()
                && processes.stream().noneMatch(pid -> readProc(pid, "cmdline").contains(PgRecovery.MARK));
    }

    JobFailed serverRuns() {
        return new JobFailed(
                EndReason.TARGET_RUNS, "A server runs in " + path() + "; nothing was restored. Stop it first");
    }

    /** Stops the private server that a killed agent has left. */
    void stopPrivateServer() throws IOException {
        if (serverProcesses().isEmpty() || isInService()) {
            return;
        }
        try {
            PgProgramLocator.best(data.server(), "pg_ctl", data.version())
                    .and("stop", "--mode=fast", "-w", "--timeout=3600", "-D", path().toString())
                    .runForText(data.monitor(), "");
        } catch (JobFailed e) {
            if (!serverProcesses().isEmpty()) {
                throw e;
            }
        }
    }

    /**
     * Returns a file that was changed after a time, if any.
     *
     * @param deep false to look at two levels only, whose size does not grow with the tables
     */
    Optional<String> changedSince(Instant time, boolean deep) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("-L", ".", "-mindepth", "1"));
        arguments.addAll(deep ? List.of() : List.of("-maxdepth", "2"));
        START_TRACES.forEach(name -> arguments.addAll(List.of("-path", "./" + name, "-prune", "-o")));
        arguments.addAll(List.of("-newerct", time.toString(), "-printf", "%P", "-quit"));
        return Optional.of(data.tool("find").inFolder(path()).and(arguments).runForText(data.monitor(), ""))
                .filter(name -> !name.isEmpty());
    }

    /** Whether the server's user can rename the folder. A mount point cannot be. */
    boolean isMovable() throws IOException {
        Path parent = Objects.requireNonNull(path().getParent());
        return Files.getAttribute(path(), "unix:dev").equals(Files.getAttribute(parent, "unix:dev"))
                && data.run("sh", "-c", "test -O \"$1\" -a -w \"$2\" || echo no", "sh", path(), parent)
                        .isEmpty();
    }

    /** Renames the folder durably, and corrects its links to the tablespaces within it. */
    void moveTo(PgServerFolder other) throws IOException {
        data.run("mv", "--no-target-directory", path(), other.path());
        for (Path link : other.data.tablespaceLinks()) {
            Path location = Files.readSymbolicLink(link);
            if (location.startsWith(path())) {
                data.run("ln", "-sfT", other.path().resolve(path().relativize(location)), link);
                data.run("sync", Objects.requireNonNull(link.getParent()));
            }
        }
        data.run("sync", Objects.requireNonNull(other.path().getParent()));
    }

    /** Deletes a copy's content. The guard goes last, so that what an interruption leaves is still known as a copy. */
    void clear() throws IOException {
        data.tool("sh")
                .inFolder(path())
                .and("-ec", "find . -mindepth 1 ! -path \"./$1\" -delete; rm -f \"$1\"")
                .and("sh", PgStartGuard.FILE)
                .runForText(data.monitor(), "");
    }

    /** For a folder that a restore has made for its own work. */
    void requireNoServer() throws IOException {
        if (isInService()) {
            throw JobFailed.refusal("A server runs in " + path() + ", where a restore does its own work. Stop it");
        }
    }

    /** Deletes such a folder, if it exists. */
    void discard() throws IOException {
        requireNoServer();
        if (Files.exists(path())) {
            stopPrivateServer();
            data.run("rm", "--recursive", "--one-file-system", path());
        }
    }
}
