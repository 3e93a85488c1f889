package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * What one run of the application of {@link ShopKillsIT} found at its start, and what it wrote. Times are seconds since 1970.
 *
 * @param found the uploads that each source had
 */
record ShopJournal(Map<String, Set<String>> found, List<Write> writes) {
    /** @param acknowledged infinite if the application was killed first */
    record Write(String source, boolean adds, String upload, double began, double acknowledged) {}

    static ShopJournal read(Path file) throws IOException {
        Map<String, Set<String>> found = new HashMap<>();
        List<Write> writes = new ArrayList<>();
        for (String line : Files.readAllLines(file)) {
            List<String> words = List.of((line.startsWith("found") ? line : line + " Infinity").split(" ", 0));
            if (words.getFirst().equals("found")) {
                found.put(words.get(1), Set.copyOf(words.subList(2, words.size())));
            } else {
                writes.add(new Write(
                        words.get(1),
                        words.getFirst().equals("add"),
                        words.get(2),
                        Double.parseDouble(words.get(3)),
                        Double.parseDouble(words.get(4))));
            }
        }
        return new ShopJournal(found, writes);
    }

    Set<String> found(String source) {
        return Objects.requireNonNull(found.get(source), source);
    }

    /**
     * The times between which a source was as it was later found, upload by upload.
     *
     * @param newestKept when the last write that it must have had began
     * @param oldestLost when the first write that it lacks was acknowledged
     * @param oldestLostAddition the same without removals
     */
    record Span(double newestKept, double oldestLost, double oldestLostAddition) {}

    /**
     * Dates a source's later content. An upload that came and went, and is absent, may be from before or after, and so counts only
     * if it should be there at {@code moment}.
     */
    Span date(String source, Set<String> later, double moment) {
        Map<String, Write> added = new HashMap<>();
        Map<String, Write> removed = new HashMap<>();
        writes.stream()
                .filter(write -> write.source().equals(source))
                .forEach(write -> (write.adds() ? added : removed).put(write.upload(), write));
        Set<String> known = new HashSet<>(found(source));
        known.addAll(added.keySet());
        assertThat(Sets.difference(later, known))
                .as("never written to " + source)
                .isEmpty();
        double kept = Double.NEGATIVE_INFINITY;
        double lost = Double.POSITIVE_INFINITY;
        double lostAddition = Double.POSITIVE_INFINITY;
        for (String upload : known) {
            Write add = added.getOrDefault(upload, new Write(source, true, upload, 0, 0));
            Write removal = removed.get(upload);
            if (later.contains(upload)) {
                kept = Math.max(kept, add.began());
                lost = removal == null ? lost : Math.min(lost, removal.acknowledged());
            } else if (removal != null && removal.began() < moment) {
                kept = Math.max(kept, removal.began());
            } else {
                lostAddition = Math.min(lostAddition, add.acknowledged());
            }
        }
        return new Span(kept, Math.min(lost, lostAddition), lostAddition);
    }
}
