package io.holdfast.modeswitch;

import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/** The enabled rules of the protocol; only tests disable one. */
record EnabledProtocolRules(Set<ProtocolRule> removed) {
    static final EnabledProtocolRules ALL =
            new EnabledProtocolRules(EnumSet.noneOf(ProtocolRule.class));

    EnabledProtocolRules {
        removed = Collections.unmodifiableSet(removed);
    }

    boolean has(ProtocolRule rule) {
        return removed.isEmpty() || !removed.contains(rule);
    }
}
