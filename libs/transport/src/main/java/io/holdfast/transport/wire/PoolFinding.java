package io.holdfast.transport.wire;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A finding about one member of a pool. Nodes of all releases exchange findings as text, so its beginning is a fixed format.
 *
 * @param silent whether the member does not answer; otherwise its data is damaged or incomplete
 */
public record PoolFinding(String node, boolean silent) {
    private static final String OF_POOL = " of its pool";
    private static final String SILENT = " does not answer";
    private static final Pattern START =
            Pattern.compile("storage (\\S+)" + OF_POOL + "(" + SILENT + ")?");

    /** The finding as it is sent and shown. */
    public String text(String detail) {
        return "storage " + node + OF_POOL + (silent ? SILENT + ". " : " ") + detail;
    }

    /** Parses a finding about a pool member. Returns empty for one about a site's whole store. */
    public static Optional<PoolFinding> parse(String text) {
        return START.matcher(text)
                .results()
                .findFirst()
                .map(found -> new PoolFinding(found.group(1), found.group(2) != null));
    }
}
