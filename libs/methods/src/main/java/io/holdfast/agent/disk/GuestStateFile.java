package io.holdfast.agent.disk;

import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** The files beside its disks that a guest needs in order to boot. */
enum GuestStateFile {
    NVRAM("nvram", ".fd", "UEFI variables", "it starts without its boot entries and its own Secure Boot keys"),
    TPM("tpm", ".permall", "TPM state", "it gets a new TPM, and BitLocker asks for its recovery key");

    private static final int MAX_BYTES = 64 << 20;

    final String streamName;
    final String extension;
    private final String label;
    private final String consequence;

    GuestStateFile(String streamName, String extension, String label, String consequence) {
        this.streamName = streamName;
        this.extension = extension;
        this.label = label;
        this.consequence = consequence;
    }

    /** Where libvirt keeps this file; empty if the guest has no such device. */
    Optional<Path> pathFor(GuestDefinition guest) {
        return this == NVRAM ? nvram(guest) : tpm(guest);
    }

    /** With {@code firmware='efi'}, libvirt 9.0 names the file only while the guest runs. */
    private static Optional<Path> nvram(GuestDefinition guest) {
        if (!guest.has("os[nvram or (@firmware='efi' and not(loader[@stateless='yes' or @type='rom']))]")) {
            return Optional.empty();
        }
        String named =
                guest.value("os/nvram[not(source)] | os/nvram/source/@file").strip();
        return Optional.of(
                named.isEmpty()
                        ? LibvirtHost.STATE_FOLDER.resolve("qemu/nvram/" + guest.value("name") + "_VARS.fd")
                        : Path.of(named));
    }

    private static Optional<Path> tpm(GuestDefinition guest) {
        String file = guest.value("devices/tpm/backend/@version").equals("1.2")
                ? "tpm1.2/tpm-00.permall"
                : "tpm2/tpm2-00.permall";
        return Optional.of(LibvirtHost.STATE_FOLDER.resolve("swtpm", guest.value("uuid"), file))
                .filter(_ -> guest.has("devices/tpm/backend[@type='emulator' and not(source)]"));
    }

    byte[] read(StoredDump stored) throws IOException {
        return stored.readBytes(streamName, MAX_BYTES);
    }

    String missingWarning() {
        return "This backup lacks the guest's %s: after a restore, %s".formatted(label, consequence);
    }
}
