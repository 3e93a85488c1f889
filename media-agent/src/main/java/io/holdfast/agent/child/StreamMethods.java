package io.holdfast.agent.child;

import io.holdfast.agent.method.Method;
import io.holdfast.agent.stream.MethodProvider;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;

/** The built-in methods other than the file methods. Used by both the agent and its child processes. */
public final class StreamMethods {
    private StreamMethods() {}

    public static List<Method> builtIn(Path dataDir, String version) {
        return ServiceLoader.load(MethodProvider.class, MethodProvider.class.getClassLoader()).stream()
                .flatMap(provider -> provider.get().methods(dataDir, version).stream())
                .toList();
    }
}
