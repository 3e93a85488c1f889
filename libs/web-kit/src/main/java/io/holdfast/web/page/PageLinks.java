package io.holdfast.web.page;

import io.holdfast.common.TerminalEscaper;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds page URLs and command lines. Pure. */
public final class PageLinks {
    private static final Pattern LOCAL = Pattern.compile("/(?!/)[!-~&&[^\\\\]]*");

    private PageLinks() {}

    /**
     * A path with a query.
     *
     * @param pairs name, value, name, value; one whose value is null or empty is left out
     */
    public static String to(String path, @Nullable Object... pairs) {
        StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
        for (int i = 0; i < pairs.length; i += 2) {
            String value = Objects.toString(pairs[i + 1], "");
            if (!value.isEmpty()) {
                query.add(pairs[i] + "=" + part(value));
            }
        }
        return path + query;
    }

    public static String part(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    public static String client(String name) {
        return "/clients/" + part(name);
    }

    /** Returns the path if it stays on this server, otherwise {@code /}. Prevents open redirects. */
    public static String local(String path) {
        return LOCAL.matcher(path).matches() ? path : "/";
    }

    /** Builds a {@code holdfast} command line that is safe to paste into a shell. */
    public static String command(String... words) {
        return Stream.of(words)
                .map(TerminalEscaper::quoted)
                .collect(Collectors.joining(" ", "holdfast ", ""));
    }
}
