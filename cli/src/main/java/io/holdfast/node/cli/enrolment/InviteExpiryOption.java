package io.holdfast.node.cli.enrolment;

import io.holdfast.node.cli.support.CliException;
import io.holdfast.standard.TimeSpan;
import java.time.Duration;
import picocli.CommandLine.Option;

/** The option that sets how long an invitation is valid. */
public final class InviteExpiryOption {
    private static final Duration MAX_VALIDITY = Duration.ofDays(7);

    @Option(
            names = "--valid",
            paramLabel = "TIME",
            description = "Validity of the join command, as in 30m; at most 7d. Default: 4h.")
    private String validity = "4h";

    public Duration duration() {
        Duration time = TimeSpan.parse(validity);
        if (!time.isPositive() || time.compareTo(MAX_VALIDITY) > 0) {
            throw CliException.usage(
                    "A join command cannot be valid for " + validity + ".", "Give --valid a time of at most 7d.");
        }
        return time;
    }
}
