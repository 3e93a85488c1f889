package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.ProgramOutput;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs a script in one client session and reports which statements failed. Scripts and rows are {@linkplain LineFilterStream#toRaw raw}. */
record MariaDbScriptRunner(MariaDbClientRunner server, String database, JobMonitor monitor) {
    /** An open transaction on the old tables holds up a restore for a minute at most. */
    static final String SESSION_SETUP = "SET lock_wait_timeout = 60, foreign_key_checks = 0;\n";

    private static final int MAX_LINE_BYTES = 16 << 20;
    private static final Pattern ERROR_PATTERN = Pattern.compile(
            "ERROR(?: (\\d{1,5})(?: \\(\\w+\\))?)?(?: at line (\\d{1,18}))?: (.{0,500})", Pattern.DOTALL);

    /** Full disk, no memory, shutdown, packet limit, lock timeout, deadlock, read-only server, killed or timed-out statement. */
    private static final Set<Integer> SERVER_ERRORS =
            Set.of(3, 1021, 1026, 1114, 1197, 1037, 1041, 1053, 1153, 1205, 1206, 1213, 1290, 1836, 1317, 1927, 1969);

    /** An error printed by the client; code and line are 0 if it gives none. */
    record Failure(int code, long line, String message) {
        /** Whether the statement is at fault, and not the connection or the state of the server. */
        boolean isStatementError() {
            boolean ofClient = code == 0 || line == 0 || code / 1000 == 2;
            return !ofClient && !SERVER_ERRORS.contains(code) && !message.contains("No space left");
        }

        @Override
        public String toString() {
            return "ERROR" + (code == 0 ? "" : " " + code) + ": " + message;
        }
    }

    /** Receives each failure. May throw to end the session. */
    interface Handler {
        void onFailure(Failure failure) throws JobFailed;
    }

    /** @param rows the printed rows of more than one column, in order */
    record Result<T>(Map<T, Failure> failures, List<String> rows) {}

    /**
     * Runs each item's statements, continuing after a failed statement.
     *
     * @throws JobFailed if the connection or the server fails
     */
    <T> Result<T> runEach(List<T> items, Function<T, String> statements) throws IOException {
        Result<T> result = new Result<>(new LinkedHashMap<>(), new ArrayList<>());
        if (items.isEmpty()) {
            return result;
        }
        StringBuilder script = new StringBuilder(SESSION_SETUP);
        NavigableMap<Long, T> byLine = new TreeMap<>();
        long line = 2;
        for (T item : items) {
            String text = statements.apply(item) + "\n";
            byLine.put(line, item);
            line += text.chars().filter(c -> c == '\n').count();
            script.append(text);
        }
        // Let the session finish: the server may still run a killed client's statement after the
        // caller has rolled back.
        List<Failure> failures = new ArrayList<>();
        try {
            run(
                    new ByteArrayInputStream((script + "DO 0;\n").getBytes(ISO_8859_1)),
                    true,
                    failures::add,
                    result.rows()::add);
        } catch (JobFailed e) {
            throw failures.isEmpty() ? e : new JobFailed(e.getMessage() + ": " + failures.getLast());
        }
        for (Failure failure : failures) {
            Map.Entry<Long, T> item = byLine.floorEntry(failure.line());
            if (item == null || !failure.isStatementError()) {
                throw new JobFailed(
                        "The database server failed with %s. Stop the programs that use %s, check the server, and restore again"
                                .formatted(failure, database));
            }
            result.failures().putIfAbsent(item.getValue(), failure);
        }
        return result;
    }

    /** @param force whether the client continues after an error */
    void run(InputStream script, boolean force, Handler handler, Consumer<String> rows) throws IOException {
        ExternalProgram client = server.client(database).and("--unbuffered", "--force=" + (force ? 1 : 0));
        try (InputStream out = new BufferedInputStream(client.mergingErrors().openOutput(monitor, script))) {
            StringBuilder line = new StringBuilder();
            for (int b = out.read(); b >= 0; b = out.read()) {
                if (b == '\n') {
                    dispatch(line.toString(), handler, rows);
                    line.setLength(0);
                } else if (line.append((char) b).length() > MAX_LINE_BYTES) {
                    throw new JobFailed("The database's client program printed a line of more than 16 MiB");
                }
            }
        }
    }

    private static void dispatch(String line, Handler handler, Consumer<String> rows) throws JobFailed {
        Matcher error = ERROR_PATTERN.matcher(ProgramOutput.withhold(line, new MariaDbErrorFilter().apply(line)));
        if (error.lookingAt()) {
            handler.onFailure(new Failure(
                    Integer.parseInt(Objects.requireNonNullElse(error.group(1), "0")),
                    Long.parseLong(Objects.requireNonNullElse(error.group(2), "0")),
                    LineFilterStream.fromRaw(error.group(3))));
        } else if (line.contains("\t")) {
            rows.accept(line);
        }
    }
}
