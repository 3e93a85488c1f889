package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.ProgramOutput;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the messages of {@code pg_restore --verbose}, and reports each error with the object that it belongs to. Up to version
 * 11 an error begins with {@code [archiver]}, later with {@code error:}. Its further lines have no prefix.
 */
final class PgRestoreErrorParser implements ProgramOutput.Listener {
    private static final String LINE_PREFIX = "pg_restore: ";
    private static final Pattern TOC_ENTRY_LINE = Pattern.compile(
            LINE_PREFIX + "(?:\\[archiver(?: \\(db\\))?] Error )?from TOC entry \\d+; \\d+ \\d+ (.*) \\S*");
    private static final Pattern ERROR_LINE = Pattern.compile(
            LINE_PREFIX + "(?:error:|\\[archiver(?: \\(db\\))?](?! Error while)) (?:could not execute query: )?(.*)",
            Pattern.DOTALL);
    private static final Pattern SUMMARY_LINE =
            Pattern.compile("(?:" + LINE_PREFIX + "warning|WARNING): errors ignored on restore: (\\d+)");
    private static final String FIRST_ROWS_LINE = LINE_PREFIX + "processing data for table ";

    /** What follows is the statement, which may have a password. */
    private static final String COMMAND_INTRO = " Command was: ";

    private static final int MAX_ERROR_CHARS = 600;

    /** Handles an error; throwing aborts the restore. */
    interface Handler {
        /**
         * @param object for example {@code INDEX by_name}; empty for an error before the first object
         * @param error may quote rows
         * @param shown returns what nodes may read of it
         */
        void onError(String object, String error, Supplier<String> shown) throws JobFailed;
    }

    private final Handler handler;
    private final StringBuilder error = new StringBuilder();
    private String currentObject = "";
    private long errorCount;
    private boolean allErrorsHandled;
    private boolean hasRows;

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
            handler.onError(currentObject, error.toString(), this::lastError);
            error.setLength(0);
        }
        hasRows |= line.startsWith(FIRST_ROWS_LINE);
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

    /** Returns what nodes may read of the error that is being read, if any. Until the first rows are loaded, none can quote them. */
    String lastError() {
        String whole = error.toString();
        String message = whole.split(COMMAND_INTRO, 2)[0];
        return ProgramOutput.withhold(whole, hasRows && !whole.isEmpty() ? PgErrorFilter.apply(message) : message);
    }

    /** Whether {@code pg_restore} reached the archive's end, and the handler has seen every error that it counted. */
    boolean allErrorsHandled() {
        return allErrorsHandled;
    }
}
