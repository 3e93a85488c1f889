package io.holdfast.agent.push;

import io.holdfast.agent.MethodHost;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.packages.PackageManifest;
import io.holdfast.standard.Release;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * The class loader of the package {@code files}, the one method that runs inside the agent. It searches the package's jars first,
 * except for types shared with the agent.
 */
final class MethodClassLoader extends URLClassLoader {
    /** Packages for earlier agents link against internal classes that have other names now. */
    private static final Release OLDEST_COMPATIBLE = new Release(0, 4, 0);

    private static final Pattern SHARED_CLASS_PATTERN = Pattern.compile(
            "(java|javax|org\\.slf4j|io\\.grpc|com\\.google\\.protobuf|io\\.holdfast(?!\\.agent\\.files\\.))\\..*");

    static {
        registerAsParallelCapable();
    }

    private MethodClassLoader(String name, URL[] jars) {
        super(name, jars, MethodClassLoader.class.getClassLoader());
    }

    /** Whether a package compiled against the given release can run here. Later releases only add to the method interface. */
    private static boolean isCompatible(Release agent) {
        Release withoutPatch = new Release(agent.major(), agent.minor(), 0);
        return withoutPatch.compareTo(OLDEST_COMPATIBLE) >= 0 && withoutPatch.compareTo(Release.CURRENT) <= 0;
    }

    /**
     * Instantiates a package's method.
     *
     * @throws IllegalArgumentException if the package is incompatible or cannot be loaded
     */
    static Method load(InstalledPackages.Unpacked unpacked, PackageManifest.PartOfAgent code, MethodHost host) {
        PackageManifest manifest = unpacked.manifest();
        if (!isCompatible(code.agent())) {
            throw new IllegalArgumentException(
                    "it is made for agent " + code.agent() + ", and this is " + Release.CURRENT);
        }
        try {
            MethodClassLoader loader =
                    new MethodClassLoader(manifest.title(), StreamingClassMain.findJars(unpacked.folder()));
            Class<? extends Method> type = loader.loadClass(code.className()).asSubclass(Method.class);
            if (!loader.equals(type.getClassLoader())) {
                throw new ClassNotFoundException(code.className() + " is in none of its jars");
            }
            String version = manifest.version().toString();
            Method method = type.getConstructor(MethodHost.class)
                    .newInstance(new MethodHost(version, host.dataDir(), host.workers(), host.clock()));
            if (!method.name().equals(manifest.name()) || !method.version().equals(version)) {
                throw new InstantiationException("it calls itself " + method.name() + " " + method.version());
            }
            return method;
        } catch (IOException | ReflectiveOperationException | LinkageError | RuntimeException e) {
            throw new IllegalArgumentException(
                    "its class cannot be loaded: " + Objects.requireNonNullElse(e.getCause(), e), e);
        }
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        synchronized (getClassLoadingLock(name)) {
            Class<?> known = findLoadedClass(name);
            if (known != null) {
                return known;
            }
            return SHARED_CLASS_PATTERN.matcher(name).matches()
                            || findResource(name.replace('.', '/') + ".class") == null
                    ? super.loadClass(name, resolve)
                    : findClass(name);
        }
    }
}
