package io.holdfast.standard;

import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * A pool member that has stopped answering or whose store has failed, as the leader records it in the pool's resource. It is no part of {@link PoolResource},
 * on which all members must agree.
 *
 * @param node the member's id
 * @param since when a leader first missed it
 * @param obstacle for {@link State#BLOCKED}, what prevents the rebuild and what to do about it; otherwise empty
 */
public record AbsentMember(String node, State state, Instant since, String obstacle) {
    private static final String KEY = "absent.";

    /** How far the rebuild of its share is. */
    public enum State {
        /** It begins when the member has been away for {@link DeviceResource#rebuildAfter}. */
        WAITING,
        /** It cannot begin. */
        BLOCKED,
        /** It has begun or ended: the pool goes on without this member, although its device names it. */
        EVICTED,
        /** It has ended, and the member answers again with its old store. */
        RETURNED;

        /** As it is stored. */
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Whether the pool's next maps leave it out. */
    public boolean isEvicted() {
        return state == State.EVICTED || state == State.RETURNED;
    }

    /** Those of a pool's resource, by node. @throws FormatException naming the key */
    public static List<AbsentMember> of(Resource pool) {
        return new TreeMap<>(pool.info())
                .entrySet().stream()
                        .filter(field -> field.getKey().startsWith(KEY))
                        .map(field -> parse(field.getKey(), field.getValue()))
                        .toList();
    }

    private static AbsentMember parse(String key, String text) {
        String[] words = text.split(" ", 3);
        try {
            return new AbsentMember(
                    key.substring(KEY.length()),
                    State.valueOf(words[0].toUpperCase(Locale.ROOT)),
                    Instant.parse(words.length > 1 ? words[1] : ""),
                    words.length > 2 ? words[2] : "");
        } catch (IllegalArgumentException | DateTimeParseException _) {
            throw new FormatException("pool, info '" + key + "'", text, 0, "STATE TIME [REASON]");
        }
    }

    /** A resource from {@link PoolResource#toResource}, with these members added. */
    public static Resource addTo(Resource pool, List<AbsentMember> members) {
        Map<String, String> info = new TreeMap<>(pool.info());
        for (AbsentMember one : members) {
            info.put(
                    KEY + one.node,
                    (one.state.word() + " " + one.since + " " + one.obstacle).strip());
        }
        return ResourceInfo.resource(pool.id(), pool.type(), pool.name(), info);
    }
}
