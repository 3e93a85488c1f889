package io.holdfast.standard;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Splits a list of mail addresses, as mail programs show it, into bare addresses. The caller validates them. */
public final class MailAddressParser {
    private static final Pattern QUOTED_NAME = Pattern.compile("\"[^\"\\n]{0,200}\" ?(?=<)");
    private static final Pattern COMMENT = Pattern.compile("\\([^()@]{0,200}\\)");

    /** Outlook writes "Doe, Jane" without quotes, so a name may have commas. It has no @, so that no address is lost. */
    private static final Pattern ADDRESS_WITH_NAME =
            Pattern.compile("(?:^|(?<=[,;>\\s]))[^<>@;\\n]{0,200}<([^<>]{1,320})>");

    private MailAddressParser() {}

    /** The addresses without display names; commas, semicolons, spaces and line breaks separate them. */
    public static List<String> split(String text) {
        String unquoted =
                COMMENT.matcher(QUOTED_NAME.matcher(text).replaceAll("")).replaceAll(" ");
        return Stream.of(ADDRESS_WITH_NAME.matcher(unquoted).replaceAll(" $1 ").split("[,;\\s\\p{Z}]+", -1))
                .filter(address -> !address.isEmpty())
                .map(address -> address.replaceFirst("^mailto:", ""))
                .distinct()
                .toList();
    }
}
