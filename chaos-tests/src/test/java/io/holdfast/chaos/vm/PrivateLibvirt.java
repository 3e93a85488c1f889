package io.holdfast.chaos.vm;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A libvirt daemon of a test or benchmark, whose guests run under software emulation. Needs root. */
public final class PrivateLibvirt implements AutoCloseable {
    private final Path folder;
    private final Process daemon;

    /** @param folder new; it gets the daemon's socket, and the guests' images */
    public PrivateLibvirt(Path folder) throws IOException {
        this.folder = Files.createDirectories(folder);
        this.daemon = new ProcessBuilder(System.getProperty("holdfast.home") + "/ops/guest/libvirtd", folder.toString())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log").toFile())
                .start();
        try {
            sh("until virsh version >/dev/null 2>&1; do kill -0 %d || { cat log; exit 1; }; sleep 0.2; done"
                    .formatted(daemon.pid()));
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** Its guests end with it. */
    public Process process() {
        return daemon;
    }

    public Path folder() {
        return folder;
    }

    /** The address of the daemon of a folder. */
    public static String uri(Path folder) {
        return "qemu+unix:///system?socket=" + folder + "/libvirt-sock";
    }

    /** Makes it the libvirt of the agent with this configuration file. */
    public void serve(Path agentConfig) throws IOException {
        Files.writeString(
                Files.createDirectories(agentConfig.resolveSibling("data")).resolve("libvirt.conf"),
                "uri = %s\nimages = %s\nscratch = %s\n".formatted(uri(folder), folder, folder));
    }

    /**
     * Defines a guest.
     *
     * @param os more elements of {@code os}
     * @param images files in the folder, which become vda, vdb and so on; the extension is the format
     */
    public void define(String name, String os, String... images) throws IOException {
        StringBuilder disks = new StringBuilder();
        for (int i = 0; i < images.length; i++) {
            disks.append(
                    "<disk type='file'><driver type='%s' discard='unmap'/><source file='%s'/><target dev='vd%c'/></disk>"
                            .formatted(images[i].replaceFirst(".*[.]", ""), folder.resolve(images[i]), 'a' + i));
        }
        Files.writeString(folder.resolve("new.xml"), """
                <domain type='qemu'><name>%s</name><memory unit='MiB'>160</memory>
                <os><type arch='x86_64' machine='pc'>hvm</type>%s</os><features><acpi/></features><on_reboot>destroy</on_reboot>
                <devices>%s<controller type='usb' model='none'/><memballoon model='none'/>
                <channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel></devices></domain>
                """.formatted(name, os, disks));
        sh("virsh define new.xml");
    }

    /** A line for {@link #sh} that runs a command of {@code qemu-io} on a disk of a running guest, as the guest itself would. */
    public static String io(String guest, int disk, String command) {
        return "virsh qemu-monitor-command %s --hmp 'qemu-io -d /machine/peripheral/virtio-disk%d/virtio-backend \"%s\"'\n"
                .formatted(guest, disk, command);
    }

    /** Runs a script in the folder, where {@code virsh} reaches this daemon. @return what it printed */
    public String sh(String script) throws IOException {
        ProcessBuilder shell = new ProcessBuilder("bash", "-ec", "PATH=$PATH:/usr/sbin:/sbin; " + script)
                .directory(folder.toFile())
                .redirectErrorStream(true);
        shell.environment().put("LIBVIRT_DEFAULT_URI", uri(folder));
        Process process = shell.start();
        String said = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
        if (process.onExit().join().exitValue() != 0) {
            throw new IOException(script + ": " + said);
        }
        return said;
    }

    @Override
    public void close() {
        daemon.destroyForcibly().onExit().join();
    }
}
