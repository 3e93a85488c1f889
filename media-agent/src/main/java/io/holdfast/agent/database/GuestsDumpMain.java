package io.holdfast.agent.database;

import io.holdfast.agent.OwnJvm;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.Program;
import io.holdfast.standard.Identifier;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * The dump program for a stranger's database in MariaDB: {@link MariaDbRows} in a process of its own. A dump of some kilobytes can
 * make tables whose description fills any heap. This writes nothing until it has read all definitions, so the limit of its
 * silence counts for all of his views together.
 */
public final class GuestsDumpMain {
    private static final String OF_TABLES = "HOLDFAST_READER_PASSWORD";
    private static final String OF_ROUTINES = "HOLDFAST_ROUTINES_PASSWORD";

    private GuestsDumpMain() {}

    /**
     * The program that writes a source's dump. Its heap is as large as the agent's.
     *
     * @param locks as in {@link MariaDbRows#open}
     */
    static Program of(
            MariaDbMethod method, Identifier input, MariaDbReaders readers, boolean locks) {
        return Program.of(
                        "guest-dump",
                        OwnJvm.command(GuestsDumpMain.class, Runtime.getRuntime().maxMemory()))
                .and(method.name(), method.version(), method.home().toString(), input.toString())
                .and(
                        readers.ofTables().guest(),
                        readers.ofRoutines().guest(),
                        Boolean.toString(locks))
                .and(readers.monitor().silence().toString())
                .with(OF_TABLES, readers.ofTables().password())
                .with(OF_ROUTINES, readers.ofRoutines().password())
                .in(Path.of("").toAbsolutePath());
    }

    /** Takes the arguments of {@link #of}. Exit code 1, and why on standard error, unless the dump is whole. */
    public static void main(String[] args) {
        System.setOut(System.err); // what a library prints is no statement
        Queue<String> said = new ConcurrentLinkedQueue<>();
        JobMonitor monitor = new JobMonitor((_, who, what) -> said.add(who + ": " + what));
        var _ =
                ProcessHandle.current()
                        .parent()
                        .map(agent -> agent.onExit().thenRun(monitor::cancel));
        try (InputStream statements = open(args, monitor)) {
            statements.transferTo(new FileOutputStream(FileDescriptor.out));
        } catch (IOException e) {
            System.err.println(e.getMessage()); // it has the last of what was said
            System.exit(1);
        }
        said.forEach(System.err::println);
    }

    private static InputStream open(String[] args, JobMonitor monitor) throws IOException {
        monitor.allowSilence(Duration.parse(args[7]));
        Identifier input = Identifier.parse(args[3]);
        MariaDb server = new MariaDbMethod(args[0], args[1], Path.of(args[2])).server(input);
        MariaDb tables = server.as(args[4], System.getenv().getOrDefault(OF_TABLES, ""));
        MariaDb routines = server.as(args[5], System.getenv().getOrDefault(OF_ROUTINES, ""));
        return MariaDbRows.open(
                tables,
                routines,
                input.location(),
                MariaDbTable.of(tables, input.location(), monitor),
                Boolean.parseBoolean(args[6]),
                monitor);
    }
}
