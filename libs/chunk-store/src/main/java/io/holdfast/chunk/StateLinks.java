package io.holdfast.chunk;

import java.time.Instant;
import java.util.List;

/**
 * Where a root stands among the states of a continuous job.
 *
 * @param since when its state was taken
 * @param until when that was last seen unchanged
 * @param earlier oldest first. The last is the state just before, and the others shorten a search
 */
public record StateLinks(Instant since, Instant until, List<Link> earlier) {

    /** The root of an earlier state. */
    public record Link(Instant since, Reference root) {}

    public StateLinks {
        earlier = List.copyOf(earlier);
    }
}
