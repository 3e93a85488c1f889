package io.holdfast.replication.state;

import io.holdfast.standard.EndReason;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The fields {@code message} and {@code reason} of a job, as the log and snapshots have them. Only a job that has failed or was
 * cancelled has a reason.
 *
 * <p>Release 0.4 knows no field {@code reason}, and drops it. It ends the message with {@code [reason: WORD]}, so that is still
 * written too. Earlier releases recorded no reason, but their wording is fixed.
 */
record StoredEnd(String message, String reason) {
    private static final Pattern REASON_SUFFIX = Pattern.compile(" \\[reason: ([a-z-]+)]\\z");

    private static final List<Map.Entry<Pattern, EndReason>> OLD_WORDINGS = List.of(
            wording("Interrupted(:| by the change)", EndReason.INTERRUPTED),
            wording("The agent (did not answer|has not reported)", EndReason.AGENT_UNREACHABLE),
            wording("The agent (was stopped|restarted)", EndReason.AGENT_STOPPED),
            wording("Storage \\S+ does not answer", EndReason.STORAGE_UNREACHABLE),
            wording(".*is damaged; nothing was restored", EndReason.OTHER),
            wording("Refused\\b|.*; nothing was restored", EndReason.REFUSED));

    private static Map.Entry<Pattern, EndReason> wording(String start, EndReason reason) {
        return Map.entry(Pattern.compile("(Its agent says: )?(" + start + ")"), reason);
    }

    static StoredEnd of(JobState state, String message, EndReason reason) {
        return hasReason(state)
                ? new StoredEnd(message + " [reason: " + reason.word() + "]", reason.word())
                : new StoredEnd(message, "");
    }

    private static boolean hasReason(JobState state) {
        return state == JobState.FAILED || state == JobState.CANCELLED;
    }

    String readMessage(JobState state) {
        return hasReason(state) ? REASON_SUFFIX.matcher(message).replaceFirst("") : message;
    }

    EndReason readReason(JobState state) {
        if (!reason.isEmpty() || !hasReason(state)) {
            return EndReason.ofWord(reason);
        }
        Matcher suffix = REASON_SUFFIX.matcher(message);
        return suffix.find()
                ? EndReason.ofWord(suffix.group(1))
                : OLD_WORDINGS.stream()
                        .filter(wording -> wording.getKey().matcher(message).lookingAt())
                        .map(Map.Entry::getValue)
                        .findFirst()
                        .orElse(EndReason.OTHER);
    }
}
