package io.holdfast.node.audit;

import io.holdfast.node.api.Origin;
import io.holdfast.standard.Deed;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Decides which refusals in one time window get their own audit entry, and which are summed. Limits are per action, so a flood of
 * wrong passwords cannot hide a refused deletion. Pure; not thread-safe.
 */
final class RefusalAggregator {
    /** The span. */
    static final Duration SPAN = Duration.ofMinutes(5);

    /** Of one person from one address, so many get an entry each. */
    static final int EACH = 5;

    /** So many pairs of person and address are told apart. */
    static final int SENDERS = 10;

    private final Map<String, Map<Sum, Integer>> byAction = new HashMap<>();

    /** What the refusals of one sum have in common. */
    record Sum(String who, String action, Origin origin) {}

    /** Counts a refusal. @return the sum that it goes into; empty when it gets an entry */
    Optional<Sum> count(Deed deed, Origin origin) {
        Map<Sum, Integer> senders = byAction.computeIfAbsent(deed.action(), _ -> new HashMap<>());
        Sum sender = new Sum(deed.who(), deed.action(), origin);
        if (!senders.containsKey(sender) && senders.size() >= SENDERS) {
            return Optional.of(new Sum("(several)", deed.action(), Origin.NONE));
        }
        return senders.merge(sender, 1, Integer::sum) > EACH
                ? Optional.of(sender)
                : Optional.empty();
    }
}
