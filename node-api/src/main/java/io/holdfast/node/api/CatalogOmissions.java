package io.holdfast.node.api;

import io.holdfast.standard.Continuous;
import java.util.Map;
import java.util.Optional;

/**
 * Reads what a backup is missing from its catalog row. Used if the manifest lists no omissions, as before release 0.4.
 *
 * @param type the backup's type, such as {@code files/full}
 * @param fields the row's optional fields
 */
public record CatalogOmissions(String type, Map<String, String> fields) {
    /** A warning, if files were left out. The row does not say which. */
    public Optional<String> warning() {
        return nonZeroCount("leftOut")
                .map(count ->
                        "The backup is incomplete: its job left out %s of its files and folders, which may be among those asked for%s"
                                .formatted(count, jobHint()));
    }

    /** Returns a note if the job had other warnings. WAL jobs are exempt: their warnings only say how they ended. */
    public Optional<String> note() {
        return nonZeroCount("warnings")
                .filter(_ -> warning().isEmpty() && !fields.containsKey("lacks") && !Continuous.isType(type))
                .map(_ -> "The backup was made with warnings" + jobHint());
    }

    private Optional<String> nonZeroCount(String field) {
        return Optional.ofNullable(fields.get(field)).filter(count -> !count.equals("0"));
    }

    private String jobHint() {
        return fields.containsKey("job") ? "; see: holdfast jobs " + fields.get("job") : "";
    }
}
