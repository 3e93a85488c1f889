package io.holdfast.node.api;

import java.util.List;

/**
 * The predicted impact of configuration changes.
 *
 * @param refused changes that would be rejected; if there is one, none is applied
 * @param ending data that its policy would no longer keep a week from now, and keeps today
 * @param stopped names of clients that would no longer be backed up by schedule
 * @param unreachable endpoints in use that could no longer be reached while DR is active
 * @param dropped folders that would be in no backup any more, each with its client, as in {@code /srv of client db1}
 * @param locked policies that would irreversibly lock the backups created under them
 * @param weaker reductions in protection that can be reverted without loss; one sentence each
 */
public record ForecastView(
        List<Refusal> refused,
        List<Ending> ending,
        List<String> stopped,
        List<String> unreachable,
        List<String> dropped,
        List<String> locked,
        List<String> weaker) {
    /** The forecast for harmless changes. */
    public static final ForecastView NOTHING =
            new ForecastView(List.of(), List.of(), List.of(), List.of(), List.of(), List.of(), List.of());

    public ForecastView {
        refused = List.copyOf(refused);
        ending = List.copyOf(ending);
        stopped = List.copyOf(stopped);
        unreachable = List.copyOf(unreachable);
        dropped = List.copyOf(dropped);
        locked = List.copyOf(locked);
        weaker = List.copyOf(weaker);
    }

    /**
     * A change that would be refused.
     *
     * @param resource its type and name
     * @param message why
     * @param next what to do about it
     */
    public record Refusal(String resource, String message, String next) {}

    /**
     * Pieces of one client that would expire, at one site at least.
     *
     * @param client its name
     * @param pieces how many
     * @param oldest when the first of them was backed up
     * @param newest when the last was
     */
    public record Ending(String client, int pieces, Moment oldest, Moment newest) {}
}
