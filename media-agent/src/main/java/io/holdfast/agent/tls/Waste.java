package io.holdfast.agent.tls;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tells a {@link Flood} from a crowd: it is one when in a minute somebody had to wait, and {@value #FLOOD} connections that
 * were let in have come to nothing. Times are nanoseconds. For one port, and one thread.
 */
final class Waste {
    static final int FLOOD = 300;

    /** For so long after its end a flood is still named. */
    static final Duration NAMED = Duration.ofMinutes(10);

    private static final long MINUTE = Duration.ofMinutes(1).toNanos();

    private final int port;
    private final List<One> wasted = new ArrayList<>();
    private long since;
    private boolean waited;
    private boolean told;
    private @Nullable Flood flood;
    private long floodAt;

    private record One(Source from, String who) {}

    Waste(int port, long now) {
        this.port = port;
        this.since = now;
    }

    void somebodyWaits(long now) {
        turn(now);
        waited = true;
    }

    /**
     * A connection has come to nothing.
     *
     * @param who empty when that is not known
     * @return the flood, once in each minute of it
     */
    Optional<Flood> add(Source from, String who, long now) {
        turn(now);
        if (told) {
            floodAt = now;
            return Optional.empty();
        }
        if (wasted.size() == FLOOD) {
            wasted.removeFirst();
        }
        wasted.add(new One(from, who));
        if (!waited || wasted.size() < FLOOD) {
            return Optional.empty();
        }
        return begin(new Flood(port, from(), who()), now);
    }

    /** A peer floods on the connections that it has. @return the same as {@link #add} */
    Optional<Flood> name(Source from, String who, long now) {
        turn(now);
        floodAt = now;
        return told ? Optional.empty() : begin(new Flood(port, from.address(), who), now);
    }

    private Optional<Flood> begin(Flood begun, long now) {
        told = true;
        floodAt = now;
        flood = begun;
        return Optional.of(begun);
    }

    Optional<Flood> flood(long now) {
        return Optional.ofNullable(flood).filter(_ -> now - floodAt < NAMED.toNanos());
    }

    private void turn(long now) {
        if (now - since >= MINUTE) {
            since = now;
            wasted.clear();
            waited = false;
            told = false;
        }
    }

    /** The narrowest that two in three come from. */
    private String from() {
        Map.Entry<String, Long> address = most(wasted, one -> one.from.address());
        if (3 * address.getValue() >= 2 * FLOOD) {
            return address.getKey();
        }
        for (Function<Source, String> width :
                List.<Function<Source, String>>of(Source::network, Source::wider)) {
            Map.Entry<String, Long> network = most(wasted, one -> width.apply(one.from));
            if (3 * network.getValue() >= 2 * FLOOD) {
                return "several addresses of " + network.getKey();
            }
        }
        return address.getKey() + " and addresses of other networks";
    }

    private String who() {
        List<One> named = wasted.stream().filter(one -> !one.who.isEmpty()).toList();
        if (named.isEmpty()) {
            return "";
        }
        Map.Entry<String, Long> who = most(named, One::who);
        return 3 * who.getValue() >= FLOOD ? who.getKey() : "";
    }

    private static Map.Entry<String, Long> most(List<One> all, Function<One, String> by) {
        return all.stream()
                .collect(Collectors.groupingBy(by, Collectors.counting()))
                .entrySet()
                .stream()
                .max(Map.Entry.comparingByValue())
                .orElseThrow();
    }
}
