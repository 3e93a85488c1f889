package io.holdfast.harness.checker;

import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Decides whether the calls on one object can be put in an order that respects real time and the object's model. This is Wing and
 * Gong's search, with Lowe's cache of the configurations that were tried.
 */
final class Linearizability {
    private Linearizability() {}

    /**
     * A call on an object with states of type S.
     *
     * @param end {@link #NEVER} if the outcome is unknown: the call takes effect at any time after its start, or not at all
     * @param step the state after the call; empty if the call cannot have had its result in the given state
     */
    record Call<S>(long start, long end, Function<S, Optional<S>> step) {
        static final long NEVER = Long.MAX_VALUE;
    }

    private record Configuration<S>(BitSet done, S state) {}

    /** Returns UNKNOWN after {@code limit} configurations. */
    static <S> Verdict check(S initial, List<Call<S>> calls, int limit) {
        Set<Configuration<S>> seen = new HashSet<>();
        Deque<Configuration<S>> open = new ArrayDeque<>(List.of(new Configuration<>(new BitSet(), initial)));
        while (!open.isEmpty()) {
            if (seen.size() > limit) {
                return Verdict.UNKNOWN;
            }
            Configuration<S> now = open.pop();
            // The next call must have started before every remaining call ended.
            long deadline = Call.NEVER;
            for (int i = now.done().nextClearBit(0);
                    i < calls.size();
                    i = now.done().nextClearBit(i + 1)) {
                deadline = Math.min(deadline, calls.get(i).end());
            }
            if (deadline == Call.NEVER) {
                return Verdict.VALID;
            }
            for (int i = now.done().nextClearBit(0);
                    i < calls.size();
                    i = now.done().nextClearBit(i + 1)) {
                Call<S> call = calls.get(i);
                Optional<S> state = call.start() <= deadline ? call.step().apply(now.state()) : Optional.empty();
                if (state.isPresent()) {
                    BitSet done = (BitSet) now.done().clone();
                    done.set(i);
                    Configuration<S> next = new Configuration<>(done, state.get());
                    if (seen.add(next)) {
                        open.push(next);
                    }
                }
            }
        }
        return Verdict.INVALID;
    }
}
