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
    static final Duration WINDOW = Duration.ofMinutes(5);

    /** Refusals per user and address that get an entry of their own. */
    static final int MAX_ENTRIES_PER_SENDER = 5;

    /** Distinct pairs of user and address that are tracked per action. */
    static final int MAX_SENDERS = 10;

    private final Map<String, Map<Sum, Integer>> countsByAction = new HashMap<>();

    /** The key under which refusals are aggregated. */
    record Sum(String who, String action, Origin origin) {}

    /**
     * Counts a refusal.
     *
     * @return the aggregate to add it to, or empty if it gets its own entry
     */
    Optional<Sum> count(Deed deed, Origin origin) {
        Map<Sum, Integer> senders = countsByAction.computeIfAbsent(deed.action(), _ -> new HashMap<>());
        Sum sender = new Sum(deed.who(), deed.action(), origin);
        if (!senders.containsKey(sender) && senders.size() >= MAX_SENDERS) {
            return Optional.of(new Sum("(several)", deed.action(), Origin.NONE));
        }
        return senders.merge(sender, 1, Integer::sum) > MAX_ENTRIES_PER_SENDER ? Optional.of(sender) : Optional.empty();
    }
}
