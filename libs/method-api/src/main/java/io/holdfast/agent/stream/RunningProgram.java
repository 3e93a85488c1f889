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
import org.jspecify.annotations.Nullable;

/**
 * A started {@link ExternalProgram}. It is killed with its descendants on close, or when the job is cancelled. Its stderr goes
 * to the job's log, and into the error message if it fails.
 */
public final class RunningProgram implements AutoCloseable {
    private static final int BLOCK_BYTES = 1 << 16;

    /** Adds 4 MiB to the pipe's 64 KiB, so that the program does not block while a chunk is sealed. */
    private static final int BLOCKS = 64;

    private static final long POLL_MILLIS = 100;
    private static final Duration LAST_WORDS = Duration.ofSeconds(2);
    private static final int SIGSTOP = 19;
    private static final MethodHandle KILL = kill();

    private final String name;
    private final Process process;
    private final JobMonitor monitor;
    private final Duration silence;
    private final ProgramOutput output;
    private final Thread errors;
    private final BlockingQueue<byte[]> written = new ArrayBlockingQueue<>(BLOCKS);
    private final InputStream stdout = new Output();
    private volatile @Nullable Thread feeder;
    private volatile @Nullable Throwable broken;
    private volatile boolean unread;
    private volatile boolean closed;

    RunningProgram(String name, Process process, JobMonitor monitor, Duration silence) {
        this.name = name;
        this.process = process;
        this.monitor = monitor;
        this.silence = silence;
        this.output = new ProgramOutput(line -> monitor.say(name, line));
        this.errors = thread("stderr", this::readErrors);
        var _ = thread("stdout", this::readOutput);
        var _ = thread("watch", this::watch);
    }

    /** Starts a platform thread, since reading a pipe would pin a virtual thread. */
    private Thread thread(String role, Runnable work) {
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
    public void tell(String text) throws IOException {
        try {
            stdin().write(text.getBytes(StandardCharsets.UTF_8));
            stdin().flush();
        } catch (IOException e) {
            finish(); // the exit status is more informative than a broken pipe
            throw new JobFailed(name + " has ended too early");
        }
    }

    /** Waits for the next output line, of at most 64 KiB, and returns it without the line break. */
    public String line() throws IOException {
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

    void feed(InputStream input, boolean readsAll) {
        feeder = thread("stdin", () -> copy(input, readsAll));
    }

    private void copy(InputStream input, boolean readsAll) {
        byte[] block = new byte[BLOCK_BYTES];
        try {
            int count;
            do {
                count = closed ? -1 : input.read(block);
            } while (!closed && offer(block, count, readsAll) && count >= 0);
        } catch (Throwable e) {
            broken = e;
            close();
        }
    }

    /** Writes a block to stdin, or closes stdin if {@code count} is negative. Returns false if the program has stopped reading. */
    private boolean offer(byte[] block, int count, boolean readsAll) {
        try {
            if (count < 0) {
                stdin().close();
            } else {
                stdin().write(block, 0, count);
                stdin().flush();
            }
            return true;
        } catch (IOException e) {
            unread = readsAll && count >= 0;
            return false;
        }
    }

    private void readErrors() {
        try {
            output.read(process.getErrorStream());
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
                    taken = written.offer(next, POLL_MILLIS, TimeUnit.MILLISECONDS);
                }
            } while (count > 0 && !closed);
        } catch (IOException | InterruptedException e) {
            if (!closed) {
                broken = new IOException("What " + name + " writes cannot be read", e);
                close();
            }
        }
    }

    private void watch() {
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
        protected byte[] next() throws IOException {
            long since = System.nanoTime();
            try {
                byte[] block;
                while ((block = written.poll(POLL_MILLIS, TimeUnit.MILLISECONDS)) == null) {
                    check(since);
                }
                if (block.length == 0) {
                    awaitEnd(since);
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

    private void check(long since) throws IOException {
        monitor.checkCancelled();
        JobThreadJoiner.rethrow(broken);
        if (closed) {
            throw new JobFailed(name + " was killed");
        }
        if (Duration.ofNanos(System.nanoTime() - since).compareTo(silence) > 0) {
            close();
            throw new JobFailed(
                    "%s was killed: it wrote nothing for %d s. If it needs longer: holdfast client set NAME --run-limit 6h"
                            .formatted(name, silence.toSeconds()));
        }
    }

    private void awaitEnd(long since) throws IOException, InterruptedException {
        while (!process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
            check(since);
        }
        var _ = errors.join(LAST_WORDS);
        Thread feeding = feeder;
        while (process.exitValue() == 0
                && feeding != null
                && !feeding.join(Duration.ofMillis(POLL_MILLIS))) {
            check(since);
        }
        check(System.nanoTime());
        if (process.exitValue() != 0) {
            String words = output.lastLines();
            throw new JobFailed(
                    name
                            + " failed with exit code "
                            + process.exitValue()
                            + (words.isEmpty() ? "" : ": " + words));
        }
        if (unread) {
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
        stop(process.toHandle());
        process.descendants().forEach(RunningProgram::stop);
        List<ProcessHandle> all = process.descendants().toList();
        all.forEach(RunningProgram::stop);
        all.forEach(ProcessHandle::destroyForcibly);
        var _ = process.toHandle().destroyForcibly();
        try {
            var _ = process.waitFor(LAST_WORDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void stop(ProcessHandle process) {
        try {
            var _ = (int) KILL.invokeExact((int) process.pid(), SIGSTOP);
        } catch (Throwable e) {
            throw new IllegalStateException("kill(2) cannot be called", e);
        }
    }

    @SuppressWarnings("restricted") // the JDK sends no signal but TERM and KILL
    private static MethodHandle kill() {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(
                linker.defaultLookup().findOrThrow("kill"),
                FunctionDescriptor.of(
                        ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));
    }
}
