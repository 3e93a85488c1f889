package io.holdfast.agent.method;

import com.google.common.collect.MapMaker;
import io.holdfast.standard.Identifier;
import io.holdfast.transport.wire.RpcErrors;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The registry of an agent's backup methods. Finds the method that an identifier names, and checks its parameters. A pushed
 * method replaces the built-in method of the same name. Thread-safe.
 */
public final class MethodRegistry {
    private final Method defaultMethod;
    private final Map<String, Method> builtIn = new LinkedHashMap<>();
    private final Map<Method, String> sha256ByMethod = new MapMaker().weakKeys().makeMap();
    private volatile Map<String, Method> byName = builtIn;

    /**
     * Registers the built-in methods.
     *
     * @param defaultMethod handles identifiers that name no method
     * @throws IllegalArgumentException if a name is used by another method, or by a parameter of the default method
     */
    public MethodRegistry(Method defaultMethod, List<Method> others) {
        this.defaultMethod = defaultMethod;
        builtIn.put(defaultMethod.name(), defaultMethod);
        for (Method other : others) {
            requireFree(other.name());
            if (builtIn.put(other.name(), other) != null) {
                throw nameTakenError(other.name());
            }
        }
    }

    /** @throws IllegalArgumentException if the method name collides with a parameter of the default method */
    public void requireFree(String name) {
        if (defaultMethod.sourceParameters().words().contains(name)
                || defaultMethod.targetParameters().words().contains(name)) {
            throw nameTakenError(name);
        }
    }

    private static IllegalArgumentException nameTakenError(String name) {
        return new IllegalArgumentException("the name of method '" + name + "' is taken");
    }

    /** Replaces all pushed methods. Running jobs keep the method they started with. */
    public void replacePushedMethods(Map<String, Method> methodsBySha256) {
        Map<String, Method> next = new LinkedHashMap<>(builtIn);
        methodsBySha256.forEach((sha256, method) -> {
            sha256ByMethod.put(method, sha256);
            next.put(method.name(), method);
        });
        byName = next;
    }

    /** Returns the digest of a method's package, even if it has been replaced; empty for a built-in method. */
    public String packageOf(Method method) {
        return sha256ByMethod.getOrDefault(method, "");
    }

    /** Returns the built-in method with this name, even if a pushed method replaces it. */
    public Optional<Method> builtIn(String name) {
        return Optional.ofNullable(builtIn.get(name));
    }

    /** Returns the active method with this name. */
    public Optional<Method> findByName(String name) {
        return Optional.ofNullable(byName.get(name));
    }

    /** Returns all active methods, the default method first. */
    public List<Method> all() {
        return List.copyOf(byName.values());
    }

    /** The method that reads the input of a backup. Refuses an unknown method or parameter by name. */
    public Method forSource(Identifier input) {
        return resolve(input, Method::sourceParameters);
    }

    /** The method that writes the output of a restore. Refuses an unknown method or parameter by name. */
    public Method forTarget(Identifier output) {
        return resolve(output, Method::targetParameters);
    }

    private static Optional<String> firstWord(Identifier identifier) {
        return identifier.params().stream()
                .findFirst()
                .filter(Identifier.Param.Positional.class::isInstance)
                .map(Identifier.Param::value);
    }

    private Method resolve(Identifier identifier, Function<Method, Parameters> parametersOf) {
        Optional<Method> named = firstWord(identifier).map(byName::get);
        Method method = named.orElse(byName.getOrDefault(defaultMethod.name(), defaultMethod));
        Parameters known = parametersOf.apply(method);
        for (int i = named.isPresent() ? 1 : 0; i < identifier.params().size(); i++) {
            Identifier.Param param = identifier.params().get(i);
            if (known.takes(param)) {
                continue;
            }
            String name = param instanceof Identifier.Param.KeyValue(String key, String _) ? key : param.value();
            // Omits the identifier, since nodes truncate an agent's messages to 300 characters.
            if (i == 0 && firstWord(identifier).isPresent()) {
                throw RpcErrors.refused(
                        "Refused: this agent has no method '" + name + "'",
                        "Correct the name, or add its package to the method repository. The agent has "
                                + String.join(", ", byName.keySet()));
            }
            throw RpcErrors.refused(
                    "Refused: method %s has no parameter '%s' (it has %s)"
                            .formatted(method.name(), name, known.usageForms()),
                    "Correct it, or add a package that knows it");
        }
        return method;
    }
}
