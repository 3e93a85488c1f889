package io.holdfast.node.api;

import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The origin of a request, for the audit log. While one is bound, the REST client passes it to the node that it calls.
 *
 * @param address of the other end of the connection; empty when a node acts by itself
 * @param said earlier addresses as reported by that end, original first, separated by spaces; unverified
 */
public record Origin(String address, String said) {
    /** The header that carries {@link #onward}. */
    public static final String HEADER = "Holdfast-From";

    private static final ScopedValue<Origin> CURRENT = ScopedValue.newInstance();
    private static final Pattern ADDRESS = Pattern.compile("[0-9a-fA-F.:]{2,45}");
    private static final int MAX_FORWARDED_ADDRESSES = 3;

    /** The origin of a node's own actions. */
    public static final Origin NONE = new Origin("", "");

    /** Returns the origin of a direct connection, such as a browser's. */
    public static Origin of(InetSocketAddress peer) {
        return of(peer, null);
    }

    /** Returns the origin of a connection, keeping only the last three addresses from its {@link #HEADER}. */
    public static Origin of(InetSocketAddress peer, @Nullable String header) {
        List<String> forwarded = header == null
                ? List.of()
                : Arrays.stream(header.split(" ", -1))
                        .filter(ADDRESS.asMatchPredicate())
                        .toList();
        String address =
                peer.isUnresolved() ? peer.getHostString() : peer.getAddress().getHostAddress();
        return new Origin(
                address.split("%", 2)[0],
                String.join(
                        " ",
                        forwarded.subList(Math.max(0, forwarded.size() - MAX_FORWARDED_ADDRESSES), forwarded.size())));
    }

    /** The origin of the request that this thread serves. */
    public static Origin current() {
        return CURRENT.orElse(NONE);
    }

    /** Runs an action with this as the current origin. */
    public <T> T during(Supplier<T> call) {
        return ScopedValue.where(CURRENT, this).call(call::get);
    }

    /** The header value for the next node. */
    public String onward() {
        return (said + " " + address).strip();
    }
}
