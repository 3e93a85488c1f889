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
    private static final String KEY_PREFIX = "absent.";

    /** The progress of rebuilding the member's share of the chunks. */
    public enum State {
        /** The rebuild starts once the member has been absent for {@link DeviceResource#rebuildAfter}. */
        WAITING,
        /** The rebuild cannot start. */
        BLOCKED,
        /** The rebuild has started or finished: the pool runs without this member, though the device lists it. */
        EVICTED,
        /** The rebuild has finished, and the member is reachable again with its old store. */
        RETURNED;

        /** Returns the lower-case name that is stored in the resource. */
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Whether future pool maps exclude this member. */
    public boolean isEvicted() {
        return state == State.EVICTED || state == State.RETURNED;
    }

    /**
     * Reads the absent members from a pool resource, sorted by node.
     *
     * @throws FormatException if a field is invalid
     */
    public static List<AbsentMember> of(Resource pool) {
        return new TreeMap<>(pool.info())
                .entrySet().stream()
                        .filter(field -> field.getKey().startsWith(KEY_PREFIX))
                        .map(field -> parse(field.getKey(), field.getValue()))
                        .toList();
    }

    private static AbsentMember parse(String key, String text) {
        String[] words = text.split(" ", 3);
        try {
            return new AbsentMember(
                    key.substring(KEY_PREFIX.length()),
                    State.valueOf(words[0].toUpperCase(Locale.ROOT)),
                    Instant.parse(words.length > 1 ? words[1] : ""),
                    words.length > 2 ? words[2] : "");
        } catch (IllegalArgumentException | DateTimeParseException _) {
            throw new FormatException("pool, info '" + key + "'", text, "STATE TIME [REASON]");
        }
    }

    /** Returns a copy of a resource from {@link PoolResource#toResource} that lists these absent members. */
    public static Resource addTo(Resource pool, List<AbsentMember> members) {
        Map<String, String> info = new TreeMap<>(pool.info());
        for (AbsentMember member : members) {
            info.put(
                    KEY_PREFIX + member.node,
                    (member.state.word() + " " + member.since + " " + member.obstacle).strip());
        }
        return ResourceInfo.newResource(pool.id(), pool.type(), pool.name(), info);
    }
}
