package io.holdfast.chunk;

import java.util.List;

/**
 * What a backup of files left out on purpose. A path that is in neither the backup, nor this, nor its omissions did not exist.
 *
 * @param patterns exclude patterns, anchored at the backup's root
 * @param caches whether folders with a {@code CACHEDIR.TAG} were left out
 * @param largerThan the size in bytes above which files were left out; 0 for no limit
 * @param skipped paths that were left out for a reason that their name does not show
 */
public record Exclusions(List<String> patterns, boolean caches, long largerThan, List<Omission> skipped) {
    public Exclusions {
        patterns = List.copyOf(patterns);
        skipped = List.copyOf(skipped);
    }
}
