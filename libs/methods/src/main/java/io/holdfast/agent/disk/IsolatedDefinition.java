package io.holdfast.agent.disk;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.StoredDump;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Reduces a guest's definition to a copy that can reach neither the host's files and devices nor any network. The definition may
 * be malicious, so what is not on an allow-list is removed.
 */
final class IsolatedDefinition {
    /** The children that each element keeps, parents first. Those below the others name nothing of the host. */
    private static final List<Map.Entry<String, String>> ALLOWED = List.of(
            Map.entry(".", "name uuid memory vcpu os features cpu clock on_reboot devices"),
            Map.entry("os", "type firmware loader kernel initrd dtb cmdline boot"),
            Map.entry("cpu", "model vendor topology feature"),
            Map.entry("devices", "disk controller interface tpm"),
            Map.entry("devices/disk", "source target boot serial wwn address blockio"),
            Map.entry("devices/controller", "model target master address"),
            Map.entry("devices/interface", "mac model address"),
            Map.entry("devices/tpm", "backend"),
            Map.entry("devices/tpm/backend", "active_pcr_banks"));

    /** Where distributions install firmware, which every user may read. */
    private static final Path PUBLIC_FOLDER = Path.of("/usr/share");

    /** The link is down, and would only lead to the discard port of the loopback interface. */
    private static final String NO_NETWORK =
            "<source address='127.0.0.1' port='9'><local address='127.0.0.1' port='0'/></source><link state='down'/>";

    private static final String X86_DEVICES = "<video><model type='vga'/></video><panic/>";
    private static final String OTHER_DEVICES = "<video><model type='virtio'/></video>";
    private static final String ADDED_DEVICES = "<serial type='null'/><memballoon model='none'/>"
            + "<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>";

    private IsolatedDefinition() {}

    /**
     * @param overlays the qcow2 file of each disk
     * @throws JobFailed if an untrusted guest boots from a file of the host
     */
    static void apply(GuestDefinition guest, Map<String, Path> overlays, StoredDump stored) throws JobFailed {
        guest.setDisks(overlays, List.of(), _ -> {});
        ALLOWED.forEach(element ->
                guest.keepOnly(element.getKey(), List.of(element.getValue().split(" ", -1))));
        guest.remove("devices/disk[not(source)] | devices/tpm[not(backend)] | devices/tpm[backend/@type!='emulator']");
        for (String file : guest.values("os/loader | os/kernel | os/initrd | os/dtb")) {
            if (!file.isEmpty() && (file.contains("..") || !Path.of(file).startsWith(PUBLIC_FOLDER))) {
                stored.requireTrusted("The guest boots from the host's file " + file);
            }
        }
        boolean isX86 = guest.value("os/type/@arch").matches("x86_64|i686");
        guest.setAttribute("os/loader[normalize-space()]", "readonly", "yes");
        guest.removeAttribute("vcpu", "cpuset");
        guest.removeAttribute("devices/tpm/backend", "persistent_state");
        guest.append("devices/disk", "<driver name='qemu' type='qcow2'/>");
        guest.setAttribute("devices/interface", "type", "udp");
        guest.append("devices/interface", NO_NETWORK);
        guest.append("devices", ADDED_DEVICES + (isX86 ? X86_DEVICES : OTHER_DEVICES));
        guest.append(".", "<on_crash>preserve</on_crash>");
    }
}
