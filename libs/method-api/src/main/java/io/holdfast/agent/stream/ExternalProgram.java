package io.holdfast.agent.stream;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * A program that a method runs. It runs without a shell and does not inherit the agent's environment. Pass secrets through
 * {@link #withEnv}, since all local users can read command lines. Immutable.
 */
public final class ExternalProgram {
    /** The default search path for programs. */
    public static final String DEFAULT_SEARCH_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    private static final int MAX_OUTPUT_BYTES = 16 << 20;

    private final String name;
    private final List<String> command;
    private Map<String, String> environment = Map.of("PATH", DEFAULT_SEARCH_PATH, "LANG", "C.UTF-8", "TZ", "UTC");
    private Path workingDir = Path.of("/");
    private String user = "";
    private Optional<Duration> outputTimeout = Optional.empty();
    private boolean mustReadAllInput = true;
    private boolean mergesErrors;
    private List<String> wrapper = List.of();
    private Supplier<UnaryOperator<String>> errorFilters = UnaryOperator::identity;

    private ExternalProgram(String name, List<String> command) {
        this.name = name;
        this.command = List.copyOf(command);
    }

    /** @param name the program's name in the job's log and in errors */
    public static ExternalProgram of(String name, List<String> command) {
        return new ExternalProgram(name, command);
    }

    /** Returns a program named after the first word of its command. */
    public static ExternalProgram of(String... command) {
        return new ExternalProgram(command[0], List.of(command));
    }

    private ExternalProgram copy(List<String> newCommand) {
        ExternalProgram copy = new ExternalProgram(name, newCommand);
        copy.environment = environment;
        copy.workingDir = workingDir;
        copy.user = user;
        copy.outputTimeout = outputTimeout;
        copy.mustReadAllInput = mustReadAllInput;
        copy.mergesErrors = mergesErrors;
        copy.wrapper = wrapper;
        copy.errorFilters = errorFilters;
        return copy;
    }

    /** Returns a copy with the arguments appended. */
    public ExternalProgram and(String... arguments) {
        return and(List.of(arguments));
    }

    /** Returns a copy with the arguments appended. */
    public ExternalProgram and(List<String> arguments) {
        return copy(Stream.concat(command.stream(), arguments.stream()).toList());
    }

    public ExternalProgram withEnv(String variable, String value) {
        ExternalProgram copy = copy(command);
        copy.environment = new HashMap<>(environment);
        copy.environment.put(variable, value);
        return copy;
    }

    /** Returns a copy that runs in this folder instead of {@code /}. */
    public ExternalProgram inFolder(Path workingFolder) {
        ExternalProgram copy = copy(command);
        copy.workingDir = workingFolder;
        return copy;
    }

    /** Returns a copy that runs as a user, given by name or uid; empty for the agent's user. Switching users requires root. */
    public ExternalProgram runAs(String otherUser) {
        ExternalProgram copy = copy(command);
        copy.user = otherUser;
        return copy;
    }

    /** Kills the program when a read has waited this long for a byte. The default is {@link JobMonitor#outputTimeout}. */
    public ExternalProgram silentFor(Duration timeout) {
        ExternalProgram copy = copy(command);
        copy.outputTimeout = Optional.of(timeout);
        return copy;
    }

    /** Returns a copy that may exit successfully without reading all its input. */
    public ExternalProgram mayStopReading() {
        ExternalProgram copy = copy(command);
        copy.mustReadAllInput = false;
        return copy;
    }

    /** Returns a copy whose stderr goes to its output instead of the job's log. */
    public ExternalProgram mergingErrors() {
        ExternalProgram copy = copy(command);
        copy.mergesErrors = true;
        return copy;
    }

    /** Returns a copy whose stderr reaches the job's log through a new filter for each run; see {@link ProgramOutput}. */
    public ExternalProgram filteringErrors(Supplier<UnaryOperator<String>> filters) {
        ExternalProgram copy = copy(command);
        copy.errorFilters = filters;
        return copy;
    }

    /** Returns a copy started through a sandbox command. That command chooses the user, so {@link #runAs} is ignored. */
    public ExternalProgram wrappedIn(List<String> sandboxCommand) {
        ExternalProgram copy = copy(command);
        copy.wrapper = List.copyOf(sandboxCommand);
        return copy;
    }

    /**
     * Returns the path of the executable.
     *
     * @throws JobFailed if it is not installed
     */
    public Path executable() throws JobFailed {
        return Path.of(findExecutable(command.getFirst()));
    }

    /** Starts the program. The caller must close the result. */
    public RunningProgram start(JobMonitor monitor) throws IOException {
        monitor.checkCancelled();
        List<String> line = new ArrayList<>(wrapper.isEmpty() ? switchUserCommand(monitor) : wrapper);
        line.add(findExecutable(command.getFirst()));
        line.addAll(command.subList(1, command.size()));
        ProcessBuilder builder =
                new ProcessBuilder(line).directory(workingDir.toFile()).redirectErrorStream(mergesErrors);
        builder.environment().clear();
        builder.environment().putAll(environment);
        return new RunningProgram(
                name, builder.start(), monitor, outputTimeout.orElse(monitor.silence()), errorFilters.get());
    }

    private List<String> switchUserCommand(JobMonitor monitor) throws IOException {
        if (user.isEmpty() || user.equals(System.getProperty("user.name"))) {
            return List.of();
        }
        List<String> ids;
        try {
            JobMonitor quiet = new JobMonitor((_, _, _) -> {});
            ids = List.of(
                    "--reuid=" + of("id", "-u", "--", user).runForText(quiet, ""),
                    "--regid=" + of("id", "-g", "--", user).runForText(quiet, ""),
                    // The setpriv of RHEL 7 takes only numbers, and lacks --init-groups.
                    "--groups="
                            + of("id", "-G", "--", user).runForText(quiet, "").replace(' ', ','));
        } catch (JobFailed e) {
            if (!user.matches("[0-9]+")) {
                throw new JobFailed("There is no user '" + user + "' here, as whom " + name + " is to run");
            }
            ids = List.of(
                    "--reuid=" + user,
                    "--regid=" + user,
                    "--clear-groups"); // a uid without an account, as in containers
        }
        monitor.checkCancelled();
        return Stream.of(List.of(findExecutable("setpriv")), ids, List.of("--"))
                .flatMap(List::stream)
                .toList();
    }

    private String findExecutable(String program) throws JobFailed {
        return Stream.of(environment.getOrDefault("PATH", DEFAULT_SEARCH_PATH).split(":"))
                .map(place -> Path.of(place).resolve(program).toFile())
                .filter(file -> file.isFile() && file.canExecute())
                .findFirst()
                .orElseThrow(() -> new JobFailed("The program " + program + " is not installed on this client"))
                .toString();
    }

    /**
     * Starts the program and feeds it {@code input} in the background. If reading the input fails, the program is killed
     * without seeing end of input.
     *
     * @return its standard output, which reaches EOF only after a successful exit; closing it kills the program
     */
    public InputStream openOutput(JobMonitor monitor, InputStream input) throws IOException {
        RunningProgram running = start(monitor);
        running.feed(input, mustReadAllInput);
        return running.stdout();
    }

    /** Runs the program to completion, sending its output to the job's log. Input is fed as in {@link #openOutput}. */
    public void run(JobMonitor monitor, InputStream input) throws IOException {
        try (InputStream stdout = openOutput(monitor, input)) {
            new ProgramOutput(line -> monitor.say(name, line)).read(stdout);
        }
    }

    /** Runs the program to completion, and returns its output (up to 16 MiB) without the trailing newline. */
    public String runForText(JobMonitor monitor, String input) throws IOException {
        String text = new String(runForBytes(monitor, input), StandardCharsets.UTF_8);
        return text.endsWith("\n") ? text.substring(0, text.length() - 1) : text;
    }

    /** Like {@link #runForText}, but returns the raw output. */
    public byte[] runForBytes(JobMonitor monitor, String input) throws IOException {
        InputStream stdin = new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8));
        try (InputStream stdout = mayStopReading().openOutput(monitor, stdin)) {
            byte[] all = stdout.readNBytes(MAX_OUTPUT_BYTES + 1);
            if (all.length > MAX_OUTPUT_BYTES) {
                throw new JobFailed(name + " has answered more than " + MAX_OUTPUT_BYTES + " bytes");
            }
            return all;
        }
    }
}
