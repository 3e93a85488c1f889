package io.holdfast.replication.state;

import io.holdfast.standard.EndReason;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Reads the {@link EndReason} from the messages of releases 0.2 and 0.3, which recorded none. Their wording is fixed. */
public final class LegacyReasons {
    private static final List<Map.Entry<Pattern, EndReason>> WORDINGS =
            List.of(
                    wording("Interrupted(:| by the change)", EndReason.INTERRUPTED),
                    wording(
                            "The agent (did not answer|has not reported)",
                            EndReason.AGENT_UNREACHABLE),
                    wording("The agent (was stopped|restarted)", EndReason.AGENT_STOPPED),
                    wording("Storage \\S+ does not answer", EndReason.STORAGE_UNREACHABLE),
                    wording(".*is damaged; nothing was restored", EndReason.OTHER),
                    wording("Refused\\b|.*; nothing was restored", EndReason.REFUSED));

    private LegacyReasons() {}

    private static Map.Entry<Pattern, EndReason> wording(String start, EndReason reason) {
        return Map.entry(Pattern.compile("(Its agent says: )?(" + start + ")"), reason);
    }

    /** The reason that a message states. */
    public static EndReason of(String message) {
        return WORDINGS.stream()
                .filter(wording -> wording.getKey().matcher(message).lookingAt())
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(EndReason.OTHER);
    }
}
