package io.holdfast.chaos.fault;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Detects which faults this machine can inject. */
final class HostCapabilities {
    private HostCapabilities() {}

    static void requireRoot(String feature) throws FaultUnavailable {
        try {
            if ((int) Files.getAttribute(Path.of("/proc/self"), "unix:uid") != 0) {
                throw new FaultUnavailable(feature + " needs root");
            }
        } catch (IOException e) {
            throw new FaultUnavailable(feature + " needs Linux with /proc: " + e.getMessage());
        }
    }

    static void requireTool(String name, String debianPackage) throws FaultUnavailable {
        for (String folder : new String[] {"/usr/sbin", "/usr/bin", "/sbin", "/bin"}) {
            if (Files.isExecutable(Path.of(folder, name))) {
                return;
            }
        }
        throw new FaultUnavailable(name + " is not installed: apt-get install " + debianPackage);
    }
}
