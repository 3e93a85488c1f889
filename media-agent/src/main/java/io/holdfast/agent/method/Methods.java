package io.holdfast.agent.method;

import io.holdfast.agent.wire.Errors;
import io.holdfast.standard.Identifier;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The methods that an agent has. Finds the one that an identifier names, and checks its parameters. Immutable. */
public final class Methods {
    private final Method usual;
    private final Map<String, Method> byName = new LinkedHashMap<>();

    /**
     * Gathers methods.
     *
     * @param usual serves the identifiers that name no method
     * @throws IllegalArgumentException when a method's name is taken: by another method, or by a parameter of the usual one
     */
    public Methods(Method usual, List<Method> others) {
        this.usual = usual;
        byName.put(usual.name(), usual);
        for (Method other : others) {
            String name = other.name();
            if (byName.put(name, other) != null
                    || usual.sourceParameters().words().contains(name)
                    || usual.targetParameters().words().contains(name)) {
                throw new IllegalArgumentException("the name of method '" + name + "' is taken");
            }
        }
    }

    /** Every method, the usual one first. */
    public List<Method> all() {
        return List.copyOf(byName.values());
    }

    /** The method that reads the input of a backup. Refuses an unknown method or parameter by name. */
    public Method forSource(Identifier input) {
        return checked(input, Method::sourceParameters);
    }

    /** The method that writes the output of a restore. Refuses an unknown method or parameter by name. */
    public Method forTarget(Identifier output) {
        return checked(output, Method::targetParameters);
    }

    private static Optional<String> firstWord(Identifier identifier) {
        return identifier.params().stream()
                .findFirst()
                .filter(Identifier.Param.Positional.class::isInstance)
                .map(Identifier.Param::value);
    }

    private Method checked(Identifier identifier, Function<Method, Parameters> side) {
        Optional<Method> named = firstWord(identifier).map(byName::get);
        Method method = named.orElse(usual);
        Parameters known = side.apply(method);
        for (int i = named.isPresent() ? 1 : 0; i < identifier.params().size(); i++) {
            Identifier.Param param = identifier.params().get(i);
            if (known.takes(param)) {
                continue;
            }
            String name =
                    param instanceof Identifier.Param.KeyValue(String key, _) ? key : param.value();
            String why =
                    "method %s has no parameter '%s' (it has %s)"
                            .formatted(method.name(), name, known.forms());
            if (i == 0 && firstWord(identifier).isPresent()) {
                why =
                        "this agent has no method '%s' (it has %s), and %s"
                                .formatted(name, byName.keySet(), why);
            }
            throw Errors.refused(
                    "Refused " + identifier + ": " + why,
                    "Correct the identifier, or install an agent that knows '" + name + "'");
        }
        return method;
    }
}
