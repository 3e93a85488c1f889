package io.holdfast.agent.files;

import io.holdfast.chunk.ManifestEntry;

/** A file that a restore has to write; compared by identity. */
final class FileToRestore {
    private final TreePath at;
    private final ManifestEntry entry;

    FileToRestore(TreePath at, ManifestEntry entry) {
        this.at = at;
        this.entry = entry;
    }

    TreePath at() {
        return at;
    }

    byte[] path() {
        return at.bytes();
    }

    ManifestEntry entry() {
        return entry;
    }
}
