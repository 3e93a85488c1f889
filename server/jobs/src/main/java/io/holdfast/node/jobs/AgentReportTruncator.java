package io.holdfast.node.jobs;

import io.grpc.StatusRuntimeException;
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

    private static final int MAX_VERSION_CHARS = 20;

    /** Matches the number of mount points that an agent reports at most. */
    private static final int MAX_MOUNTED = 200;

    /** Marks an agent's text, which appears among the server's messages and could suggest a command to run. */
    private static final String SAYS = "Its agent says: ";

    private AgentReportTruncator() {}

    /** Wraps an agent's refusal: keeps its message, but drops its advice, which could pass for ours, and its epoch. */
    public static RemoteException refusal(StatusRuntimeException answer) {
        RemoteException said = RpcErrors.of(answer);
        String words = quoted(said.getMessage());
        return switch (said) {
            case RemoteException.Refused refused ->
                    new RemoteException.Refused(refused.code(), words, "", null, answer);
            case RemoteException.Unavailable unavailable when unavailable.fromServer() ->
                    new RemoteException.Unavailable(words, answer);
            case RemoteException.Unavailable _ ->
                    new RemoteException.Unavailable(unheard(said), answer);
            case RemoteException.Unknown _ -> new RemoteException.Unknown(unheard(said), answer);
        };
    }

    /** Returns why connecting failed, if the result of {@link #wrapError} is a connection failure. */
    static Optional<String> connectFailure(RemoteException refusal) {
        return refusal.getCause() instanceof StatusRuntimeException answer
                        && RpcErrors.of(answer) instanceof RemoteException.Unavailable gone
                        && !gone.fromServer()
                ? Optional.of(line(gone.getMessage()))
                : Optional.empty();
    }

    /** Describes a transport error. The text is quoted because the agent may have supplied it. */
    private static String unheard(RemoteException said) {
        return "No answer from its agent: \"" + line(said.getMessage()).replace('"', '\'') + '"';
    }

    /** Truncates a log line. A line without a path gets a prefix, or it could pass for a server message. */
    static LogLine brief(LogLine line) {
        return brief(line, SAYS);
    }

    static LogLine brief(LogLine line, String speaker) {
        String message = brief(line.getMessage());
        return line.toBuilder()
                .setPath(brief(line.getPath()))
                .setMessage(line.getPath().isEmpty() ? speaker + message : message)
                .build();
    }

    static Progress brief(Progress progress) {
        return progress.toBuilder()
                .clearRestoredBy()
                .addAllRestoredBy(lines(progress.getRestoredByList(), MAX_LINE_CHARS))
                .setFiles(count(progress.getFiles()))
                .setBytesRead(count(progress.getBytesRead()))
                .setBytesNew(count(progress.getBytesNew()))
                .setBytesStored(count(progress.getBytesStored()))
                .setPhase(
                        progress.getPhase().startsWith(JobView.Progress.WAITS)
                                ? "" // only a node may report this phase
                                : brief(progress.getPhase()))
                .build();
    }

    static Outcome brief(Outcome outcome) {
        return brief(outcome, SAYS);
    }

    static Outcome brief(Outcome outcome, String speaker) {
        String message = brief(outcome.getMessage());
        Outcome.Builder brief = outcome.toBuilder().clearSourceFiles().clearImported();
        // One count per source.
        outcome.getSourceFilesList().stream()
                .limit(ClientResource.MOST_SOURCES)
                .map(files -> Math.clamp(files, -2, MAX_COUNT))
                .forEach(brief::addSourceFiles);
        brief.clearUpToDate()
                .addAllUpToDate(lines(outcome.getUpToDateList(), Identifier.MAX_CHARS))
                .clearMounted()
                .addAllMounted(
                        outcome.getMountedList().stream()
                                .limit(MAX_MOUNTED)
                                .filter(path -> LogSanitizer.of(path).equals(path))
                                .toList())
                .clearUnmounted()
                .addAllUnmounted(outcome.getUnmountedList().stream().limit(MAX_MOUNTED).toList())
                .clearHalfRestored()
                .addAllHalfRestored(
                        outcome.getHalfRestoredList().stream()
                                .filter(path -> path.length() <= MAX_CHARS)
                                .limit(MAX_MOUNTED)
                                .map(LogSanitizer::of)
                                .toList());
        return brief.setMessage(message.isEmpty() ? "" : speaker + message)
                .setReason(line(outcome.getReason()))
                .setTotals(brief(outcome.getTotals()))
                .setSourceBytes(count(outcome.getSourceBytes()))
                .setFilesTotal(count(outcome.getFilesTotal()))
                .setFilesUnchanged(count(outcome.getFilesUnchanged()))
                .setLeftOut(count(outcome.getLeftOut()))
                .setWarnings(count(outcome.getWarnings()))
                .setMethods(LogSanitizer.of(outcome.getMethods(), MAX_METHODS_CHARS))
                .setAgentVersion(LogSanitizer.of(outcome.getAgentVersion(), MAX_VERSION_CHARS))
                .build();
    }

    /** At most one line for each source that a client may have. */
    private static List<String> lines(List<String> said, int maxChars) {
        return said.stream()
                .filter(line -> line.length() <= maxChars)
                .limit(ClientResource.MOST_SOURCES)
                .toList();
    }

    /** Clamps a count to {@link #MAX_COUNT}. A negative value is an unsigned number that has overflowed. */
    public static long count(long number) {
        return number < 0 ? MAX_COUNT : Math.min(number, MAX_COUNT);
    }

    private static String brief(String text) {
        return brief(text, MAX_CHARS);
    }

    /** Returns the text as one quoted line, attributed to the agent. */
    public static String quoted(@Nullable String text) {
        return SAYS + '"' + line(text).replace('"', '\'') + '"';
    }

    /** Returns the text as one short line without control characters, which take six times the space in JSON. */
    public static String line(@Nullable String text) {
        return brief(String.valueOf(text), MAX_LINE_CHARS);
    }

    /** Truncates to a single line: a second line could pass for a server message that suggests a command. */
    private static String brief(String text, int most) {
        if (text.length() <= most) {
            return LogSanitizer.of(text);
        }
        int end = Character.isHighSurrogate(text.charAt(most - 1)) ? most - 1 : most;
        return LogSanitizer.of(text.substring(0, end) + "... (" + text.length() + " characters)");
    }
}
