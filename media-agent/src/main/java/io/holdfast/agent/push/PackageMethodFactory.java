package io.holdfast.agent.push;

import io.holdfast.agent.MethodHost;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.packages.PackageManifest;
import io.holdfast.agent.push.InstalledPackages.Unpacked;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Creates the method of a package that {@link PackageReceiver} has verified and installed. */
public final class PackageMethodFactory {
    private PackageMethodFactory() {}

    /**
     * Creates the method of the installed package with this digest, for use in a child process.
     *
     * @param identityDir the folder of the agent's certificate
     * @throws IOException if the package has been removed
     */
    public static Method create(String sha256, MethodHost host, Optional<Path> identityDir) throws IOException {
        return create(InstalledPackages.readPackage(host.dataDir(), sha256), host, identityDir);
    }

    /** @throws IllegalArgumentException if the package cannot run in this agent */
    static Method create(Unpacked unpacked, MethodHost host, Optional<Path> identityDir) {
        return switch (unpacked.manifest().code()) {
            case PackageManifest.PartOfAgent code -> MethodClassLoader.load(unpacked, code, host);
            case PackageManifest.Confined code -> new PackageProgramMethod(unpacked, code, host, identityDir);
            case PackageManifest.WholeAgent _ -> throw builtInNameError();
        };
    }

    static IllegalArgumentException builtInNameError() {
        return new IllegalArgumentException("a method of that name is built in, and comes with the agent");
    }
}
