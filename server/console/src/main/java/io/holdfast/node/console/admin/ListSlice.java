package io.holdfast.node.console.admin;

import java.util.List;

/** The part of a long list that a page shows. */
public record ListSlice<T>(List<T> rows, int offset, int total) {
    static final int PAGE_SIZE = 50;

    /** Returns the slice at an offset from the URL; the first slice if that offset is invalid. */
    public static <T> ListSlice<T> of(List<T> all, String offsetText) {
        int offset = offsetText.matches("[0-9]{1,9}") && Integer.parseInt(offsetText) < all.size()
                ? Integer.parseInt(offsetText)
                : 0;
        return new ListSlice<>(all.subList(offset, Math.min(all.size(), offset + PAGE_SIZE)), offset, all.size());
    }

    public int nextOffset() {
        return offset + rows.size();
    }
}
