package io.holdfast.node.jobs;

import io.holdfast.node.api.StatusView;
import io.holdfast.standard.Endpoint;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What a job or a due backup waits for; see {@link StatusView.Waiting}. */
public record WaitReason(String kind, String description) {
    static final WaitReason AGENT = new WaitReason("agent", "an agent that does not answer");
    static final WaitReason CLIENT = new WaitReason("client", "earlier jobs of the same client");
    public static final WaitReason LEADER = new WaitReason(
            "leader", "the leader, whose heap (-Xmx) takes " + JobSlots.MAX_BACKUPS_PER_LEADER + " backups at once");
    public static final WaitReason SILENT_AGENTS =
            new WaitReason("silent-agents", "the end of many jobs whose agents do not answer");
    public static final WaitReason CATALOG = new WaitReason("catalog", "a catalog that does not answer");
    public static final WaitReason SCHEDULE =
            new WaitReason("schedule", "a schedule's limit per group, storage or network");
    public static final WaitReason NEXT_ROUND = new WaitReason("start", "others that are just being started");
    public static final WaitReason SWITCHOVER = new WaitReason("switchover", "the end of the switchover");

    public static WaitReason storageStream(Endpoint storage) {
        return new WaitReason("stream", "a free stream at storage " + storage);
    }

    static WaitReason continuousSlot(Endpoint storage) {
        return new WaitReason(
                "stream",
                "room for more continuous sources at storage %s; give it more heap or streams".formatted(storage));
    }

    static WaitReason restoreSlot(Endpoint storage) {
        return new WaitReason("restore", "other restores from storage " + storage);
    }

    /** Counts the jobs per reason, most frequent first. */
    public static List<StatusView.Waiting> count(Stream<WaitReason> reasons) {
        return reasons.collect(Collectors.groupingBy(reason -> reason, Collectors.counting())).entrySet().stream()
                .map(one -> new StatusView.Waiting(
                        one.getKey().kind,
                        one.getKey().description,
                        one.getValue().intValue()))
                .sorted(Comparator.comparingInt(StatusView.Waiting::jobs)
                        .reversed()
                        .thenComparing(StatusView.Waiting::what))
                .toList();
    }
}
