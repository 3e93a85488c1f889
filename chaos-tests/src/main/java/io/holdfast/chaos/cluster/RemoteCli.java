package io.holdfast.chaos.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.drill.process.CliDriver;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A process on a cluster's network that runs {@code holdfast} commands one after another in one JVM ({@link RemoteCliMain}). Killing it
 * is what interrupts a command. One command at a time.
 */
public final class RemoteCli implements CliDriver.Holdfast, AutoCloseable {
    /** The exit code that a shell reports after SIGKILL. */
    public static final int KILLED_EXIT_CODE = 128 + 9;

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Process process;
    private final BufferedWriter requests;
    private final BufferedReader responses;

    private RemoteCli(Process process) {
        this.process = process;
        this.requests = new BufferedWriter(new OutputStreamWriter(process.getOutputStream(), StandardCharsets.UTF_8));
        this.responses = new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
    }

    /** Starts the process on the operator's host, which reaches every machine. */
    public static RemoteCli of(ClusterBackend backend) throws IOException {
        return of(backend, System.getProperty("java.class.path"));
    }

    /** Starts the process with the {@code holdfast} command of another class path. It ends with its backend at the latest. */
    public static RemoteCli of(ClusterBackend backend, String classPath) throws IOException {
        return new RemoteCli(backend.startOnOperatorHost(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-cp",
                classPath,
                RemoteCliMain.class.getName())));
    }

    /** {@inheritDoc} Returns {@link #KILLED_EXIT_CODE} if the process was killed. */
    @Override
    public synchronized int run(PrintWriter stdout, PrintWriter stderr, String... args) {
        @Nullable String answer;
        try {
            requests.write(JSON.writeValueAsString(args));
            requests.newLine();
            requests.flush();
            answer = responses.readLine();
            if (answer == null) {
                return KILLED_EXIT_CODE;
            }
            JsonNode response = JSON.readTree(answer);
            stdout.print(response.get("out").asText());
            stdout.flush();
            stderr.print(response.get("err").asText());
            stderr.flush();
            return response.get("exit").asInt();
        } catch (IOException e) {
            return KILLED_EXIT_CODE;
        }
    }

    /** Kills the process, and with it any command in progress. */
    public void kill() {
        process.destroyForcibly();
    }

    @Override
    public void close() {
        kill();
    }
}
