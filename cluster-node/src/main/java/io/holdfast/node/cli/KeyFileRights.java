package io.holdfast.node.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.util.Optional;
import java.util.Set;

/** Who can read the file with a bucket's key. Root tries the bucket with it, but the node runs as another user. */
final class KeyFileRights {
    private KeyFileRights() {}

    /**
     * Judges by owner and mode; a right of the group is taken to be meant for the node.
     *
     * @param ofNode a file that the node's user owns
     * @return a warning, when everybody can read the key
     * @throws Problem when the node cannot
     */
    static Optional<String> check(Path key, Path ofNode) throws IOException {
        UserPrincipal node = Files.getOwner(ofNode);
        Set<PosixFilePermission> mode = Files.getPosixFilePermissions(key);
        String mend = "chown %s %s && chmod 600 %s".formatted(node.getName(), key, key);
        if (mode.contains(PosixFilePermission.OTHERS_READ)) {
            return Optional.of("Every user of this machine may read the key. To end that: " + mend);
        }
        if (node.getName().equals("root")
                || node.equals(Files.getOwner(key))
                || mode.contains(PosixFilePermission.GROUP_READ)) {
            return Optional.empty();
        }
        throw new Problem(
                ExitCode.REFUSED,
                "The node's user %s may not read %s. Nothing was changed."
                        .formatted(node.getName(), key),
                "Give it to that user, and run this again: " + mend);
    }
}
