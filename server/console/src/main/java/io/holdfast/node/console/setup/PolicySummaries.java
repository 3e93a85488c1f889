package io.holdfast.node.console.setup;

import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.ResourceView;
import io.holdfast.standard.GroupResource;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Retention;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.web.page.PageFormat;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalTime;
import java.time.format.TextStyle;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Readable summaries of policies, groups and schedules. Pure; one pass over the clients. */
public record PolicySummaries(List<Policy> policies, List<Group> groups, List<Schedule> schedules) {
    private static final Pattern SIMPLE_CRON_PATTERN =
            Pattern.compile("(\\d+) (\\d+|\\*|\\*/(?:2|3|4|6|8|12)) \\* \\* (\\*|[0-7])");

    /** Whether the targets of a policy are met, with a colour and the reason. */
    public record Verdict(String tone, String label, String reason) {}

    public record Policy(
            String name, String frequency, String greenAt, String retention, long clients, Verdict compliance) {}

    public record Group(GroupResource resource, long clients) {}

    /** A schedule, with the number of groups that use it. */
    public record Schedule(String name, String when, String level, long groups) {}

    /**
     * Builds the summaries.
     *
     * @param resources looks up the resources of a type
     * @param clientStatuses the clients' backup status; a missing client counts as not measured
     */
    static PolicySummaries of(Function<String, List<ResourceView>> resources, List<ClientView> clientStatuses) {
        Map<UUID, ClientView> statusById = clientStatuses.stream().collect(Collectors.toMap(ClientView::id, c -> c));
        Map<String, List<ResourceView>> members = resources.apply("client").stream()
                .filter(c -> !"true".equals(c.info().get("retired")))
                .collect(Collectors.groupingBy(c -> c.info().getOrDefault("group", "")));
        List<GroupResource> groups = resources.apply("group").stream()
                .map(r -> GroupResource.of(r.toResource()))
                .toList();
        List<Schedule> schedules = resources.apply("schedule").stream()
                .map(r -> ScheduleResource.of(r.toResource()))
                .map(s -> new Schedule(
                        s.name(),
                        describeSchedule(s),
                        s.level(),
                        groups.stream()
                                .filter(g -> g.schedule().equals(s.name()))
                                .count()))
                .toList();
        List<Policy> policies = new ArrayList<>();
        for (ResourceView view : resources.apply("policy")) {
            PolicyResource policy = PolicyResource.of(view.toResource());
            List<GroupResource> own = groups.stream()
                    .filter(g -> g.policy().equals(policy.name()))
                    .toList();
            List<ResourceView> clients = own.stream()
                    .flatMap(g -> members.getOrDefault(g.name(), List.of()).stream())
                    .toList();
            List<String> times = schedules.stream()
                    .filter(s -> own.stream().anyMatch(g -> g.schedule().equals(s.name())))
                    .map(Schedule::when)
                    .toList();
            policies.add(new Policy(
                    policy.name(),
                    describeFrequency(policy, times),
                    describeLevel(policy.greenAt()),
                    describeRetention(policy),
                    clients.size(),
                    checkCompliance(
                            policy,
                            clients.size(),
                            clients.stream()
                                    .map(c -> statusById.get(c.id()))
                                    .filter(Objects::nonNull)
                                    .toList())));
        }
        return new PolicySummaries(
                policies,
                groups.stream()
                        .map(g -> new Group(
                                g, members.getOrDefault(g.name(), List.of()).size()))
                        .toList(),
                schedules);
    }

    private static String describeFrequency(PolicyResource policy, List<String> times) {
        if (times.isEmpty()) {
            return "no group uses it";
        }
        return policy.rpo()
                .map(rpo -> "at least every " + formatDuration(rpo))
                .orElse((times.size() == 1 ? times.getFirst() : "by " + times.size() + " schedules")
                        + policy.rpoOf(true)
                                .map(rpo -> "; critical clients at least every " + formatDuration(rpo))
                                .orElse(""));
    }

    static Verdict checkCompliance(PolicyResource policy, int clients, List<ClientView> known) {
        boolean hasTarget = policy.rpo().isPresent()
                || policy.rto().isPresent()
                || known.stream().anyMatch(client -> client.rpo() != null);
        if (clients == 0 || !hasTarget) {
            return new Verdict("soft", clients == 0 ? "no clients" : "no target", "");
        }
        double slowest = 0;
        int unmeasured = clients - known.size();
        for (ClientView client : known) {
            ClientView.Rpo rpo = client.rpo();
            ClientView.Rto rto = client.rto();
            if (rpo != null && (rpo.problem() != null || !rpo.held())) {
                return new Verdict(
                        "warn",
                        "no",
                        client.name()
                                + ": "
                                + Objects.requireNonNullElse(
                                        rpo.problem(), PageFormat.duration(rpo.seconds()) + " would be lost now"));
            }
            if (rto != null && Boolean.FALSE.equals(rto.held())) {
                return new Verdict("warn", "no", client.name() + ": a restore takes longer than " + rto.target());
            }
            if (client.lastBackup() == null
                    || (rto != null && rto.held() == null)
                    || (rpo == null && policy.rpo().isPresent())) {
                unmeasured++;
            }
            slowest = Math.max(slowest, rpo == null ? 0 : rpo.takes());
        }
        return unmeasured > 0
                ? new Verdict("soft", "not known", "not measured for " + PageFormat.count(unmeasured, "client"))
                : new Verdict("good", "yes", slowest > 0 ? "slowest: " + PageFormat.duration(slowest) : "");
    }

    /** Returns the words that complete "green when it is". */
    public static String describeLevel(PolicyResource.GreenAt level) {
        return switch (level) {
            case LOCAL -> "at the active site";
            case DR_LOG -> "known at both sites";
            case DR_DATA -> "at both sites";
        };
    }

    private static String describeRetention(PolicyResource policy) {
        return describeRetention(policy.retention())
                + policy.retentionDr()
                        .map(dr -> "; at DR " + describeRetention(dr))
                        .orElse("")
                + (policy.lockUntilExpiry()
                        ? "; locked until expiry"
                        : policy.locks() ? "; locked for " + formatDuration(policy.lock()) : "");
    }

    private static String describeRetention(Retention retention) {
        return retention
                .toString()
                .replaceFirst(
                        "^P[^,]+",
                        retention.keepFor().map(PolicySummaries::formatDuration).orElse(""));
    }

    /** Formats a duration, such as {@code 6 h} or {@code 30 days}. */
    public static String formatDuration(Duration time) {
        return PageFormat.duration((double) time.toSeconds());
    }

    /** Describes a common schedule in words, and any other by its cron expression. */
    static String describeSchedule(ScheduleResource schedule) {
        return describeStart(schedule)
                + schedule.window()
                        .map(window -> ", spread until " + window.closes())
                        .orElse("");
    }

    private static String describeStart(ScheduleResource schedule) {
        Matcher cron = SIMPLE_CRON_PATTERN.matcher(schedule.cron().text());
        String zone = " " + schedule.zone().getId();
        if (!cron.matches() || (cron.group(2).startsWith("*") && !cron.group(3).equals("*"))) {
            return schedule.cron().text() + zone;
        }
        if (cron.group(2).startsWith("*")) {
            return cron.group(2).equals("*")
                    ? "every hour"
                    : "every " + cron.group(2).substring(2) + " hours";
        }
        String day = cron.group(3).equals("*")
                ? "day"
                : DayOfWeek.SUNDAY.plus(Integer.parseInt(cron.group(3))).getDisplayName(TextStyle.FULL, Locale.ENGLISH);
        return "every %s at %s%s"
                .formatted(day, LocalTime.of(Integer.parseInt(cron.group(2)), Integer.parseInt(cron.group(1))), zone);
    }

    public String title() {
        List<Policy> missed = policies.stream()
                .filter(p -> p.compliance().tone().equals("warn"))
                .toList();
        if (!missed.isEmpty()) {
            return missed.size() == 1
                    ? "Policy " + missed.getFirst().name() + " is not met"
                    : missed.size() + " policies are not met";
        }
        return policies.isEmpty()
                ? "There is no policy to show"
                : (policies.size() == 1 ? "1 policy covers " : policies.size() + " policies cover ")
                        + PageFormat.count(
                                policies.stream().mapToLong(Policy::clients).sum(), "client");
    }
}
