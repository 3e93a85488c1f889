package io.holdfast.agent.files;

import io.holdfast.chunk.ManifestEntry;

/**
 * Counts the restored files that give their user extra privileges. In a compromised client's piece, they could give an attacker
 * access to the restoring machine.
 *
 * @param programs files with set-uid, set-gid or capabilities
 * @param devices block and character devices
 */
public record PrivilegedFileCounts(long programs, long devices) {
    static final PrivilegedFileCounts NONE = new PrivilegedFileCounts(0, 0);

    static final int SET_UID_OR_GID = 06000;
    static final String CAPABILITY_XATTR = "security.capability";

    /** Returns the counts with {@code entry} added, if it is privileged. */
    PrivilegedFileCounts plus(ManifestEntry entry) {
        return switch (entry.type()) {
            case FILE -> isPrivileged(entry) ? new PrivilegedFileCounts(programs + 1, devices) : this;
            case CHARACTER_DEVICE, BLOCK_DEVICE -> new PrivilegedFileCounts(programs, devices + 1);
            case DIRECTORY, SYMLINK, FIFO, SOCKET -> this;
        };
    }

    private static boolean isPrivileged(ManifestEntry file) {
        return (file.attributes().mode() & SET_UID_OR_GID) != 0
                || file.attributes().xattrs().containsKey(CAPABILITY_XATTR);
    }

    /** Returns the operator's notice for an untrusted piece; empty if both counts are zero. */
    String caution() {
        if (equals(NONE)) {
            return "";
        }
        return "The backup is from another machine or a revoked client, and contains %s%s with set-uid, set-gid or capabilities, and %s%s: keep users out of the target unless you trust it"
                .formatted(
                        programs, programs == 1 ? " file" : " files", devices, devices == 1 ? " device" : " devices");
    }
}
