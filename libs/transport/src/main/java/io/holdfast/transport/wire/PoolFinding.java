package io.holdfast.transport.wire;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A finding about one member of a pool. Nodes of all releases exchange findings as text, so its beginning is a fixed format.
 *
 * @param silent whether the member does not answer; otherwise its data is damaged or incomplete
 */
public record PoolFinding(String node, boolean silent) {
    private static final String POOL_MARKER = " of its pool";
    private static final String SILENT_MARKER = " does not answer";
    private static final Pattern PREFIX_PATTERN =
            Pattern.compile("storage (\\S+)" + POOL_MARKER + "(" + SILENT_MARKER + ")?");

    /** The finding as it is sent and shown. */
    public String text(String detail) {
        return "storage " + node + POOL_MARKER + (silent ? SILENT_MARKER + ". " : " ") + detail;
    }

    /** Parses a finding about a pool member. Returns empty for one about a site's whole store. */
    public static Optional<PoolFinding> parse(String text) {
        return PREFIX_PATTERN
                .matcher(text)
                .results()
                .findFirst()
                .map(found -> new PoolFinding(found.group(1), found.group(2) != null));
    }
}
