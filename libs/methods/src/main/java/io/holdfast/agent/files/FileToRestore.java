package io.holdfast.agent.files;

import io.holdfast.chunk.ManifestEntry;

/** A file that a restore has to write; compared by identity. */
final class FileToRestore {
    private final TreePath treePath;
    private final ManifestEntry entry;

    FileToRestore(TreePath treePath, ManifestEntry entry) {
        this.treePath = treePath;
        this.entry = entry;
    }

    TreePath treePath() {
        return treePath;
    }

    byte[] path() {
        return treePath.bytes();
    }

    ManifestEntry entry() {
        return entry;
    }
}
