package io.holdfast.web.page;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Sizes;
import io.holdfast.standard.Letters;
import io.holdfast.standard.TimeSpan;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Rewords a message of a node or an agent for a page. Messages are stored with their jobs and are also read in shells, so they spell
 * times, durations, sizes and states exactly. Pure.
 */
public final class PageText {
    /** The first group stays as it is: a name in quotes, a path, or a command that the user may copy. */
    private static final Pattern EXACT_FORM_PATTERN =
            Pattern.compile("(?<kept>(?<!\\w)'[^'\\n]{0,300}'|/[^\\s\"]*|holdfast [^\\n;)]*)"
                    + "|(?<![\\w.,-])(?:(?<time>\\d{4}-\\d\\d-\\d\\dT[\\d:.]{8,18}Z)"
                    + "|(?<duration>P\\d{1,6}D|PT(?:\\d{1,7}[HMS]){1,3})"
                    + "|(?<bytes>\\d{1,3}(?:,\\d{3}){1,5}|\\d{4,18}) bytes"
                    + "|(?<state>SUSPENDED_IN_DR|RETIRED|UNPROTECTED|COMPLETE_WITH_WARNINGS))(?![\\w/-]|\\.\\w)");

    private static final String COMMAND = "(?<![^\\s(])(?:holdfast |sudo |systemctl |virsh |--[a-z])";
    private static final Pattern COMMAND_PATTERN = Pattern.compile(COMMAND);
    private static final Pattern COMMAND_IN_BRACKETS_PATTERN =
            Pattern.compile(" \\([^()]{0,200}?" + COMMAND + "[^()]{0,500}\\)");
    private static final Pattern SENTENCE_END_PATTERN = Pattern.compile("(?<=[.;]) +");

    private PageText() {}

    /** Rewords a message for the console. */
    public static String of(String message) {
        return of(message, PageFormat::date);
    }

    public static boolean namesCommand(String message) {
        return COMMAND_PATTERN.matcher(message).find();
    }

    /** Rewords a message for a data owner, who has no shell: sentences that name a command are left out. */
    public static String withoutCommands(String message, Function<Moment, String> dateFormat) {
        String rest = SENTENCE_END_PATTERN
                .splitAsStream(COMMAND_IN_BRACKETS_PATTERN.matcher(message).replaceAll(""))
                .filter(sentence -> !namesCommand(sentence))
                .collect(Collectors.joining(" "))
                .replaceFirst(";$", ".");
        return rest.isEmpty() && !message.isEmpty() ? "The backup team has the details." : of(rest, dateFormat);
    }

    private static String of(String message, Function<Moment, String> dateFormat) {
        return EXACT_FORM_PATTERN
                .matcher(message)
                .replaceAll(form -> Matcher.quoteReplacement(inWords(form, dateFormat)));
    }

    private static String inWords(MatchResult form, Function<Moment, String> dateFormat) {
        String text = form.group();
        try {
            if (form.group("time") != null) {
                return dateFormat.apply(Moment.at(Instant.parse(text)));
            }
            if (form.group("duration") != null) {
                return inWords(Duration.parse(text));
            }
        } catch (DateTimeException _) {
            return text;
        }
        if (form.group("bytes") != null) {
            return Sizes.of(Long.parseLong(form.group("bytes").replace(",", "")));
        }
        return form.group("state") == null
                ? text
                : Letters.lower(text.replace("_IN_DR", "")).replace('_', ' ');
    }

    /** Does not round, so that two durations that differ also read differently. */
    private static String inWords(Duration duration) {
        String span = TimeSpan.of(duration);
        return PageFormat.count(
                Long.parseLong(span.substring(0, span.length() - 1)),
                switch (span.charAt(span.length() - 1)) {
                    case 'd' -> "day";
                    case 'h' -> "hour";
                    case 'm' -> "minute";
                    default -> "second";
                });
    }
}
