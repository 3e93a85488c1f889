package io.holdfast.modeswitch;

import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/** The enabled rules of the protocol; only tests disable one. */
record EnabledProtocolRules(Set<ProtocolRule> disabled) {
    static final EnabledProtocolRules ALL = new EnabledProtocolRules(EnumSet.noneOf(ProtocolRule.class));

    EnabledProtocolRules {
        disabled = Collections.unmodifiableSet(disabled);
    }

    boolean isEnabled(ProtocolRule rule) {
        return disabled.isEmpty() || !disabled.contains(rule);
    }
}
