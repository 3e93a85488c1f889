package io.holdfast.node.cli.storage;

import io.holdfast.common.Retry;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.cluster.NodeCommand;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.DurationConverter;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.standard.AbsentMember;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.standard.Resource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Shows the pools. */
@Command(
        name = "pool",
        description = {
            "Show the pools of storages: their members, each one's share, who is in the grid, and which tasks run.",
            "To make or change one: holdfast device set NAME --storages l1,l2,l4",
            "For a member that is away, it says when the others rebuild its share, or why they cannot. To set the time: holdfast device set NAME --rebuild-after 12h"
        },
        footer = {"", "Example: holdfast storage pool --wait 3600"})
public final class PoolCommand extends ApiCommand {
    /** The fields that a new pooled device inherits from a device that one of its storages already serves. */
    public static final Set<String> INHERITED_FIELDS = Set.of("ip", "storage", "location");

    private static final int MAX_BACKUPS_LISTED = 5;

    @Option(
            names = "--wait",
            paramLabel = "SECONDS",
            converter = DurationConverter.Seconds.class,
            defaultValue = "0",
            description = "How long to wait for all pools to finish rebalancing; the exit code says whether they did.")
    private long waitSeconds;

    /**
     * A pool.
     *
     * @param storage its address in identifiers, at its site
     * @param state {@code steady}, {@code moving} or {@code draining}
     * @param version the version of the map that routes chunks
     * @param openBackups while draining: the oldest running backups, which may still send to a leaving member
     * @param absent the unreachable members, and evicted ones that the device still lists
     */
    record Shown(
            String storage,
            String state,
            long version,
            List<Member> members,
            List<OpenBackup> openBackups,
            List<Absent> absent) {}

    /**
     * A member that is or was unreachable.
     *
     * @param rebuild {@code waiting}, {@code blocked}, {@code evicted} or {@code returned}
     * @param advice what happens next, and which command to run
     */
    record Absent(String node, Moment since, String rebuild, String advice) {}

    /** A backup that has not ended. */
    record OpenBackup(UUID job, String client, Moment started) {}

    /**
     * A storage service in a pool.
     *
     * @param state {@code member}, {@code joining} or {@code leaving}
     * @param partitions how many of the 1024 partitions it owns
     * @param bytes the bytes stored; -1 if it is unreachable
     * @param inGrid whether it is known to be in the pool's grid
     * @param tasks its running tasks
     */
    record Member(
            String node,
            String site,
            String endpoint,
            String state,
            int partitions,
            boolean reachable,
            long bytes,
            long freeBytes,
            boolean inGrid,
            List<StatusView.Task> tasks) {}

    @Override
    public int run(ClusterClient cluster, CommandOutput output) throws InterruptedException {
        Retry retry = Retry.upTo(Duration.ofSeconds(waitSeconds), Duration.ofMillis(500));
        List<PoolResource> pools = fetchPools(cluster);
        while (!isSettled(pools, cluster) && retry.pause()) {
            pools = fetchPools(cluster);
        }
        StatusView status = cluster.status();
        Map<Endpoint, List<AbsentMember>> absent = fetchAbsentMembers(cluster);
        List<Shown> shown = pools.stream()
                .map(pool -> toView(
                        pool,
                        status.stores(),
                        openBackups(pool, cluster),
                        absent.getOrDefault(pool.storage(), List.of()).stream()
                                .map(one -> toView(one, status.needs()))
                                .toList()))
                .toList();
        output.result(
                shown,
                shown.isEmpty()
                        ? "There is no pool: each storage stands alone. See: holdfast storage pool --help"
                        : format(shown));
        return waitSeconds == 0 || isSettled(pools, cluster) ? ExitCode.DONE : ExitCode.INCOMPLETE;
    }

    private static List<PoolResource> fetchPools(ClusterClient cluster) {
        return cluster.resources(Resource.Type.POOL, PoolResource::of);
    }

    private static Map<Endpoint, List<AbsentMember>> fetchAbsentMembers(ClusterClient cluster) {
        return cluster.resources(Resource.Type.POOL).stream()
                .collect(Collectors.toMap(
                        view -> Endpoint.parse(view.name()), view -> AbsentMember.of(view.toResource())));
    }

    private static Absent toView(AbsentMember member, List<StatusView.Need> needs) {
        return new Absent(
                member.node(),
                Moment.of(TimeUnit.SECONDS.toMicros(member.since().getEpochSecond())),
                member.state().word(),
                needs.stream()
                        .filter(need -> need.kind().equals("pool-member")
                                && need.subject().equals("node " + member.node()))
                        .map(StatusView.Need::line)
                        .findFirst()
                        .orElse("Pool member " + member.node() + " is away; see: holdfast status"));
    }

    private static List<OpenBackup> openBackups(PoolResource pool, ClusterClient cluster) {
        if (!pool.state().equals("draining")) {
            return List.of();
        }
        var open = new Requests.JobFilter(null, JobView.State.OPEN, Integer.MAX_VALUE);
        return cluster.read(api -> api.jobs(open)).reversed().stream()
                .filter(job -> job.jobKind().writesBackup())
                .limit(MAX_BACKUPS_LISTED)
                .map(job -> new OpenBackup(job.id(), job.clientName(), job.started()))
                .toList();
    }

    private static List<DeviceResource> fetchDevices(ClusterClient cluster) {
        return cluster.resources(Resource.Type.DEVICE, DeviceResource::of);
    }

    /** Whether all pools are steady and match the devices' configuration, on which the leader may not have acted yet. */
    private static boolean isSettled(List<PoolResource> pools, ClusterClient cluster) {
        if (!pools.stream().allMatch(pool -> pool.state().equals("steady"))) {
            return false;
        }
        StatusView status = cluster.status();
        Set<Set<String>> served = new HashSet<>();
        pools.forEach(pool -> served.add(Set.copyOf(pool.map().nodes())));
        for (StatusView.Member node : status.members()) {
            boolean alone =
                    pools.stream().noneMatch(pool -> pool.member(node.node()).isPresent());
            if (alone
                    && status.stores().stream()
                            .anyMatch(store -> host(store.endpoint()).equals(host(node.address())))) {
                served.add(Set.of(node.node()));
            }
        }
        Set<String> evicted = fetchAbsentMembers(cluster).values().stream()
                .flatMap(List::stream)
                .filter(AbsentMember::isEvicted)
                .map(AbsentMember::node)
                .collect(Collectors.toSet());
        return fetchDevices(cluster).stream()
                .allMatch(device -> served.containsAll(device.storages().stream()
                        .filter(node -> !evicted.contains(node))
                        .collect(Collectors.groupingBy(
                                node -> NodeCommand.requireMember(status, node).site(), Collectors.toSet()))
                        .values()));
    }

    private static String host(String endpoint) {
        return Endpoint.parse(endpoint).host();
    }

    static Shown toView(PoolResource pool, List<StatusView.Store> stores, List<OpenBackup> open, List<Absent> absent) {
        List<Member> members = new ArrayList<>();
        for (PoolMap.Member member : pool.members()) {
            String node = member.node();
            String at = member.endpoint().toString();
            StatusView.Store store = stores.stream()
                    .filter(one -> one.endpoint().equals(at))
                    .findFirst()
                    .orElse(new StatusView.Store("", at, false, -1, -1, -1, -1, null, null, null));
            String state = !pool.goal().nodes().contains(node)
                    ? "leaving"
                    : pool.map().nodes().contains(node) ? "member" : "joining";
            members.add(new Member(
                    node,
                    store.site(),
                    at,
                    state,
                    pool.map().share(node),
                    store.reachable(),
                    store.packBytes(),
                    store.freeBytes(),
                    Boolean.TRUE.equals(store.inGrid()),
                    Objects.requireNonNullElse(store.tasks(), List.of())));
        }
        return new Shown(pool.storage().toString(), pool.state(), pool.map().version(), members, open, absent);
    }

    private static String format(StatusView.Task task) {
        return task.total() > 0
                ? task.kind() + " " + (int) Math.min(100, 100.0 * task.done() / task.total()) + " %"
                : task.kind();
    }

    static String format(List<Shown> pools) {
        CliFormat.Table table = new CliFormat.Table(
                "POOL", "STATE", "NODE", "SITE", "IS", ">SHARE", ">HOLDS", ">FREE", "GRID", "TASKS");
        for (Shown pool : pools) {
            for (Member member : pool.members()) {
                table.row(
                        pool.storage(),
                        pool.state(),
                        member.node(),
                        member.site(),
                        member.state() + (member.reachable() ? "" : ", no answer"),
                        Math.round(100.0 * member.partitions() / PoolMap.PARTITIONS) + " %",
                        member.reachable() ? CliFormat.bytes(member.bytes()) : "-",
                        member.reachable() ? CliFormat.bytes(member.freeBytes()) : "-",
                        member.inGrid() ? "in" : pool.members().size() > 1 ? "out" : "-",
                        member.tasks().stream().map(PoolCommand::format).collect(Collectors.joining(", ")));
            }
        }
        List<String> open = pools.stream()
                .flatMap(pool -> pool.openBackups().stream())
                .distinct()
                .map(one -> "  %s  of %s, since %s".formatted(one.job(), one.client(), CliFormat.time(one.started())))
                .toList();
        String text = table
                + pools.stream()
                        .flatMap(pool -> pool.absent().stream())
                        .map(one -> "\n" + one.advice())
                        .collect(Collectors.joining());
        return open.isEmpty()
                ? text
                : "%s\nA member leaves when the backups that may send to it have ended. The oldest that are open:\n%s\nTo end one: holdfast jobs ID --cancel"
                        .formatted(text, String.join("\n", open));
    }

    /** Adds the {@link #INHERITED_FIELDS} that a new device's options omit. */
    public static Map<String, String> withInheritedFields(Map<String, String> fields, ClusterClient cluster) {
        if (fields.keySet().containsAll(INHERITED_FIELDS)) {
            return fields;
        }
        Set<String> hosts = new HashSet<>();
        if (fields.containsKey("storages")) {
            StatusView status = cluster.status();
            for (String node : fields.get("storages").split(",", -1)) {
                hosts.add(host(NodeCommand.requireMember(status, node.strip()).address()));
            }
        }
        DeviceResource served = fetchDevices(cluster).stream()
                .filter(device ->
                        hosts.contains(cluster.currentAddress(device.storage()).host()))
                .findFirst()
                .orElseThrow(() -> CliException.usage(
                        "A device needs --ip, --storage and --location, or --storages of which one serves a device already.",
                        "See: holdfast device add --help"));
        Map<String, String> all = new LinkedHashMap<>(fields);
        all.putIfAbsent("ip", served.ip());
        all.putIfAbsent("storage", served.storage().toString());
        all.putIfAbsent("location", served.location());
        return all;
    }
}
