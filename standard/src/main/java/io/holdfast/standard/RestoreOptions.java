package io.holdfast.standard;

import io.holdfast.standard.Identifier.Param;
import io.holdfast.standard.RestoreSpec.Flag;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a step of a plan adds to the restore of one source, written like a restore's target: {@code mariadb://crm?shared}.
 *
 * @param source a path, or {@code METHOD://NAME} without parameters
 */
public record RestoreOptions(String source, List<Param> params) {
    private static final Set<Flag> ALLOWED_FOR_FILES = Set.of(Flag.NUMERIC_OWNERS, Flag.UNPRIVILEGED, Flag.NO_UNDO);
    private static final Set<Flag> ALLOWED_FOR_DUMPS = Set.of(Flag.TRUSTED, Flag.THOUGH_REVOKED, Flag.NO_UNDO);

    /** They choose the server. */
    private static final Set<String> PLACE_KEYS = Set.of("server", "IP", "device");

    public RestoreOptions {
        params = List.copyOf(params);
    }

    /** @throws FormatException for an option that would change what a run restores, or where to */
    public static RestoreOptions parse(String text) {
        int mark = text.lastIndexOf('?');
        String source = text.substring(0, Math.max(mark, 0)).strip().replaceFirst("(?<=[^/])/+$", "");
        boolean isFiles = source.startsWith("/");
        if (!isFiles && (!Source.isNamed(source) || source.contains("?"))) {
            throw new FormatException("options", text, "SOURCE?OPTION,OPTION, as in mariadb://crm?shared");
        }
        Source probe = Source.parse("any://name" + text.substring(mark).strip());
        RestoreSpec spec = RestoreSpec.to(probe.toString());
        RestoreSpec plain = RestoreSpec.to(isFiles ? "any://name" : spec.target());
        for (Flag flag : isFiles ? ALLOWED_FOR_FILES : ALLOWED_FOR_DUMPS) {
            plain = plain.with(flag, spec.has(flag));
        }
        if (!spec.equals(plain)
                || probe.params().stream()
                        .anyMatch(param -> param instanceof Param.KeyValue pair && PLACE_KEYS.contains(pair.key()))) {
            throw new FormatException(
                    "options",
                    text,
                    isFiles
                            ? "some of "
                                    + ALLOWED_FOR_FILES.stream()
                                            .map(Flag::word)
                                            .sorted()
                                            .collect(Collectors.joining(", "))
                            : "options that say how it is restored; the run decides what, and where to");
        }
        return new RestoreOptions(source, probe.params());
    }

    /** @param listed a source as its client lists it, which may have parameters */
    public boolean isFor(String listed) {
        return listed.equals(source) || (Source.isNamed(listed) && listed.startsWith(source + "?"));
    }

    public RestoreSpec addTo(RestoreSpec spec) {
        Identifier output = spec.toIdentifier(Endpoint.of("localhost", 1));
        return RestoreSpec.of(output.withParams(Stream.concat(output.params().stream(), params.stream())
                .distinct()
                .toList()));
    }

    @Override
    public String toString() {
        return source + new Source("any", "name", params).toString().substring("any://name".length());
    }
}
