package io.holdfast.agent;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.standard.BackupRules;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Programs of a client's administrator that run before and after a backup, as to freeze a database. An order gives
 * a name alone, and no command: the program lies in a folder of the agent, where nobody but the agent's user and root may
 * write. Thread-safe.
 */
final class Hooks {
    /** Lines of a program's output that the job's log takes. */
    private static final int MOST_LINES = 100;

    private static final int MOST_CHARS = 500;
    private static final long POLL_MILLIS = 100;
    private static final Set<PosixFilePermission> BY_OTHERS =
            Set.of(PosixFilePermission.GROUP_WRITE, PosixFilePermission.OTHERS_WRITE);

    private final Path folder;

    /** @param folder where the programs are; it need not exist */
    Hooks(Path folder) {
        this.folder = folder;
    }

    /**
     * Runs a program, and waits until it has ended.
     *
     * @param tells what the program gets to know, as environment variables
     * @param stops whether it is ended when the job is cancelled
     * @throws io.holdfast.standard.FormatException when the name leads elsewhere
     * @throws IOException when it is not there, may not run, fails, or takes too long: then it has been ended, with all
     *     that it had started
     */
    void run(
            String name,
            Duration limit,
            Map<String, String> tells,
            JobMonitor monitor,
            boolean stops)
            throws IOException {
        BackupRules.requireProgram(name);
        Path program = folder.resolve(name);
        requireOwn(program, name);
        ProcessBuilder builder =
                new ProcessBuilder(program.toString())
                        .directory(folder.toFile())
                        .redirectErrorStream(true);
        builder.environment().putAll(tells);
        Process process = builder.start();
        process.getOutputStream().close();
        AtomicReference<String> last = new AtomicReference<>("");
        Thread reader = Thread.ofVirtual().start(() -> read(process, name, monitor, last));
        long end = System.nanoTime() + limit.toNanos();
        try {
            while (!process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                if (stops) {
                    monitor.checkCancelled();
                }
                if (System.nanoTime() - end > 0) {
                    throw new IOException(
                            "Program "
                                    + name
                                    + " was ended: it took more than "
                                    + limit.toSeconds()
                                    + " s");
                }
            }
            reader.join(1_000);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("Program " + name + " was ended: the agent stops", e);
        } finally {
            if (process.isAlive()) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
            }
        }
        if (process.exitValue() != 0) {
            throw new IOException(
                    "Program "
                            + name
                            + " failed with exit code "
                            + process.exitValue()
                            + (last.get().isEmpty() ? "" : ": " + last.get()));
        }
    }

    private static void read(
            Process process, String name, JobMonitor monitor, AtomicReference<String> last) {
        int lines = 0;
        try (BufferedReader output =
                new BufferedReader(
                        new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
            StringBuilder line = new StringBuilder();
            int c;
            do {
                c = output.read();
                if (c >= 0 && c != '\n') {
                    if (line.length() < MOST_CHARS) {
                        line.append((char) c);
                    }
                } else if (!line.isEmpty()) {
                    last.set(line.toString());
                    line.setLength(0);
                    if (lines++ < MOST_LINES) {
                        monitor.say(name, last.get());
                    }
                }
            } while (c >= 0);
        } catch (IOException e) {
            // It was ended, and what it had to say with it.
        }
    }

    private void requireOwn(Path program, String name) throws IOException {
        if (!Files.isRegularFile(program) || !Files.isExecutable(program)) {
            throw new IOException(
                    "There is no program "
                            + name
                            + " in "
                            + folder
                            + " that this agent may run. Put it there, or correct the client");
        }
        for (Path path : new Path[] {folder, program.toRealPath()}) {
            PosixFileAttributes file = Files.readAttributes(path, PosixFileAttributes.class);
            String owner = file.owner().getName();
            if (!Collections.disjoint(file.permissions(), BY_OTHERS)
                    || !owner.equals("root") && !owner.equals(System.getProperty("user.name"))) {
                throw new IOException(
                        "Others than root and the agent's own user may change "
                                + path
                                + ", so it was not run. Correct its owner, and: chmod go-w "
                                + path);
            }
        }
    }
}
