package io.holdfast.standard;

import io.holdfast.standard.Identifier.Param;
import io.holdfast.standard.Identifier.Param.KeyValue;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The source {@code libvirt://*}, which stands for the guests that a client's agent finds at each backup. Its parameter {@code
 * except} leaves some out, and its other parameters are those of each guest.
 */
public record SourcePattern(Source source) {
    public static final String ANY_NAME = "*";
    public static final String EXCEPT_PARAM = "except";

    private static final String TEXT = SourceKind.LIBVIRT.method() + "://" + ANY_NAME;
    private static final Set<String> PARAMS = Set.of(EXCEPT_PARAM, "skip", "checkpoints");

    /** Whether a path or named source is a pattern. */
    public static boolean isPattern(String source) {
        return source.equals(TEXT) || source.startsWith(TEXT + "?");
    }

    /** Returns the pattern in a list of sources. */
    public static Optional<SourcePattern> in(Collection<String> sources) {
        return sources.stream()
                .filter(SourcePattern::isPattern)
                .findFirst()
                .map(text -> new SourcePattern(Source.parse(text)));
    }

    /** Returns advice for fixing the parameters; empty if they are valid. */
    Optional<String> correction() {
        return source.params().stream()
                        .allMatch(p -> p instanceof KeyValue(String key, String _) && PARAMS.contains(key))
                ? Optional.empty()
                : Optional.of(
                        "Repeat 'except' for each guest to leave out: libvirt://*?except:old01,except:test-*. The other parameters are skip and checkpoints");
    }

    /** Returns the name in a source, if this pattern stands for it. The source's parameters do not count. */
    public Optional<String> nameIn(String other) {
        return Optional.of(other)
                .filter(text -> text.startsWith(source.method() + "://") && !isPattern(text))
                .map(text -> Source.parse(text).what())
                .filter(this::includes);
    }

    /** Whether no {@code except} leaves out this name. */
    public boolean includes(String name) {
        return source.params().stream().noneMatch(param -> isExcept(param) && matches(param.value(), name));
    }

    /** Returns the source of a name that was found. */
    public String sourceOf(String name) {
        List<Param> params =
                source.params().stream().filter(param -> !isExcept(param)).toList();
        return new Source(source.method(), name, params).toString();
    }

    private static boolean isExcept(Param param) {
        return param instanceof KeyValue(String key, String _) && key.equals(EXCEPT_PARAM);
    }

    /** Only {@code *} is special. A regular expression could take exponential time. */
    private static boolean matches(String wildcard, String name) {
        String[] parts = wildcard.split("\\*", -1);
        if (parts.length == 1 || !name.startsWith(parts[0])) {
            return name.equals(wildcard);
        }
        int from = parts[0].length();
        for (int i = 1; i < parts.length - 1; i++) {
            int at = name.indexOf(parts[i], from);
            if (at < 0) {
                return false;
            }
            from = at + parts[i].length();
        }
        return name.substring(from).endsWith(parts[parts.length - 1]);
    }

    @Override
    public String toString() {
        return source.toString();
    }
}
