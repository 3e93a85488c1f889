package io.holdfast.standard;

import java.util.Optional;
import java.util.Set;

/** Reads a boolean in any letter case, including the words that localized spreadsheets export. */
public final class BooleanParser {
    private static final Set<String> TRUE_WORDS =
            splitWords("true t yes y on 1 x wahr ja vrai oui verdadero sí si vero waar verdadeiro doğru evet");
    private static final Set<String> FALSE_WORDS =
            splitWords("false f no n off 0 falsch nein faux non falso onwaar nee yanlış yanliş hayır hayir");

    private BooleanParser() {}

    /** The value, or empty if the text is not a boolean. */
    public static Optional<Boolean> tryParse(String text) {
        String word = Letters.lower(ParserSupport.trim(text));
        return TRUE_WORDS.contains(word) || FALSE_WORDS.contains(word)
                ? Optional.of(TRUE_WORDS.contains(word))
                : Optional.empty();
    }

    /** The value; throws a {@link FormatException} if the text is not a boolean. */
    public static boolean parse(String text) {
        return tryParse(text).orElseThrow(() -> new FormatException("truth value", text, "true or false"));
    }

    private static Set<String> splitWords(String words) {
        return Set.of(words.split(" ", -1));
    }
}
