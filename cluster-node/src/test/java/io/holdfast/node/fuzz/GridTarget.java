package io.holdfast.node.fuzz;

import java.io.IOException;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The messages that the members of a pool's grid send each other. Ignite is on no class path, so it is loaded here as a server
 * does it, and called by name.
 */
final class GridTarget {
    private static final String OURS = "io.holdfast.grid.";
    private static final String CARRIED = "org.apache.ignite.plugin.extensions.communication.";
    private static final String INNER = "org.apache.ignite.internal.managers.communication.";

    private GridTarget() {}

    /** Its samples are an empty message of each type that can be written so, in its envelope. */
    static Target make() throws Exception {
        ClassLoader grid = loader();
        var _ = grid.loadClass(OURS + "IgniteGridEngine").getConstructor().newInstance();
        Class<?> message = grid.loadClass(CARRIED + "Message");
        Object providers = Array.newInstance(grid.loadClass(CARRIED + "MessageFactoryProvider"), 1);
        Array.set(
                providers,
                0,
                grid.loadClass(INNER + "GridIoMessageFactory").getConstructor().newInstance());
        Class<?> types = grid.loadClass(INNER + "IgniteMessageFactoryImpl");
        Object factory = types.getConstructor(providers.getClass()).newInstance(providers);
        Constructor<?> envelope =
                grid.loadClass(INNER + "GridIoMessage")
                        .getConstructor(
                                byte.class,
                                Object.class,
                                int.class,
                                message,
                                boolean.class,
                                long.class,
                                boolean.class);

        Constructor<?> made =
                grid.loadClass(OURS + "IgniteMessageCodec").getDeclaredConstructors()[0];
        Method write = made.getDeclaringClass().getDeclaredMethod("write", message);
        Method read = made.getDeclaringClass().getDeclaredMethod("read", byte[].class);
        List.of(made, write, read).forEach(one -> one.setAccessible(true));
        Object letters = made.newInstance(factory);

        List<byte[]> samples = new ArrayList<>();
        for (short type : (short[]) types.getMethod("registeredDirectTypes").invoke(factory)) {
            try {
                Object empty = types.getMethod("create", short.class).invoke(factory, type);
                samples.add(
                        (byte[])
                                write.invoke(
                                        letters,
                                        envelope.newInstance(
                                                (byte) 0, "topic", 1, empty, false, 0L, false)));
            } catch (InvocationTargetException e) {
                // One that needs a content.
            }
        }
        if (samples.size() < 100) {
            throw new IllegalStateException("Only " + samples.size() + " types were written");
        }
        return new Target(
                "grid-message",
                samples,
                Optional.empty(),
                input -> {
                    // The fuzzer's own thread. Ignite finds its parts by this.
                    Thread.currentThread().setContextClassLoader(grid);
                    try {
                        var _ = read.invoke(letters, (Object) input);
                    } catch (InvocationTargetException e) {
                        if (e.getCause() instanceof Error error) {
                            throw error;
                        }
                        throw (Exception) e.getCause();
                    }
                },
                Set.of(IOException.class));
    }

    /** With the grid's own classes as they were just built, and Ignite's jars. */
    @SuppressWarnings("BadInstanceof") // the pattern is a null check that names the value
    private static ClassLoader loader() throws Exception {
        List<URL> places = new ArrayList<>();
        places.add(
                Class.forName(OURS + "GridPeerVerifier")
                        .getProtectionDomain()
                        .getCodeSource()
                        .getLocation());
        try (DirectoryStream<Path> jars =
                Files.newDirectoryStream(Path.of("target/dist/grid"), "{ignite,cache}-*.jar")) {
            for (Path jar : jars) {
                places.add(jar.toUri().toURL());
            }
        }
        // As in a server, where Ignite's assertions are off.
        URLClassLoader loader =
                new URLClassLoader(
                        "grid", places.toArray(URL[]::new), GridTarget.class.getClassLoader()) {
                    @Override
                    protected synchronized Class<?> loadClass(String name, boolean resolve)
                            throws ClassNotFoundException {
                        if (!name.startsWith(OURS)) {
                            return super.loadClass(name, resolve);
                        }
                        return findLoadedClass(name) instanceof Class<?> loaded
                                ? loaded
                                : findClass(name);
                    }
                };
        loader.clearAssertionStatus();
        return loader;
    }
}
