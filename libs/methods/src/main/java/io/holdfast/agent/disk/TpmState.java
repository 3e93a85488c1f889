package io.holdfast.agent.disk;

import io.holdfast.agent.stream.StoredDump;
import io.holdfast.common.DurableFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * The restored state of an emulated TPM.
 *
 * @param target where libvirt looks for it, by the guest's UUID. libvirt gives it to swtpm's user when the guest starts
 */
record TpmState(Path restored, Path target) {
    /** Returns the instruction for doing {@link #install} by hand. */
    String instruction() {
        return "Before you start the guest, move its TPM state %s to %s".formatted(restored, target);
    }

    /** Moves the state file to its target. A former state is kept, since the former disks may need it. */
    void install(StoredDump stored) throws IOException {
        createFolder(target.resolveSibling(""));
        if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
            Path former = Files.move(target, formerPath(target, stored.job().toString()));
            stored.monitor().say("libvirt", "the former TPM state is kept as " + former);
        }
        DurableFile.writePrivate(target, Files.readAllBytes(restored));
        Files.delete(restored);
    }

    /** Where a job keeps the state that it replaces. */
    static Path formerPath(Path target, String job) {
        return Path.of(target + ".before-" + job);
    }

    /** Creates folders that swtpm's user can enter, whatever the agent's umask. */
    private static void createFolder(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            createFolder(path.resolveSibling(""));
            Files.setPosixFilePermissions(Files.createDirectory(path), PosixFilePermissions.fromString("rwx--x--x"));
            DurableFile.syncParent(path);
        }
    }
}
