package io.holdfast.agent.disk;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The rule that lets QEMU under AppArmor connect to the sockets at which the agent serves disks. libvirt derives none from a
 * backing file's address, and reads the rule at each start of a guest.
 *
 * <p>The rule holds for every guest. So the sockets are in a folder that only root can write, where no guest can replace
 * another's, and a disk is served only to whoever knows its backup's id.
 *
 * @param folder AppArmor's configuration
 */
record AppArmorRule(Path folder) {
    static final AppArmorRule OF_HOST = new AppArmorRule(Path.of("/etc/apparmor.d"));
    static final Path SOCKET_FOLDER = LibvirtHost.STATE_FOLDER;

    private static final String RULE = SOCKET_FOLDER + "/holdfast-*.sock rw,";
    private static final String COMMENT = "# Lets a guest start from its backup in Holdfast.";

    /** Adds the rule unless it is there. A failure is only logged, since the disks can still be written first. */
    void install(JobMonitor monitor) {
        try {
            synchronized (AppArmorRule.class) {
                Path file = file();
                String text = Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
                if (text.contains(RULE)) {
                    return;
                }
                Files.createDirectories(file.resolveSibling(""));
                DurableFile.write(
                        file, String.join("\n", text, COMMENT, RULE, "").getBytes(StandardCharsets.ISO_8859_1));
                monitor.say("AppArmor", "added to %s: %s".formatted(file, RULE));
            }
        } catch (IOException e) {
            monitor.say("AppArmor", "cannot add the rule '%s': %s".formatted(RULE, ErrorText.of(e)));
        }
    }

    /** Newer releases of libvirt include a folder for such rules, and older ones a file for the site's own. */
    private Path file() throws IOException {
        return Files.readString(folder.resolve("abstractions/libvirt-qemu"), StandardCharsets.ISO_8859_1)
                        .contains("<abstractions/libvirt-qemu.d>")
                ? folder.resolve("abstractions/libvirt-qemu.d/holdfast")
                : folder.resolve("local/abstractions/libvirt-qemu");
    }
}
