package io.holdfast.portal;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.Sizes;
import io.holdfast.web.page.PageFormat;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Function;

/** The display text for a system's certification status. Pure. */
public record CertificationLabel(OwnerApi.Owned system, Instant now, Function<Moment, String> dateFormat) {
    public String badgeTone() {
        return switch (system.certification()) {
            case CERTIFIED -> "good";
            case NOT_CERTIFIED -> "bad";
            case UNKNOWN -> "";
        };
    }

    public String badgeText() {
        if (system.certification() != OwnerApi.Certification.UNKNOWN) {
            return system.certification().words();
        }
        return system.verdict() == null
                ? "never certified"
                : system.until() == null ? "unknown" : "certification expired";
    }

    /** Returns the certification status as a sentence for an auditor. */
    public String title() {
        OwnerApi.Verdict verdict = system.verdict();
        if (verdict == null) {
            return "Nobody has certified a restore of " + system.name();
        }
        if (verdict.flaw() != null) {
            return "The last verdict on " + system.name() + " is void";
        }
        String tested = verdict.by()
                + " tested it on "
                + dateFormat.apply(verdict.judgement().test().began());
        return system.name()
                + switch (system.certification()) {
                    case CERTIFIED -> " is certified: " + tested;
                    case NOT_CERTIFIED -> " is not certified: " + tested + ", and was not satisfied";
                    case UNKNOWN -> " is no longer certified: " + tested;
                };
    }

    /** Returns the days until the certification expires, rounded up; 0 without one. */
    public long daysLeft() {
        Moment until = system.until();
        return until == null
                ? 0
                : Math.max(
                        0,
                        Math.ceilDiv(
                                Duration.between(now, PageFormat.toInstant(until))
                                        .toSeconds(),
                                86_400));
    }

    public String validityText() {
        Moment until = system.until();
        if (until == null) {
            return "a certification is valid for " + system.lifeDays() + " days";
        }
        return (daysLeft() > 0 ? "valid until " : "expired on ") + dateFormat.apply(until);
    }

    /** Describes what a test restored, such as {@code 12 files, 1.9 TB in 14 min}. */
    public static String testSummary(OwnerApi.RestoreTest test) {
        return "%s, %s in %s"
                .formatted(
                        PageFormat.count(test.files(), "file"),
                        Sizes.of(test.bytes()),
                        PageFormat.duration(Math.max(100, test.millis()) / 1e3));
    }

    public static String verdictText(OwnerApi.Verdict verdict) {
        return verdict.flaw() != null ? "void" : verdict.judgement().satisfied() ? "satisfied" : "not satisfied";
    }
}
