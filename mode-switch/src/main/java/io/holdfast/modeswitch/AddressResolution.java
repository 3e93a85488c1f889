package io.holdfast.modeswitch;

import io.holdfast.standard.Identifier;
import java.util.List;

/** The result of resolving a logical identifier. */
public sealed interface AddressResolution {
    /**
     * The physical identifier, to be dialled.
     *
     * @param identifier every address as it is served now
     * @param rewrites what was changed, in the order of the text; empty when nothing was
     */
    record Resolved(Identifier identifier, List<Rewrite> rewrites) implements AddressResolution {
        /** Copies the list. */
        public Resolved {
            rewrites = List.copyOf(rewrites);
        }
    }

    /**
     * Certainly not to be dialled: an address has no mapping.
     *
     * @param address the address, as it appears in the identifier
     * @param message what happened, to which address, and what to do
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
