package io.holdfast.agent.disk;

import io.holdfast.agent.piece.JobFailed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

/** Compares a guest's definition with what a host has. */
record HostCompatibility(LibvirtHost host, GuestDefinition guest) {
    /** Removes the emulator from the definition, because libvirt runs the program that it is asked about. */
    static HostCompatibility ofUntrusted(LibvirtHost host, GuestDefinition guest) {
        guest.remove("devices/emulator");
        return new HostCompatibility(host, guest);
    }

    /** Returns why libvirt would refuse to define the guest, if it would. Warns if the guest can be defined but may not start. */
    Optional<String> findDefineError(Consumer<String> warn) throws IOException {
        try {
            host.virshWithInput(guest.xml(), "domxml-to-native", "qemu-argv", "/dev/stdin");
            return Optional.empty();
        } catch (JobFailed e) {
            // That command also fails on problems that only affect starting, and 'define' has no
            // dry run.
            Optional<String> refusal = tryDefineCopy();
            if (refusal.isEmpty()) {
                warn.accept("The guest may not start on this host: " + e.getMessage());
            }
            return refusal;
        }
    }

    private Optional<String> tryDefineCopy() throws IOException {
        GuestDefinition copy = new GuestDefinition(guest.xml());
        copy.rename("holdfast-check-" + UUID.randomUUID());
        copy.detachTpm(); // 'undefine' deletes a TPM's state
        try {
            host.virshWithInput(copy.xml(), "define", "/dev/stdin");
        } catch (JobFailed e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
        host.virsh("undefine", copy.value("uuid"), "--keep-nvram");
        return Optional.empty();
    }

    /** Replaces the emulator, hypervisor and machine type with the host's, each only if the host lacks the guest's. */
    void adapt(Consumer<String> warn) throws IOException {
        String emulator = guest.value("devices/emulator");
        if (!supports()) {
            guest.remove("devices/emulator");
            warn.accept("The guest gets this host's emulator instead of " + emulator);
        }
        if (!supports("--virttype=" + guest.value("@type"))) {
            guest.set("@type", "qemu");
            guest.remove("cpu[@mode='host-passthrough']");
            warn.accept("This host lacks the guest's hypervisor, so it gets slow software emulation");
        }
        String machine = guest.value("os/type/@machine");
        if (!supports("--machine=" + machine)) {
            String family = machine.contains("q35") ? "q35" : machine.replaceFirst("^(pc)-.*|-(rhel)?[\\d.]+$", "$1");
            guest.set("os/type/@machine", family);
            warn.accept("The guest gets this host's machine type %s instead of %s".formatted(family, machine));
        }
    }

    private boolean supports(String... options) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("domcapabilities", "--arch=" + guest.value("os/type/@arch")));
        guest.values("devices/emulator").forEach(emulator -> arguments.add("--emulatorbin=" + emulator));
        arguments.addAll(List.of(options));
        return host.tryVirsh(arguments.toArray(String[]::new)).isPresent();
    }

    /** Returns what the guest needs to start and this host lacks. */
    List<String> missingRequirements() throws IOException {
        List<String> missing = new ArrayList<>();
        if (!supports("--virttype=" + guest.value("@type"), "--machine=" + guest.value("os/type/@machine"))) {
            List<String> type = guest.values("@type | os/type/@machine | devices/emulator");
            missing.add("its type of machine (%s)".formatted(String.join(", ", type)));
        }
        for (String network : guest.values("devices/interface/source/@network")) {
            String active = host.tryVirsh("net-list", "--name").orElse("");
            if (active.lines().map(String::strip).noneMatch(network::equals)) {
                missing.add("the active network " + network);
            }
        }
        for (String link : guest.values(
                "devices/interface[@type='bridge']/source/@bridge | devices/interface[@type='direct']/source/@dev")) {
            if (!Files.exists(Path.of("/sys/class/net", link))) {
                missing.add("the bridge or interface " + link);
            }
        }
        for (String secret : guest.values("devices/tpm/backend/encryption/@secret")) {
            if (host.tryVirsh("secret-dumpxml", "--secret=" + secret).isEmpty()) {
                missing.add("the secret " + secret + ", which encrypts its TPM");
            }
        }
        for (String file :
                guest.values("os/kernel | os/initrd | os/dtb | os/loader | devices/filesystem/source/@dir")) {
            if (!Files.exists(Path.of(file))) {
                missing.add("the file " + file);
            }
        }
        return missing;
    }
}
