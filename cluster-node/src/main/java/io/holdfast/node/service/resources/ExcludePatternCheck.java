package io.holdfast.node.service.resources;

import io.holdfast.node.api.ApiException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Recognises exclude patterns in the syntax of a shell or another backup tool, which would match nothing here. Pure. */
final class ExcludePatternCheck {
    private record Mistake(Pattern form, String advice) {
        Mistake(String form, String advice) {
            this(Pattern.compile(form), advice);
        }
    }

    private static final List<Mistake> MISTAKES = List.of(
            new Mistake("^\\s|\\s$", "begins or ends with white space: remove it"),
            new Mistake("^(sh|fm|re|pp|pf):", "has a prefix of borg: write a plain pattern, as in **/cache"),
            new Mistake("^[-+] ", "is a filter rule: write the pattern alone, or with ! to include"),
            new Mistake("(^|/)\\.\\.?(/|$)|//[^/]", "has ./, ../ or //: write the absolute path"),
            new Mistake(
                    "^~[\\w.-]*/|^\\$(HOME|PWD|TMPDIR|XDG_\\w+)(/|$)|/\\$USER(/|$)|\\$\\{\\w+}",
                    "has ~ or a variable, which are not expanded: write the path, as in /home/*/Downloads"),
            new Mistake(
                    "\\{[^{}]*(,|\\.\\.)[^{}]*}",
                    "has braces, which are not expanded: write one pattern for each alternative"),
            new Mistake("^\\*\\.\\w+[,;| ]+\\*\\.", "is a list: give each pattern separately"),
            new Mistake("^(['\"]).*\\1$", "is in quotes: remove them"),
            new Mistake("^\\^|^\\(\\?i\\)|\\.\\*.*\\$$", "is a regular expression: write a pattern, as in *.log"));

    private ExcludePatternCheck() {}

    /**
     * Refuses patterns in a foreign syntax, naming each.
     *
     * @param owner whose patterns they are, such as {@code client db1}
     * @param existing its current patterns, which are not checked so that they block no other change
     */
    static void check(String owner, List<String> patterns, List<String> existing) {
        List<String> found = patterns.stream()
                .filter(pattern -> !existing.contains(pattern))
                .flatMap(pattern -> findMistake(pattern).stream())
                .toList();
        if (!found.isEmpty()) {
            throw ApiException.usage(
                    "Refused " + owner + ": " + String.join("; ", found),
                    "Correct the pattern. If a name really has such a character, put a backslash before it");
        }
    }

    private static Optional<String> findMistake(String pattern) {
        // Escaped characters and character classes are deliberate, so mask them.
        String plain = pattern.replaceFirst("^!", "").replaceAll("\\\\.|\\[[^]]+]", "_");
        return MISTAKES.stream()
                .filter(mistake -> mistake.form().matcher(plain).find())
                .findFirst()
                .map(mistake -> "exclude pattern '" + pattern + "' " + mistake.advice());
    }
}
