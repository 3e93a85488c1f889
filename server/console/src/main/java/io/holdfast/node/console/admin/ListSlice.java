package io.holdfast.node.console.admin;

import java.util.List;

/** The part of a long list that a page shows. */
public record ListSlice<T>(List<T> shown, int from, int total) {
    static final int EACH = 50;

    /** Returns the slice at an offset from the URL; the first slice if that offset is invalid. */
    public static <T> ListSlice<T> of(List<T> all, String place) {
        int from =
                place.matches("[0-9]{1,9}") && Integer.parseInt(place) < all.size()
                        ? Integer.parseInt(place)
                        : 0;
        return new ListSlice<>(
                all.subList(from, Math.min(all.size(), from + EACH)), from, all.size());
    }

    public int end() {
        return from + shown.size();
    }
}
