package io.holdfast.agent.push;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The program that runs a package's {@link Streaming} class. It starts in the {@link ProgramSandbox}, in the package's folder, so the
 * class can do no more than any other program.
 */
public final class StreamingClassMain {
    private StreamingClassMain() {}

    /** Takes the name of the class, and then the arguments of the stream contract. */
    public static void main(String[] args) {
        InputStream in = System.in;
        System.setIn(InputStream.nullInputStream());
        System.setOut(System.err); // keeps library output out of the stream
        try {
            run(load(args[0]), List.of(args).subList(1, args.length), in);
        } catch (Throwable e) {
            // The job's outcome quotes the last line.
            System.err.println(e + (e.getCause() == null ? "" : ": " + e.getCause()));
            System.exit(1);
        }
        System.exit(0); // even if the class left threads running
    }

    private static void run(Streaming method, List<String> args, InputStream in) throws Exception {
        List<String> parameters = args.subList(2, args.size());
        if (args.getFirst().equals("restore")) {
            boolean overwrite = Boolean.parseBoolean(System.getenv("HOLDFAST_OVERWRITE"));
            method.restore(args.get(1), parameters, overwrite, in);
            return;
        }
        try (OutputStream out = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), 1 << 16)) {
            method.backup(args.get(1), parameters, out);
        }
    }

    /**
     * Instantiates the class in a loader that sees only the JDK, the package's jars and {@link Streaming}, so the agent's
     * libraries cannot conflict with the package's.
     */
    private static Streaming load(String name) throws IOException, ReflectiveOperationException {
        ClassLoader loader = new URLClassLoader(findJars(Path.of("")), ClassLoader.getPlatformClassLoader()) {
            @Override
            protected Class<?> findClass(String wanted) throws ClassNotFoundException {
                return wanted.equals(Streaming.class.getName()) ? Streaming.class : super.findClass(wanted);
            }
        };
        Thread.currentThread().setContextClassLoader(loader);
        return loader.loadClass(name)
                .asSubclass(Streaming.class)
                .getConstructor()
                .newInstance();
    }

    /** Returns all jars below a package's folder, sorted by path. */
    static URL[] findJars(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder.toAbsolutePath())) {
            List<URL> jars = new ArrayList<>();
            for (Path jar :
                    files.filter(f -> f.toString().endsWith(".jar")).sorted().toList()) {
                jars.add(jar.toUri().toURL());
            }
            return jars.toArray(URL[]::new);
        }
    }
}
