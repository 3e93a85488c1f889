package io.holdfast.agent.stream;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobThreadJoiner;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A started {@link ExternalProgram}. It is killed with its descendants on close, or when the job is cancelled. Its stderr goes
 * to the job's log, and into the error message if it fails.
 */
public final class RunningProgram implements AutoCloseable {
    private static final int BLOCK_BYTES = 1 << 16;

    /** Adds 4 MiB to the pipe's 64 KiB, so that the program does not block while a chunk is sealed. */
    private static final int MAX_QUEUED_BLOCKS = 64;

    private static final long POLL_MILLIS = 100;
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(2);
    private static final int SIGSTOP = 19;
    private static final MethodHandle KILL_FUNCTION = linkKillFunction();

    private final String name;
    private final Process process;
    private final JobMonitor monitor;
    private final Duration outputTimeout;
    private final ProgramOutput stderr;
    private final Thread stderrReader;
    private final BlockingQueue<byte[]> stdoutBlocks = new ArrayBlockingQueue<>(MAX_QUEUED_BLOCKS);
    private final InputStream stdout = new Output();
    private volatile @Nullable Thread stdinWriter;
    private volatile @Nullable Throwable failure;
    private volatile boolean inputLeftUnread;
    private volatile boolean closed;

    RunningProgram(
            String name,
            Process process,
            JobMonitor monitor,
            Duration outputTimeout,
            UnaryOperator<String> errorFilter) {
        this.name = name;
        this.process = process;
        this.monitor = monitor;
        this.outputTimeout = outputTimeout;
        this.stderr = new ProgramOutput(line -> monitor.say(name, line), errorFilter);
        this.stderrReader = startThread("stderr", this::readErrors);
        var _ = startThread("stdout", this::readOutput);
        var _ = startThread("watch", this::killOnCancel);
    }

    /** Starts a platform thread, since reading a pipe would pin a virtual thread. */
    private Thread startThread(String role, Runnable work) {
        return Thread.ofPlatform().daemon().name(name + "-" + role).start(work);
    }

    /** Returns the program's standard input. The caller must flush and close it. */
    public OutputStream stdin() {
        return process.getOutputStream();
    }

    /** Returns the program's standard output, which reaches EOF only after a successful exit. Closing it calls {@link #close}. */
    public InputStream stdout() {
        return stdout;
    }

    /** Writes text to standard input and flushes it. Use {@link #readLine} for the response. */
    public void send(String text) throws IOException {
        try {
            stdin().write(text.getBytes(StandardCharsets.UTF_8));
            stdin().flush();
        } catch (IOException e) {
            finish(); // the exit status is more informative than a broken pipe
            throw new JobFailed(name + " has ended too early");
        }
    }

    /** Waits for the next output line, of at most 64 KiB, and returns it without the line break. */
    public String readLine() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int b = stdout.read(); b != '\n'; b = stdout.read()) {
            if (b < 0 || line.size() == BLOCK_BYTES) {
                throw new JobFailed(name + " has not answered with a line");
            }
            line.write(b);
        }
        return line.toString(StandardCharsets.UTF_8);
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /**
     * Closes the program's input, discards its remaining output, and waits for it.
     *
     * @throws IOException unless it exits with code 0
     */
    public void finish() throws IOException {
        try {
            stdin().close();
        } catch (IOException e) {
            // The program has already exited; its exit code is checked below.
        }
        stdout.transferTo(OutputStream.nullOutputStream());
    }

    void feed(InputStream input, boolean mustReadAll) {
        stdinWriter = startThread("stdin", () -> copyToStdin(input, mustReadAll));
    }

    private void copyToStdin(InputStream input, boolean mustReadAll) {
        byte[] block = new byte[BLOCK_BYTES];
        try {
            int count;
            do {
                count = closed ? -1 : input.read(block);
            } while (!closed && writeToStdin(block, count, mustReadAll) && count >= 0);
        } catch (Throwable e) {
            failure = e;
            close();
        }
    }

    /** Writes a block to stdin, or closes stdin if {@code count} is negative. Returns false if the program has stopped reading. */
    private boolean writeToStdin(byte[] block, int count, boolean mustReadAll) {
        try {
            if (count < 0) {
                stdin().close();
            } else {
                stdin().write(block, 0, count);
                stdin().flush();
            }
            return true;
        } catch (IOException e) {
            inputLeftUnread = mustReadAll && count >= 0;
            return false;
        }
    }

    private void readErrors() {
        try {
            stderr.read(process.getErrorStream());
        } catch (IOException e) {
            // The program was killed, so there is no more output.
        }
    }

    private void readOutput() {
        byte[] block = new byte[BLOCK_BYTES];
        try (InputStream in = process.getInputStream()) {
            int count;
            do {
                count = in.read(block);
                byte[] next = Arrays.copyOf(block, Math.max(0, count));
                boolean taken = false;
                while (!taken && !closed) {
                    taken = stdoutBlocks.offer(next, POLL_MILLIS, TimeUnit.MILLISECONDS);
                }
            } while (count > 0 && !closed);
        } catch (IOException | InterruptedException e) {
            if (!closed) {
                failure = new IOException("What " + name + " writes cannot be read", e);
                close();
            }
        }
    }

    private void killOnCancel() {
        try {
            while (!process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                if (monitor.isCancelled()) {
                    close();
                }
            }
        } catch (InterruptedException e) {
            close();
        }
    }

    private final class Output extends BlockInputStream {
        @Override
        protected byte[] nextBlock() throws IOException {
            long waitStartNanos = System.nanoTime();
            try {
                byte[] block;
                while ((block = stdoutBlocks.poll(POLL_MILLIS, TimeUnit.MILLISECONDS)) == null) {
                    checkHealthy(waitStartNanos);
                }
                if (block.length == 0) {
                    awaitExit(waitStartNanos);
                }
                return block;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                close();
                throw new InterruptedIOException(name + " was killed: the agent is stopping");
            }
        }

        @Override
        public void close() {
            RunningProgram.this.close();
        }
    }

    private void checkHealthy(long waitStartNanos) throws IOException {
        monitor.checkCancelled();
        JobThreadJoiner.rethrow(failure);
        if (closed) {
            throw new JobFailed(name + " was killed");
        }
        if (Duration.ofNanos(System.nanoTime() - waitStartNanos).compareTo(outputTimeout) > 0) {
            close();
            throw new JobFailed(
                    "%s was killed: it wrote nothing for %d s. If it needs longer: holdfast client set NAME --run-limit 6h"
                            .formatted(name, outputTimeout.toSeconds()));
        }
    }

    private void awaitExit(long waitStartNanos) throws IOException, InterruptedException {
        while (!process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
            checkHealthy(waitStartNanos);
        }
        var _ = stderrReader.join(EXIT_TIMEOUT);
        Thread feeding = stdinWriter;
        while (process.exitValue() == 0 && feeding != null && !feeding.join(Duration.ofMillis(POLL_MILLIS))) {
            checkHealthy(waitStartNanos);
        }
        checkHealthy(System.nanoTime());
        if (process.exitValue() != 0) {
            String words = stderr.lastLines();
            throw new JobFailed(
                    name + " failed with exit code " + process.exitValue() + (words.isEmpty() ? "" : ": " + words));
        }
        if (inputLeftUnread) {
            throw new JobFailed(name + " exited before reading all its input");
        }
    }

    /**
     * Kills the program and its descendants. All are suspended first, so that none mistakes another's death for the end of its
     * input.
     */
    @Override
    public synchronized void close() {
        closed = true;
        if (!process.isAlive()) {
            return;
        }
        suspend(process.toHandle());
        process.descendants().forEach(RunningProgram::suspend);
        List<ProcessHandle> all = process.descendants().toList();
        all.forEach(RunningProgram::suspend);
        all.forEach(ProcessHandle::destroyForcibly);
        var _ = process.toHandle().destroyForcibly();
        try {
            var _ = process.waitFor(EXIT_TIMEOUT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void suspend(ProcessHandle process) {
        try {
            var _ = (int) KILL_FUNCTION.invokeExact((int) process.pid(), SIGSTOP);
        } catch (Throwable e) {
            throw new IllegalStateException("kill(2) cannot be called", e);
        }
    }

    @SuppressWarnings("restricted") // the JDK sends no signal but TERM and KILL
    private static MethodHandle linkKillFunction() {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(
                linker.defaultLookup().findOrThrow("kill"),
                FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));
    }
}
