package io.holdfast.chaos.lifecycle;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Removes steps from a failing sequence while a like violation remains. Each try costs a cluster. */
final class Shortener {
    private final Violation violation;
    private final Function<List<Step>, List<Violation>> play;
    private final int maxTries;
    private final Set<List<Step>> tried = new HashSet<>();
    private List<Step> shortest;

    private Shortener(List<Step> steps, Violation violation, int maxTries, Function<List<Step>, List<Violation>> play) {
        this.violation = violation;
        this.play = play;
        this.maxTries = maxTries;
        shortest = steps.subList(0, violation.step());
    }

    static List<Step> shorten(
            List<Step> steps, Violation violation, int maxTries, Function<List<Step>, List<Violation>> play) {
        return new Shortener(steps, violation, maxTries, play).search();
    }

    private List<Step> search() {
        attempt(shortest.stream()
                .filter(step -> step.client() == null || step.client() == violation.client())
                .toList());
        int before;
        do {
            before = shortest.size();
            for (int length = before / 2; length > 0; length /= 2) {
                removeRanges(length);
            }
        } while (shortest.size() < before);
        return shortest;
    }

    private void removeRanges(int length) {
        int from = 0;
        while (from < shortest.size()) {
            List<Step> rest = new ArrayList<>(shortest);
            rest.subList(from, Math.min(from + length, rest.size())).clear();
            if (!attempt(rest)) {
                // Pairs such as "split heal" can only go together, at whatever offset.
                from += length <= 3 ? 1 : length;
            }
        }
    }

    private boolean attempt(List<Step> candidate) {
        List<Step> steps = Sequences.withoutImpossible(candidate);
        if (steps.stream().noneMatch(step -> step.client() == violation.client())
                || steps.equals(shortest)
                || tried.size() >= maxTries
                || !tried.add(steps)) {
            return false;
        }
        Optional<Violation> again =
                play.apply(steps).stream().filter(violation::isLike).findFirst();
        again.ifPresent(found -> shortest = steps.subList(0, found.step()));
        return again.isPresent();
    }
}
