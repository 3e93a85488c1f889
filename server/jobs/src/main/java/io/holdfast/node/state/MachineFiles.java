package io.holdfast.node.state;

import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Source;
import java.util.List;

/**
 * The files that make a machine itself: its accounts, keys, disks and addresses. Plans and warm copies never put them onto the
 * client's other machine, which might not start or be reachable afterwards. Pure.
 */
public final class MachineFiles {
    private static final List<String> PATHS = List.of(
            "/boot",
            "/etc/crypttab",
            "/etc/fstab",
            "/etc/group",
            "/etc/gshadow",
            "/etc/hostname",
            "/etc/hosts",
            "/etc/machine-id",
            "/etc/netplan",
            "/etc/network",
            "/etc/NetworkManager",
            "/etc/passwd",
            "/etc/shadow",
            "/etc/ssh",
            "/etc/sysconfig/network",
            "/etc/sysconfig/network-scripts",
            "/etc/systemd/network");

    private MachineFiles() {}

    /** Whether a source has any of them, as {@code /} and {@code /etc} do, and {@code /etc/nginx} does not. */
    public static boolean areIn(String source) {
        return !Source.isNamed(source) && PATHS.stream().anyMatch(path -> ClientResource.overlap(path, source));
    }

    /** Whether a source has the client's data too, so that no application may start without it. */
    public static boolean isWholeMachine(String source) {
        return source.equals("/");
    }
}
