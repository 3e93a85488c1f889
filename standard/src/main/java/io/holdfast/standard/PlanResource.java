package io.holdfast.standard;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The typed view of a resource of type {@code plan}: the order in which clients are recovered and started.
 *
 * @param trusted whether its dumps, base backups and guests may be loaded on the client's other machine
 * @param testSchedule the name of the schedule on which it is tested, instead of weekly
 * @param autoTest whether it is tested weekly and after each change
 */
public record PlanResource(
        String name, List<PlanStep> steps, boolean trusted, Optional<String> testSchedule, boolean autoTest) {
    /** The plan that covers all critical clients, unless a resource has this name. */
    public static final String CRITICAL = "critical";

    /** The field with the steps, one per line. */
    public static final String STEPS_KEY = "steps";

    public static final String TEST_SCHEDULE_KEY = "testSchedule";
    public static final String NO_AUTO_TEST_KEY = "noAutoTest";
    static final List<String> FIELDS = List.of(STEPS_KEY, "trusted", TEST_SCHEDULE_KEY, NO_AUTO_TEST_KEY);
    private static final int MAX_STEPS = 100;

    public PlanResource {
        steps = List.copyOf(steps);
        if (steps.isEmpty() || steps.size() > MAX_STEPS) {
            throw new FormatException("plan", name, "1 to " + MAX_STEPS + " steps");
        }
        Set<String> names = new HashSet<>();
        Set<PlanStep.Member> members = new HashSet<>();
        Set<String> clients = new HashSet<>();
        for (PlanStep step : steps) {
            if (!names.add(step.name())) {
                throw new FormatException("step of plan '" + name + "'", step.name(), "a name that no other step has");
            }
            for (PlanStep.Member member : step.members()) {
                boolean isWhole = member.source().isEmpty();
                if (members.contains(new PlanStep.Member(member.client(), Optional.empty()))
                        || (!clients.add(member.client()) && isWhole)
                        || !members.add(member)) {
                    throw new FormatException(
                            "member of plan '" + name + "'", member.toString(), "each source in one step only");
                }
            }
        }
    }

    /** The names of its clients. */
    public List<String> clients() {
        return steps.stream()
                .flatMap(step -> step.members().stream())
                .map(PlanStep.Member::client)
                .distinct()
                .toList();
    }

    /** A digest of all that decides what a run does. */
    public String definition() {
        return Sha256.hex(trusted + steps.stream().map(PlanStep::toJson).collect(Collectors.joining()));
    }

    public static PlanResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.PLAN);
        return new PlanResource(
                resource.name(),
                info.required(STEPS_KEY)
                        .lines()
                        .map(line -> info.parse(STEPS_KEY, line, PlanStep::parse))
                        .toList(),
                BackupRules.parseFlag(info, "trusted"),
                info.optional(TEST_SCHEDULE_KEY),
                !BackupRules.parseFlag(info, NO_AUTO_TEST_KEY));
    }

    public Resource toResource(UUID id) {
        Map<String, String> info = new TreeMap<>();
        info.put(STEPS_KEY, steps.stream().map(PlanStep::toJson).collect(Collectors.joining("\n")));
        if (trusted) {
            info.put("trusted", "true");
        }
        if (!autoTest) {
            info.put(NO_AUTO_TEST_KEY, "true");
        }
        testSchedule.ifPresent(schedule -> info.put(TEST_SCHEDULE_KEY, schedule));
        return ResourceInfo.newResource(id, Resource.Type.PLAN, name, info);
    }
}
