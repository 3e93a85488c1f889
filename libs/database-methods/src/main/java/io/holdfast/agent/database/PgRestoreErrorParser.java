package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.ProgramOutput;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the messages of {@code pg_restore --verbose}, and reports each error with the object that it belongs to. Up to version
 * 11 an error begins with {@code [archiver]}, later with {@code error:}. Its further lines have no prefix.
 */
final class PgRestoreErrorParser implements ProgramOutput.Listener {
    private static final String LINE_PREFIX = "pg_restore: ";
    private static final Pattern TOC_ENTRY_LINE =
            Pattern.compile(
                    LINE_PREFIX
                            + "(?:\\[archiver(?: \\(db\\))?] Error )?from TOC entry \\d+; \\d+ \\d+ (.*) \\S*");
    private static final Pattern ERROR_LINE =
            Pattern.compile(
                    LINE_PREFIX
                            + "(?:error:|\\[archiver(?: \\(db\\))?](?! Error while)) (?:could not execute query: )?(.*)",
                    Pattern.DOTALL);
    private static final Pattern SUMMARY_LINE =
            Pattern.compile(
                    "(?:" + LINE_PREFIX + "warning|WARNING): errors ignored on restore: (\\d+)");
    private static final int MAX_ERROR_CHARS = 600;

    /** Handles an error; throwing aborts the restore. */
    interface Handler {
        /** @param object for example {@code INDEX by_name}; empty for an error before the first object */
        void onError(String object, String error) throws JobFailed;
    }

    private final Handler handler;
    private final StringBuilder error = new StringBuilder();
    private String currentObject = "";
    private long errorCount;
    private boolean allErrorsHandled;

    PgRestoreErrorParser(Handler handler) {
        this.handler = handler;
    }

    @Override
    public void onLine(String line) throws JobFailed {
        allErrorsHandled = false;
        Matcher summary = SUMMARY_LINE.matcher(line);
        if (!line.startsWith(LINE_PREFIX) && !summary.matches()) {
            if (!error.isEmpty() && error.length() < MAX_ERROR_CHARS) {
                error.append(' ').append(line.strip());
            }
            return;
        }
        if (!error.isEmpty()) {
            errorCount++;
            handler.onError(currentObject, error.toString());
            error.setLength(0);
        }
        Matcher entry = TOC_ENTRY_LINE.matcher(line);
        Matcher begun = ERROR_LINE.matcher(line);
        if (summary.matches()) {
            allErrorsHandled = summary.group(1).equals(Long.toString(errorCount));
        } else if (entry.matches()) {
            currentObject = entry.group(1);
        } else if (begun.matches()) {
            error.append(begun.group(1));
        }
    }

    /** Whether {@code pg_restore} reached the archive's end, and the handler has seen every error that it counted. */
    boolean allErrorsHandled() {
        return allErrorsHandled;
    }
}
