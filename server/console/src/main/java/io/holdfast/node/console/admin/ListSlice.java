package io.holdfast.node.console.admin;

import java.util.List;

/**
 * The part of a long list that a page shows.
 *
 * @param from how many rows come before it
 */
public record ListSlice<T>(List<T> shown, int from, int total) {
    static final int EACH = 50;

    /** The rows from a place that an address names; from the first, when there is no such place. */
    public static <T> ListSlice<T> of(List<T> all, String place) {
        int from =
                place.matches("[0-9]{1,9}") && Integer.parseInt(place) < all.size()
                        ? Integer.parseInt(place)
                        : 0;
        return new ListSlice<>(
                all.subList(from, Math.min(all.size(), from + EACH)), from, all.size());
    }

    /** The place after them. */
    public int end() {
        return from + shown.size();
    }
}
