package io.holdfast.node.cli.support;

import io.holdfast.standard.DurationParser;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.TimeSpan;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.function.Function;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converts an option that takes a duration. */
public final class DurationConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
        return parse(text, TimeSpan::parse);
    }

    /** For an option in which a plain number means seconds. */
    public static final class Seconds implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            return parse(text, t -> DurationParser.parseIn(ChronoUnit.SECONDS, t));
        }
    }

    /** For an option in which a plain number means days. */
    public static final class Days implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return Math.toIntExact(parse(text, t -> DurationParser.parseIn(ChronoUnit.DAYS, t)));
        }
    }

    private static <T> T parse(String text, Function<String, T> parser) {
        try {
            return parser.apply(text);
        } catch (FormatException e) {
            throw new TypeConversionException("'" + text + "' is not a time; expected " + e.expected());
        }
    }
}
