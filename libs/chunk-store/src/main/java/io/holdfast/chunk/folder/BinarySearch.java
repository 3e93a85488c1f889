package io.holdfast.chunk.folder;

import java.util.function.IntPredicate;

/** Binary search over numbers. */
final class BinarySearch {
    private BinarySearch() {}

    /** The first of {@code [from, to)} that passes a test which all after it pass as well; {@code to} for none. */
    static int first(int from, int to, IntPredicate test) {
        int low = from;
        int high = to;
        while (low < high) {
            int middle = low + high >>> 1;
            if (test.test(middle)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }
}
