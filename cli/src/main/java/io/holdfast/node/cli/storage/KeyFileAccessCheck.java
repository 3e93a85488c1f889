package io.holdfast.node.cli.storage;

import io.holdfast.chunk.bucket.AccessKeySource;
import io.holdfast.node.cli.support.CliException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.util.Optional;
import java.util.Set;

/** Checks that a node can read a bucket's key. The bucket may be tested as root, while the node runs as another user. */
final class KeyFileAccessCheck {
    private KeyFileAccessCheck() {}

    /**
     * Checks a key that was not given with {@code --credentials}.
     *
     * @return a warning if the node needs this command's environment to find the key
     * @throws CliException if the key is the caller's and the node runs as another user
     */
    static Optional<String> check(AccessKeySource source, String caller, String nodeUser) {
        if (!source.isProcessSpecific()) {
            return Optional.empty();
        }
        if (!caller.equals(nodeUser)) {
            throw CliException.refused(
                    "The key would come from %s, but this command runs as %s and the node as %s. Nothing was changed."
                            .formatted(source.description(), caller, nodeUser),
                    "Put the key into a file and name it with --credentials, or run this as %s in the node's environment."
                            .formatted(nodeUser));
        }
        return Optional.of(
                "The node finds this key only if it runs as %s with the same environment and home folder. For a systemd service, use --credentials."
                        .formatted(caller));
    }

    /**
     * Checks a key file's owner and mode. Group permissions are assumed to apply to the node.
     *
     * @param nodeOwnedFile a file that the node's user owns
     * @return a warning if the key is world-readable
     * @throws CliException if the node cannot read the key
     */
    static Optional<String> check(Path key, Path nodeOwnedFile) throws IOException {
        UserPrincipal nodeUser = Files.getOwner(nodeOwnedFile);
        requireReachable(key, nodeUser);
        Set<PosixFilePermission> mode = Files.getPosixFilePermissions(key);
        String fix = "chown %s %s && chmod 600 %s".formatted(nodeUser.getName(), key, key);
        if (mode.contains(PosixFilePermission.OTHERS_READ)) {
            return Optional.of("Every user of this machine may read the key. To fix that: " + fix);
        }
        if (nodeUser.getName().equals("root")
                || nodeUser.equals(Files.getOwner(key))
                || mode.contains(PosixFilePermission.GROUP_READ)) {
            return Optional.empty();
        }
        throw CliException.refused(
                "The node's user %s may not read %s. Nothing was changed.".formatted(nodeUser.getName(), key),
                "Give it to that user, and run this again: " + fix);
    }

    private static void requireReachable(Path key, UserPrincipal nodeUser) throws IOException {
        for (Path folder = key.toRealPath().getParent(); folder != null; folder = folder.getParent()) {
            Set<PosixFilePermission> mode = Files.getPosixFilePermissions(folder);
            if (!nodeUser.getName().equals("root")
                    && !nodeUser.equals(Files.getOwner(folder))
                    && !mode.contains(PosixFilePermission.GROUP_EXECUTE)
                    && !mode.contains(PosixFilePermission.OTHERS_EXECUTE)) {
                throw CliException.refused(
                        "The node's user %s may not enter %s. Nothing was changed."
                                .formatted(nodeUser.getName(), folder),
                        "Move the key to a place such as /etc/holdfast/s3-key, and run this again.");
            }
        }
    }
}
