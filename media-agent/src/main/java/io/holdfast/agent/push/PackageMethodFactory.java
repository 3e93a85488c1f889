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
    public static Method method(String sha256, MethodHost host, Optional<Path> identity)
            throws IOException {
        return method(InstalledPackages.unpacked(host.dataDir(), sha256), host, identity);
    }

    /** @throws IllegalArgumentException if the package cannot run in this agent */
    static Method method(Unpacked one, MethodHost host, Optional<Path> identity) {
        return switch (one.manifest().code()) {
            case PackageManifest.PartOfAgent code -> MethodClassLoader.load(one, code, host);
            case PackageManifest.Confined code ->
                    new PackageProgramMethod(one, code, host, identity);
            case PackageManifest.WholeAgent _ -> throw builtIn();
        };
    }

    static IllegalArgumentException builtIn() {
        return new IllegalArgumentException(
                "a method of that name is built in, and comes with the agent");
    }
}
