package io.holdfast.agent.stream;

import io.holdfast.agent.method.Method;
import java.nio.file.Path;
import java.util.List;

/** Creates the built-in methods of one package. Found by {@link java.util.ServiceLoader}. */
public interface MethodProvider {
    /** @param home the agent's folder */
    List<Method> methods(Path home, String version);
}
