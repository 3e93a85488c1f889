package io.holdfast.agent.method;

import io.holdfast.standard.Identifier;
import java.util.List;
import java.util.stream.Stream;

/**
 * The parameters that a method takes in an identifier.
 *
 * @param words those that stand alone, like {@code one-file-system}
 * @param keys those that have a value, like {@code source} in {@code source:/home}
 */
public record Parameters(List<String> words, List<String> keys) {
    /** Accepts every parameter, for a method that validates them itself. */
    public static final Parameters ANY = new Parameters(List.of("*"), List.of("*"));

    public Parameters {
        words = List.copyOf(words);
        keys = List.copyOf(keys);
    }

    /** Returns a copy that also accepts the given words and keys. */
    public Parameters and(List<String> moreWords, List<String> moreKeys) {
        return new Parameters(
                Stream.concat(words.stream(), moreWords.stream()).toList(),
                Stream.concat(keys.stream(), moreKeys.stream()).toList());
    }

    /** Whether the parameter is accepted. */
    public boolean takes(Identifier.Param param) {
        return equals(ANY)
                || switch (param) {
                    case Identifier.Param.Positional(String word) -> words.contains(word);
                    case Identifier.Param.KeyValue(String key, String _) -> keys.contains(key);
                };
    }

    /** Returns each parameter as {@code word} or {@code key:VALUE}. */
    List<String> usageForms() {
        return Stream.concat(words.stream(), keys.stream().map(key -> key + ":VALUE"))
                .toList();
    }
}
