package io.holdfast.portal;

import io.holdfast.node.api.JobView;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Identifier;
import io.holdfast.web.model.RestoreSelection;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A job's failure, with advice for its owner. Pure.
 *
 * @param message the error as the cluster reports it
 */
public record JobFailureHint(String message, String advice) {
    public static final int MAX_HINTS_PER_JOB = 20;

    /** Only this prefix of a message is matched against the rules, since the agent controls the message's length. */
    private static final int MAX_MATCHED_CHARS = 1000;

    private record Rule(Pattern pattern, String advice) {
        Rule(String pattern, String advice) {
            this(Pattern.compile(pattern, Pattern.CASE_INSENSITIVE), advice);
        }
    }

    /** The first matching rule applies. */
    private static final List<Rule> RULES = List.of(
            new Rule("permission denied|may not be read", "Give the agent's user permission to access it."),
            new Rule("no space left|quota exceeded", "Free up space on that disk."),
            new Rule("folder for copies", "Ask the backup team to create it."),
            new Rule(
                    "does not exist on this system|is not there|is missing, or|disk was mounted|disk not mounted",
                    "Mount what should be there. If it has moved, or is gone on purpose, tell the backup team."),
            new Rule(
                    "vanished|changed while",
                    "It was in use. If that happens each time, ask the backup team for snapshots."),
            new Rule(
                    "agent.{0,200}(not answer|not reach|unreachable|said nothing|not reported)",
                    "Switch the system on, and see that its agent runs."),
            new Rule(
                    "^the program|program (before|after)", "Check the program that runs before or after this backup."));

    private static final String DEFAULT_ADVICE = "Tell the backup team; they see this job, too.";

    /** Returns hints for the job's result message, then for the warnings and errors in its log. */
    public static List<JobFailureHint> of(JobView job) {
        if (job.state() != JobView.State.FAILED && job.state() != JobView.State.COMPLETE_WITH_WARNINGS) {
            return List.of();
        }
        String root = job.identifiers().stream()
                .findFirst()
                .map(pair -> Identifier.parse((job.jobKind().writesBackup() ? pair.input() : pair.output()).logical())
                        .location())
                .orElse("");
        List<JobFailureHint> lines = job.log().stream()
                .filter(line -> !line.level().equals("INFO") && !line.message().equals(job.message()))
                .map(line -> of(line.path().isEmpty() ? "" : absolutePath(root, line.path()) + ": ", line.message()))
                .distinct()
                .limit(MAX_HINTS_PER_JOB)
                .toList();
        // A generic "with warnings" message adds nothing to the warnings themselves.
        Stream<JobFailureHint> whole = Stream.of(job.message())
                .filter(message -> !message.isEmpty())
                .map(message -> of(EndReason.ofWord(Objects.requireNonNullElse(job.reason(), "")), message))
                .filter(hint -> lines.isEmpty()
                        || job.state() == JobView.State.FAILED
                        || !hint.advice().equals(DEFAULT_ADVICE));
        return Stream.concat(whole, lines.stream())
                .distinct()
                .limit(MAX_HINTS_PER_JOB)
                .toList();
    }

    private static String absolutePath(String root, String path) {
        return path.startsWith("/") ? path : RestoreSelection.join(root, path);
    }

    /** A storage's error may name its media agent, which is not the owner's to switch on. */
    static JobFailureHint of(EndReason reason, String message) {
        return reason == EndReason.STORAGE_UNREACHABLE
                ? new JobFailureHint(
                        message, "The backup storage does not answer; your system is not the cause. " + DEFAULT_ADVICE)
                : of("", message);
    }

    static JobFailureHint of(String prefix, String message) {
        String start = message.substring(0, Math.min(message.length(), MAX_MATCHED_CHARS));
        return new JobFailureHint(
                prefix + message,
                RULES.stream()
                        .filter(rule -> rule.pattern().matcher(start).find())
                        .map(Rule::advice)
                        .findFirst()
                        .orElse(DEFAULT_ADVICE));
    }
}
