package io.holdfast.agent.stream;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.standard.BackupRules;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Runs an administrator's programs before and after a backup, for example to freeze a database. An order carries only a name, never
 * a command; the program must be in an agent folder that only the agent's user and root can write. Nodes run alert programs the
 * same way. Thread-safe.
 */
public final class HookRunner {
    private static final long POLL_MILLIS = 100;

    /**
     * Passes a program's output on, and discards it once the agent is gone. A service that the program starts inherits its
     * stdout, and would die of SIGPIPE without a reader. The relay ends with the last writer.
     */
    private static final List<String> RELAY_COMMAND = List.of("/bin/sh", "-c", "cat 2>/dev/null; exec cat >/dev/null");

    private final Path folder;

    private final String processKind;
    private final String resourceKind;

    /** @param folder holds the agent's hooks; need not exist */
    public HookRunner(Path folder) {
        this(folder, "agent", "client");
    }

    /**
     * @param folder holds the hooks; need not exist
     * @param processKind the process that runs them, for error messages, such as {@code node}
     * @param resourceKind the resource that names them, for error messages, such as {@code alert}
     */
    public HookRunner(Path folder, String processKind, String resourceKind) {
        this.folder = folder;
        this.processKind = processKind;
        this.resourceKind = resourceKind;
    }

    /** Polled while a hook runs; an exception kills the hook. */
    private interface Watch {
        void check() throws IOException;
    }

    /**
     * Runs a hook and waits for it to exit.
     *
     * @param cancellable whether cancelling the job kills the hook
     * @throws io.holdfast.standard.FormatException if the name is not a plain file name
     * @throws IOException if the hook is missing, not allowed, fails or times out; a timeout kills it and its descendants
     */
    public void run(
            String name, Duration timeout, Map<String, String> environment, JobMonitor monitor, boolean cancellable)
            throws IOException {
        run(
                name,
                timeout,
                environment,
                new byte[0],
                line -> monitor.say(name, line),
                cancellable ? monitor::checkCancelled : () -> {});
    }

    /**
     * Runs a hook with the given standard input, and waits for it to exit.
     *
     * @throws IOException if the hook is not allowed, times out or fails; a failure quotes its last output line
     */
    public void run(String name, Duration timeout, Map<String, String> environment, byte[] input) throws IOException {
        run(name, timeout, environment, input, _ -> {}, () -> {});
    }

    private void run(
            String name,
            Duration timeout,
            Map<String, String> environment,
            byte[] input,
            Consumer<String> lineSink,
            Watch watch)
            throws IOException {
        requireAllowed(name);
        Path program = folder.resolve(name);
        ProcessBuilder builder = new ProcessBuilder(program.toString())
                .directory(folder.toFile())
                .redirectErrorStream(true);
        builder.environment().putAll(environment);
        requireUnixLineEnds(program);
        List<Process> pipeline = ProcessBuilder.startPipeline(List.of(builder, new ProcessBuilder(RELAY_COMMAND)));
        Process process = pipeline.getFirst();
        Thread.ofVirtual().start(() -> writeInput(process, input));
        AtomicBoolean over = new AtomicBoolean();
        ProgramOutput hookOutput = new ProgramOutput(line -> {
            if (!over.get()) {
                lineSink.accept(line);
            }
        });
        // Not virtual: reading a pipe would hold a carrier thread for as long as a service lives.
        Thread reader = Thread.ofPlatform()
                .name("hook-" + name)
                .daemon()
                .start(() -> readOutput(pipeline.getLast(), hookOutput));
        long end = System.nanoTime() + timeout.toNanos();
        try {
            while (!process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                watch.check();
                if (System.nanoTime() - end > 0) {
                    throw new IOException(
                            "Program %s was killed: it took more than %s s".formatted(name, timeout.toSeconds()));
                }
            }
            reader.join(1_000);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("Program " + name + " was killed: the " + processKind + " is stopping", e);
        } finally {
            over.set(true);
            if (process.isAlive()) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
            }
        }
        if (process.exitValue() != 0) {
            String reason = hookOutput.lastLine().isEmpty() ? "" : ": " + hookOutput.lastLine();
            throw new IOException("Program %s failed with exit code %s%s".formatted(name, process.exitValue(), reason));
        }
    }

    private static void requireUnixLineEnds(Path program) throws IOException {
        if (!Files.isReadable(program)) {
            return;
        }
        try (InputStream in = Files.newInputStream(program)) {
            if (new String(in.readNBytes(256), StandardCharsets.ISO_8859_1).matches("(?s)#![^\n]*\r.*")) {
                throw new IOException(
                        "Program %s has Windows line ends (CRLF), so its #! line names no interpreter. Save it with LF line ends"
                                .formatted(program));
            }
        }
    }

    private static void writeInput(Process process, byte[] input) {
        try (OutputStream in = process.getOutputStream()) {
            in.write(input);
        } catch (IOException e) {
            // The hook need not read its input; only the exit code matters.
        }
    }

    private static void readOutput(Process process, ProgramOutput hookOutput) {
        try (InputStream output = process.getInputStream()) {
            hookOutput.read(output);
        } catch (IOException e) {
            // The hook was killed, so there is no more output.
        }
    }

    /** @throws IOException if the hook is missing, not executable, or writable by other users */
    public void requireAllowed(String name) throws IOException {
        BackupRules.requireProgram(name);
        Path program = folder.resolve(name);
        if (!Files.isRegularFile(program)) {
            throw new IOException("There is no program %s in %s that this %s may run. Put it there, or correct the %s"
                    .formatted(name, folder, processKind, resourceKind));
        }
        AgentAllowListFiles.requireExecutable(program);
        for (Path path : new Path[] {folder, program.toRealPath()}) {
            if (!AgentAllowListFiles.isWriteProtected(path)) {
                throw new IOException(
                        "Users other than root and the %s's own user may change %s, so it was not run. Correct its owner, and: chmod go-w %s"
                                .formatted(processKind, path, path));
            }
        }
    }
}
