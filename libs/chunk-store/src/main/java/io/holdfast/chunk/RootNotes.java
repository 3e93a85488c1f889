package io.holdfast.chunk;

import java.util.List;
import java.util.Optional;

/**
 * Backup metadata in the root node of a manifest. Releases before 0.4 wrote none.
 *
 * @param treeMethods the packages that fetched remote trees, each as {@code NAME VERSION}
 * @param exclusions empty if unknown, as for an import
 */
public record RootNotes(List<Omission> omissions, List<String> treeMethods, Optional<Exclusions> exclusions) {
    /** The notes of a whole backup without remote trees. */
    public static final RootNotes NONE = new RootNotes(List.of(), List.of(), Optional.empty());
}
