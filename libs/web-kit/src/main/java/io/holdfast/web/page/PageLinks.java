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
    private static final Pattern LOCAL_PATH_PATTERN = Pattern.compile("/(?!/)[!-~&&[^\\\\]]*");

    private PageLinks() {}

    /**
     * Adds to a path's query.
     *
     * @param pairs name, value, name, value; one whose value is null or empty is left out
     */
    public static String to(String path, @Nullable Object... pairs) {
        StringJoiner query = new StringJoiner("&", path.contains("?") ? "&" : "?", "").setEmptyValue("");
        for (int i = 0; i < pairs.length; i += 2) {
            String value = Objects.toString(pairs[i + 1], "");
            if (!value.isEmpty()) {
                query.add(pairs[i] + "=" + urlEncode(value));
            }
        }
        return path + query;
    }

    public static String urlEncode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    public static String clientPage(String name) {
        return "/clients/" + urlEncode(name);
    }

    /** Returns the path if it stays on this server, otherwise {@code /}. Prevents open redirects. */
    public static String safeLocalPath(String path) {
        return LOCAL_PATH_PATTERN.matcher(path).matches() ? path : "/";
    }

    /** Builds a {@code holdfast} command line that is safe to paste into a shell. */
    public static String command(String... args) {
        return Stream.of(args).map(TerminalEscaper::shellQuote).collect(Collectors.joining(" ", "holdfast ", ""));
    }
}
