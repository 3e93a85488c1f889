package io.holdfast.standard;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The typed view of a resource of type {@code group}: what its clients have in common. Membership is stored only in the clients.
 *
 * @param name unique among groups
 * @param schedule name of a schedule resource
 * @param policy name of a policy resource
 * @param device name of the device resource that the clients' backups go to
 * @param standInsOnly whether DR suspends its clients without a stand-in even if their own agents answer
 * @param exclude patterns that apply to each of its clients, before the client's own
 */
public record GroupResource(
        String name, String schedule, String policy, String device, boolean standInsOnly, List<String> exclude) {
    public static final String EXCLUDE_KEY = "exclude";

    private static final String STAND_INS_ONLY_KEY = "standInsOnly";

    public GroupResource {
        ResourceInfo.requireText("group name", name);
        ResourceInfo.requireText("group schedule", schedule);
        ResourceInfo.requireText("group policy", policy);
        ResourceInfo.requireText("group device", device);
        exclude = List.copyOf(exclude);
        BackupRules.requirePatterns("group exclude", exclude);
    }

    public GroupResource(String name, String schedule, String policy, String device) {
        this(name, schedule, policy, device, false, List.of());
    }

    public static GroupResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.GROUP);
        return new GroupResource(
                resource.name(),
                info.required("schedule"),
                info.required("policy"),
                info.required("device"),
                info.parse(STAND_INS_ONLY_KEY, info.optional(STAND_INS_ONLY_KEY).orElse("false"), BooleanParser::parse),
                info.optional(EXCLUDE_KEY).map(text -> text.lines().toList()).orElse(List.of()));
    }

    public Resource toResource(UUID id) {
        Map<String, String> info = new TreeMap<>(Map.of("schedule", schedule, "policy", policy, "device", device));
        if (standInsOnly) {
            info.put(STAND_INS_ONLY_KEY, "true");
        }
        if (!exclude.isEmpty()) {
            info.put(EXCLUDE_KEY, String.join("\n", exclude));
        }
        return ResourceInfo.newResource(id, Resource.Type.GROUP, name, info);
    }
}
