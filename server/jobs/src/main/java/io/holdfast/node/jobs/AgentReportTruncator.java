package io.holdfast.node.jobs;

import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.DryRunCounts;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.Progress;
import io.holdfast.common.LogSanitizer;
import io.holdfast.node.api.JobView;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Identifier;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Truncates an agent's job reports, so that one client cannot fill the servers' memory, disk or state, or spoil totals. Pure.
 */
public final class AgentReportTruncator {
    /** Longest text of a message, in characters. */
    static final int MAX_CHARS = 4_000;

    /** The maximum length of one agent's line in a report that covers many agents. */
    static final int MAX_LINE_CHARS = 300;

    /** Caps byte and file counts, so that a sum of thousands of them cannot overflow. */
    static final long MAX_COUNT = 1L << 50;

    /** Small, because the cluster state stores the methods and the agent's version with every job. */
    private static final int MAX_METHODS_CHARS = 150;

    private static final int MAX_SCREEN_BYTES = 48 << 10;

    private static final int MAX_VERSION_CHARS = 20;

    /** Matches the number of mount points that an agent reports at most. */
    private static final int MAX_MOUNT_POINTS = 200;

    /** Marks an agent's text, which appears among the server's messages and could suggest a command to run. */
    private static final String AGENT_PREFIX = "Its agent says: ";

    private AgentReportTruncator() {}

    /** Wraps an agent's refusal: keeps its message, but drops its advice, which could pass for ours, and its epoch. */
    public static RemoteException wrapError(StatusRuntimeException cause) {
        RemoteException error = RpcErrors.of(cause);
        String message = quoted(error.getMessage());
        return switch (error) {
            case RemoteException.Refused refused ->
                new RemoteException.Refused(refused.code(), message, "", null, cause);
            case RemoteException.Unavailable unavailable
            when unavailable.fromServer() -> new RemoteException.Unavailable(message, cause);
            case RemoteException.Unavailable _ -> new RemoteException.Unavailable(noAnswerMessage(error), cause);
            case RemoteException.Unknown _ -> new RemoteException.Unknown(noAnswerMessage(error), cause);
        };
    }

    /** Returns why connecting failed, if the result of {@link #wrapError} is a connection failure. */
    static Optional<String> connectFailure(RemoteException refusal) {
        return refusal.getCause() instanceof StatusRuntimeException cause
                        && RpcErrors.of(cause) instanceof RemoteException.Unavailable gone
                        && !gone.fromServer()
                ? Optional.of(truncateLine(gone.getMessage()))
                : Optional.empty();
    }

    /** Describes a transport error. The text is quoted because the agent may have supplied it. */
    private static String noAnswerMessage(RemoteException error) {
        return "No answer from its agent: \"%s%s"
                .formatted(truncateLine(error.getMessage()).replace('"', '\''), '"');
    }

    /** Truncates a log line. A line without a path gets a prefix, or it could pass for a server message. */
    static LogLine truncate(LogLine line) {
        return truncate(line, AGENT_PREFIX);
    }

    static LogLine truncate(LogLine line, String prefix) {
        String message = truncate(line.getMessage());
        return line.toBuilder()
                .setPath(truncate(line.getPath()))
                .setMessage(line.getPath().isEmpty() ? prefix + message : message)
                .build();
    }

    static Progress truncate(Progress progress) {
        return progress.toBuilder()
                .clearRestoredBy()
                .addAllRestoredBy(limitLines(progress.getRestoredByList(), MAX_LINE_CHARS))
                .setFiles(clampCount(progress.getFiles()))
                .setBytesRead(clampCount(progress.getBytesRead()))
                .setBytesNew(clampCount(progress.getBytesNew()))
                .setBytesStored(clampCount(progress.getBytesStored()))
                .setPhase(
                        progress.getPhase().startsWith(JobView.Progress.WAITS)
                                ? "" // only a node may report this phase
                                : truncate(progress.getPhase()))
                .build();
    }

    static Outcome truncate(Outcome outcome) {
        return truncate(outcome, AGENT_PREFIX);
    }

    static Outcome truncate(Outcome outcome, String prefix) {
        String message = truncate(outcome.getMessage());
        Outcome.Builder truncated = outcome.toBuilder().clearSourceFiles().clearImported();
        if (outcome.getScreen().size() > MAX_SCREEN_BYTES) {
            truncated.clearScreen();
        }
        if (outcome.hasDryRun()) {
            DryRunCounts.Builder counts = truncated.getDryRunBuilder();
            counts.setBytes(clampCount(counts.getBytes()))
                    .setReplaced(clampCount(counts.getReplaced()))
                    .setRemoved(clampCount(counts.getRemoved()))
                    .setCaution(truncate(counts.getCaution()));
        }
        // One count per source.
        outcome.getSourceFilesList().stream()
                .limit(ClientResource.MOST_SOURCES)
                .map(files -> Math.clamp(files, -2, MAX_COUNT))
                .forEach(truncated::addSourceFiles);
        truncated.clearUpToDate().clearMounted().clearUnmounted().clearHalfRestored();
        truncated.addAllUpToDate(limitLines(outcome.getUpToDateList(), Identifier.MAX_CHARS));
        truncated.addAllMounted(limitMountPoints(outcome.getMountedList()));
        truncated.addAllUnmounted(limitMountPoints(outcome.getUnmountedList()));
        if (truncated.getUnmountedCount() < outcome.getUnmountedCount()) {
            // A restore would otherwise confirm the folders that were dropped from the list.
            truncated.addUnmounted("/");
        }
        outcome.getHalfRestoredList().stream()
                .filter(path -> path.length() <= MAX_CHARS)
                .limit(MAX_MOUNT_POINTS)
                .map(LogSanitizer::of)
                .forEach(truncated::addHalfRestored);
        return truncated
                .setMessage(message.isEmpty() ? "" : prefix + message)
                .setReason(truncateLine(outcome.getReason()))
                .setTotals(truncate(outcome.getTotals()))
                .setSourceBytes(clampCount(outcome.getSourceBytes()))
                .setFilesTotal(clampCount(outcome.getFilesTotal()))
                .setFilesUnchanged(clampCount(outcome.getFilesUnchanged()))
                .setLeftOut(clampCount(outcome.getLeftOut()))
                .setWarnings(clampCount(outcome.getWarnings()))
                .setMethods(LogSanitizer.of(outcome.getMethods(), MAX_METHODS_CHARS))
                .setAgentVersion(LogSanitizer.of(outcome.getAgentVersion(), MAX_VERSION_CHARS))
                .build();
    }

    private static List<String> limitMountPoints(List<String> paths) {
        return paths.stream()
                .limit(MAX_MOUNT_POINTS)
                .filter(path -> path.length() <= Identifier.MAX_CHARS
                        && LogSanitizer.of(path).equals(path))
                .toList();
    }

    /** At most one line for each source that a client may have. */
    private static List<String> limitLines(List<String> lines, int maxChars) {
        return lines.stream()
                .filter(line -> line.length() <= maxChars)
                .limit(ClientResource.MOST_SOURCES)
                .toList();
    }

    /** Clamps a count to {@link #MAX_COUNT}. A negative value is an unsigned number that has overflowed. */
    public static long clampCount(long number) {
        return number < 0 ? MAX_COUNT : Math.min(number, MAX_COUNT);
    }

    private static String truncate(String text) {
        return truncate(text, MAX_CHARS);
    }

    /** Returns the text as one quoted line, attributed to the agent. */
    public static String quoted(@Nullable String text) {
        return AGENT_PREFIX + '"' + truncateLine(text).replace('"', '\'') + '"';
    }

    /** Returns the text as one short line without control characters, which take six times the space in JSON. */
    public static String truncateLine(@Nullable String text) {
        return truncate(String.valueOf(text), MAX_LINE_CHARS);
    }

    /** Truncates to a single line: a second line could pass for a server message that suggests a command. */
    private static String truncate(String text, int maxChars) {
        if (text.length() <= maxChars) {
            return LogSanitizer.of(text);
        }
        int end = Character.isHighSurrogate(text.charAt(maxChars - 1)) ? maxChars - 1 : maxChars;
        return LogSanitizer.of(text.substring(0, end) + "... (" + text.length() + " characters)");
    }
}
