package io.holdfast.node.api;

import io.holdfast.standard.Site;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The sites and vaults that have a backup, by name.
 *
 * @param unknown those that may have it: a site that does not answer, or a vault whose content the leader has not seen
 */
public record Copies(List<String> known, List<String> unknown) {

    private static final String KNOWN_FIELD = "copies";
    private static final String UNKNOWN_FIELD = "copiesUnknown";

    public Copies {
        known = List.copyOf(known);
        unknown = List.copyOf(unknown);
    }

    /** Empty for a backup that was listed by an older node, or from a bare store. */
    public static Optional<Copies> of(PieceView backup) {
        Map<String, String> fields = backup.optional();
        return Optional.ofNullable(fields.get(KNOWN_FIELD))
                .map(known -> new Copies(split(known), split(fields.getOrDefault(UNKNOWN_FIELD, ""))));
    }

    private static List<String> split(String names) {
        return names.isEmpty() ? List.of() : List.of(names.split(",", -1));
    }

    /** Returns the backup with these copies among its optional fields. */
    public PieceView addTo(PieceView backup) {
        Map<String, String> fields = new TreeMap<>(backup.optional());
        fields.put(KNOWN_FIELD, String.join(",", known));
        fields.put(UNKNOWN_FIELD, String.join(",", unknown));
        fields.remove(UNKNOWN_FIELD, "");
        return backup.withOptional(fields);
    }

    /** Returns a text like {@code local, dr, shelf unknown}. */
    public String words() {
        return known.isEmpty() && unknown.isEmpty() ? "none" : words(_ -> true);
    }

    /** Like {@link #words()}, without the sites; empty if no vault may have the backup. */
    public String vaultWords() {
        return words(name -> !name.equals(Site.LOCAL.word()) && !name.equals(Site.DR.word()));
    }

    private String words(Predicate<String> isShown) {
        return Stream.concat(
                        known.stream().filter(isShown),
                        unknown.stream().filter(isShown).map(name -> name + " unknown"))
                .collect(Collectors.joining(", "));
    }
}
