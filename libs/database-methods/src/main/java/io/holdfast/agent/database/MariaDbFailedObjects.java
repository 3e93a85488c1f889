package io.holdfast.agent.database;

import io.holdfast.agent.database.MariaDbScriptRunner.Failure;
import io.holdfast.agent.piece.JobFailed;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The objects that a restore could not create. The first ones fail the restore, unless its target says to skip them. */
final class MariaDbFailedObjects {
    private final String target;
    private final boolean skipFailed;
    private final Map<MariaDbObject, Failure> failures = new LinkedHashMap<>();

    MariaDbFailedObjects(String target, boolean skipFailed) {
        this.target = target;
        this.skipFailed = skipFailed;
    }

    boolean shouldSkip() {
        return skipFailed;
    }

    void add(Map<MariaDbObject, Failure> newFailures) throws JobFailed {
        newFailures.forEach(failures::putIfAbsent);
        if (!skipFailed && !failures.isEmpty()) {
            throw new ObjectFailed(
                    "Nothing was restored into database %s: cannot create %s. Remove the cause, or add ?%s to the target to restore the rest"
                            .formatted(target, NameListFormat.abbreviate(descriptions()), RestoreUndoLog.SKIP_FAILED));
        }
    }

    List<MariaDbObject> objects() {
        return List.copyOf(failures.keySet());
    }

    /** Each object with its error, which names the target in place of the staging database. */
    List<String> descriptions() {
        return failures.entrySet().stream()
                .map(one -> one.getKey() + " (" + one.getValue() + ")")
                .map(text -> String.join(target, text.split("holdfast_new_\\p{XDigit}+", -1)))
                .toList();
    }
}
