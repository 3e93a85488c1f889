package io.holdfast.chaos.cluster;

import io.holdfast.chaos.fault.FaultUnavailable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * The machines of a test cluster, with fault injection. Faults come from outside the programs; each ends with its counterpart
 * ({@link #resume}, {@link #heal}, {@link #freeDisk}) or with {@link #close}, which leaves nothing behind. Thread-safe.
 *
 * <p>Every machine has a supervisor, as systemd would be with {@code Restart=always}: a program that
 * ends by itself is started again after a second, and {@link #exits} says so. One that was {@link
 * #kill}ed stays down until it is started.
 */
public interface ClusterBackend extends AutoCloseable {
    /**
     * A machine: it runs one program.
     *
     * @param name of the machine and of the program's log
     * @param addresses IPv4 addresses, all in 10.0.0.0/8
     * @param disk folder that holds whatever the program writes
     * @param program command line
     */
    record Machine(String name, List<String> addresses, Path disk, List<String> program) {
        public Machine {
            addresses = List.copyOf(addresses);
            program = List.copyOf(program);
        }
    }

    /** An unrequested exit of a program. */
    record ProgramExit(int exitCode, Path log) {}

    /** Adds a machine to the network, without starting its program. */
    void add(Machine machine) throws IOException;

    /** Moves a machine's disk, with its content, to a file system of this size. Call before the machine starts. */
    void limitDisk(String machine, long bytes) throws IOException, FaultUnavailable;

    /** Enables {@link #shiftClock} for a machine. Call before the machine starts. */
    void enableClockShift(String machine) throws IOException, FaultUnavailable;

    /** Starts programs. From now on they are supervised. */
    void start(Collection<String> machines) throws IOException;

    /** Starts and supervises a different program on a machine. The next {@link #start} runs the machine's own again. */
    void startInstead(String machine, List<String> program) throws IOException;

    /** SIGKILL to all of these at once; they are down when this returns, and stay down. */
    void kill(Collection<String> machines) throws IOException, InterruptedException;

    /** Sends SIGSTOP to the programs. Their connections stay open. */
    void pause(Collection<String> machines) throws IOException;

    /** Sends SIGCONT to the programs. */
    void resume(Collection<String> machines) throws IOException;

    /** Drops the packets from {@code from} to {@code to}, in that direction only. */
    void cut(String from, String to) throws IOException;

    /** Drops all packets between the two groups. Traffic within each group is unaffected. */
    default void partition(Collection<String> some, Collection<String> others) throws IOException {
        for (String one : some) {
            for (String other : others) {
                cut(one, other);
                cut(other, one);
            }
        }
    }

    /** Delays every packet between the two groups, in both directions. Bandwidth and all other traffic are unaffected. */
    void delay(Collection<String> left, Collection<String> right, Duration oneWay) throws IOException, FaultUnavailable;

    /**
     * Removes all cuts and delays.
     *
     * @return how many packets were dropped since the previous call
     */
    long heal() throws IOException;

    /** Fills a size-limited disk until only {@code freeBytes} remain. */
    void fillDisk(String machine, long freeBytes) throws IOException;

    /** Frees the space that {@link #fillDisk} has taken. */
    void freeDisk(String machine) throws IOException;

    /** Deletes everything on a machine's disk, as if it were a new one. */
    void wipeDisk(String machine) throws IOException;

    /** Shifts a machine's wall clock by this offset. Monotonic time is unaffected. */
    void shiftClock(String machine, Duration offset) throws IOException;

    /** Whether the program's process is running; it may not be ready yet. */
    boolean isAlive(String machine);

    /** Returns the program's unrequested exits, oldest first. */
    List<ProgramExit> exits(String machine);

    /** Starts a command on the operator's host, which reaches every machine despite any cut. */
    Process startOnOperatorHost(List<String> command) throws IOException;

    /** Starts an unsupervised command in a machine's network. */
    Process startOnMachine(String machine, List<String> command) throws IOException;

    /** The last lines of a program's newest log. */
    List<String> logTail(String machine, int lines);

    /** The newest log of a program; empty before its first start. */
    Optional<Path> logFile(String machine);

    /** Stops all programs and removes the machines. */
    @Override
    void close() throws IOException;
}
