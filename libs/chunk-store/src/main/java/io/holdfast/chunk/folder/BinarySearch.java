package io.holdfast.chunk.folder;

import java.util.function.IntPredicate;

/** Binary search over numbers. */
final class BinarySearch {
    private BinarySearch() {}

    /** Returns the first index in {@code [from, to)} that satisfies a monotonic predicate, or {@code to} if none does. */
    static int firstMatch(int from, int to, IntPredicate test) {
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
