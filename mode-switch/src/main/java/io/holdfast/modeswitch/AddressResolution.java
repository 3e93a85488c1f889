package io.holdfast.modeswitch;

import io.holdfast.standard.Identifier;
import java.util.List;

/** The result of resolving a logical identifier. */
public sealed interface AddressResolution {
    /**
     * The physical identifier to dial.
     *
     * @param rewrites the replaced addresses, in textual order
     */
    record Resolved(Identifier identifier, List<Rewrite> rewrites) implements AddressResolution {
        public Resolved {
            rewrites = List.copyOf(rewrites);
        }
    }

    /**
     * An address has no mapping, so the identifier must not be dialled.
     *
     * @param address the address, as it appears in the identifier
     * @param message the explanation and advice for the operator
     */
    record Refused(String address, String message) implements AddressResolution {}

    /**
     * One address that was replaced.
     *
     * @param place {@code head}, {@code IP:} or {@code param 2} (from 1)
     * @param from as stored
     * @param to as dialled
     * @param rule why: {@code client crit}, or the Replication row
     */
    record Rewrite(String place, String from, String to, String rule) {}
}
