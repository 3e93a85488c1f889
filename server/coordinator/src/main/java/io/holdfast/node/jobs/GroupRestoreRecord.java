package io.holdfast.node.jobs;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import io.holdfast.node.api.GroupRestoreApi.DeviceResult;
import io.holdfast.node.api.GroupRestoreApi.GroupDevice;
import io.holdfast.node.api.GroupRestoreApi.GroupRestore;
import io.holdfast.node.api.GroupRestoreApi.GroupRule;
import io.holdfast.node.api.GroupRestoreApi.GroupState;
import io.holdfast.node.api.GroupRestoreApi.ReferenceBackup;
import io.holdfast.node.api.Moment;
import io.holdfast.node.client.ApiJson;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RevocationResource;
import io.holdfast.standard.TagRule;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * A group restore as the cluster state keeps it: one resource for the job, named by its id, and one for each page of {@value #PAGE}
 * devices, named {@code ID/PAGE}. So a result rewrites a few kilobytes, and a failover carries all of it along. Pure.
 *
 * @param version of the job's resource
 */
public record GroupRestoreRecord(UUID id, long version, Terms terms, Progress course) {
    /** Devices on a page. */
    static final int PAGE = 250;

    private static final String TERMS = "terms";
    private static final String COURSE = "course";
    private static final String DEVICES = "devices";

    /**
     * What was asked for.
     *
     * @param order signed, in base64; empty in a dry run, and once the job has ended
     * @param vouching whose revocation ends the job
     * @param lapsesMicros after that no device obeys the order
     */
    public record Terms(
            String referenceGroup,
            String to,
            String by,
            boolean dryRun,
            List<ReferenceBackup> references,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<Attester> vouching,
            List<GroupRule> rules,
            long retrySeconds,
            String order,
            int devices,
            long preparedMicros,
            long lapsesMicros) {
        Terms withoutOrder() {
            return new Terms(
                    referenceGroup,
                    to,
                    by,
                    dryRun,
                    references,
                    vouching,
                    rules,
                    retrySeconds,
                    "",
                    devices,
                    preparedMicros,
                    lapsesMicros);
        }
    }

    /**
     * Somebody on whose word the job rests: a reference device, or the operator.
     *
     * @param subject as a revocation names it
     * @param who for people
     * @param revocations how many named it when the job was prepared. They are counted, so no two clocks need agree
     */
    public record Attester(String subject, String who, long revocations) {
        /** As the cluster state has it now. */
        static Attester of(String subject, String who, ClusterState state) {
            return new Attester(
                    subject,
                    who,
                    state.resources(Resource.Type.REVOCATION).stream()
                            .flatMap(stored ->
                                    RevocationResource.of(stored.resource()).line().stream())
                            .filter(line -> line.subjects().contains(subject))
                            .count());
        }
    }

    /**
     * How far it has come.
     *
     * @param leaders how many have worked on it. Results that one had not written are lost with it
     * @param endedMicros 0 until it has ended
     */
    public record Progress(GroupState state, int leaders, long endedMicros) {}

    /**
     * One device.
     *
     * @param pads its way to the job's key, in base64; empty once it needs none
     * @param tag that it has answered; empty before that
     */
    public record Device(
            UUID client, String pads, DeviceResult result, String tag, int tries, String message) {
        /** The same device with another result. */
        public Device with(DeviceResult now, String why) {
            return new Device(client, now.isOpen() ? pads : "", now, tag, tries, why);
        }

        Device tried() {
            return new Device(client, pads, result, tag, tries + 1, message);
        }

        Device tagged(String said) {
            return new Device(client, pads, result, said, tries, message);
        }

        Device withoutPads() {
            return new Device(client, "", result, tag, tries, message);
        }
    }

    /** All that the cluster state has, newest first. */
    public static List<GroupRestoreRecord> all(ClusterState state) {
        return state.resources(Resource.Type.GROUP_RESTORE).stream()
                .flatMap(stored -> of(stored).stream())
                .sorted(
                        Comparator.comparingLong(
                                        (GroupRestoreRecord job) -> job.terms.preparedMicros)
                                .thenComparing(GroupRestoreRecord::id)
                                .reversed())
                .toList();
    }

    /** The one of an id. */
    public static Optional<GroupRestoreRecord> find(ClusterState state, UUID id) {
        return state.resource(id).flatMap(GroupRestoreRecord::of);
    }

    private static Optional<GroupRestoreRecord> of(VersionedResource stored) {
        Resource resource = stored.resource();
        String terms = resource.info().get(TERMS);
        return resource.type() != Resource.Type.GROUP_RESTORE || terms == null
                ? Optional.empty()
                : Optional.of(
                        new GroupRestoreRecord(
                                resource.id(),
                                stored.version(),
                                json(terms, new TypeReference<Terms>() {}),
                                json(
                                        resource.info().getOrDefault(COURSE, ""),
                                        new TypeReference<Progress>() {})));
    }

    private static <T> T json(String text, TypeReference<T> type) {
        try {
            return ApiJson.read(text, type);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(
                    "The cluster state has a group restore that cannot be read", e);
        }
    }

    /** Its state. */
    public GroupState state() {
        return course.state;
    }

    /** Who of those that it rests on was revoked since it was prepared. */
    Optional<String> revoked(ClusterState state) {
        return terms.vouching.stream()
                .filter(one ->
                        Attester.of(one.subject, one.who, state).revocations > one.revocations)
                .map(Attester::who)
                .findFirst();
    }

    /** Writes the job's own resource; refused when that has changed since it was read. */
    public StateCommand write(Progress next) {
        Terms kept = next.state.hasEnded() ? terms.withoutOrder() : terms;
        return new StateCommand.PutResource(
                resource(
                        id,
                        id.toString(),
                        Map.of(TERMS, ApiJson.print(kept), COURSE, ApiJson.print(next))),
                version);
    }

    /** The same, where only the state changes. */
    public StateCommand write(GroupState next) {
        return write(new Progress(next, course.leaders, course.endedMicros));
    }

    private static Resource resource(UUID id, String name, Map<String, String> info) {
        return new Resource(
                id, "", "", name, Resource.Type.GROUP_RESTORE, info, Optional.empty(), Map.of());
    }

    /** How many pages it has. */
    public int pages() {
        return Math.ceilDiv(terms.devices, PAGE);
    }

    private UUID pageId(int page) {
        return UUID.nameUUIDFromBytes((id + "/" + page).getBytes(StandardCharsets.UTF_8));
    }

    private Stream<Resource> storedPages(ClusterState state) {
        return IntStream.range(0, pages())
                .mapToObj(page -> state.resource(pageId(page)))
                .flatMap(Optional::stream)
                .map(VersionedResource::resource);
    }

    /** Whether the cluster state has all its pages: a leader may be lost while it writes them. */
    public boolean isWhole(ClusterState state) {
        return storedPages(state).count() == pages();
    }

    /** Writes one page of these, which are all its devices. The counts stand beside it, for lists. */
    public StateCommand writePage(int page, List<Device> all) {
        List<Device> devices = all.subList(page * PAGE, Math.min(all.size(), (page + 1) * PAGE));
        Map<String, String> info = new TreeMap<>();
        devices.stream()
                .collect(Collectors.groupingBy(Device::result, Collectors.counting()))
                .forEach((result, count) -> info.put(result.name(), count.toString()));
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (OutputStream out = new DeflaterOutputStream(packed)) {
            out.write(ApiJson.print(devices).getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        info.put(DEVICES, Base64.getEncoder().encodeToString(packed.toByteArray()));
        return new StateCommand.PutResource(
                resource(pageId(page), id + "/" + page, info), StateCommand.ANY_VERSION);
    }

    /** Its devices, in their order. */
    public List<Device> devices(ClusterState state) {
        return storedPages(state).flatMap(page -> unpack(page).stream()).toList();
    }

    private static List<Device> unpack(Resource page) {
        byte[] packed = Base64.getDecoder().decode(page.info().getOrDefault(DEVICES, ""));
        try (InputStream in = new InflaterInputStream(new ByteArrayInputStream(packed))) {
            // A device takes at most 3 kB of it.
            return json(
                    new String(in.readNBytes(PAGE << 12), StandardCharsets.UTF_8),
                    new TypeReference<List<Device>>() {});
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "Page " + page.name() + " of a group restore cannot be read", e);
        }
    }

    /** Takes it out of the cluster state: the pages first, so that none is left without its job. */
    public List<StateCommand> removal(ClusterState state) {
        return Stream.concat(storedPages(state).map(Resource::id), Stream.of(id))
                .<StateCommand>map(
                        one -> new StateCommand.DeleteResource(one, StateCommand.ANY_VERSION))
                .toList();
    }

    /** The rules, checked. */
    List<TagRule> rules() {
        return terms.rules.stream().map(GroupRule::checked).toList();
    }

    /** As people are shown it. */
    public GroupRestore view(ClusterState state, boolean withDevices) {
        Map<DeviceResult, Integer> counts = new TreeMap<>();
        storedPages(state)
                .flatMap(page -> page.info().entrySet().stream())
                .filter(field -> !field.getKey().equals(DEVICES))
                .forEach(count ->
                        counts.merge(
                                DeviceResult.valueOf(count.getKey()),
                                Integer.valueOf(count.getValue()),
                                Integer::sum));
        List<TagRule> rules = rules();
        return new GroupRestore(
                id,
                state(),
                terms.dryRun,
                terms.referenceGroup,
                terms.to,
                terms.by,
                Moment.of(terms.preparedMicros),
                course.endedMicros == 0 ? null : Moment.of(course.endedMicros),
                terms.references,
                terms.rules,
                counts,
                withDevices
                        ? devices(state).stream().map(device -> view(state, rules, device)).toList()
                        : List.of());
    }

    private GroupDevice view(ClusterState state, List<TagRule> rules, Device device) {
        return new GroupDevice(
                device.client,
                state.resource(device.client)
                        .map(client -> client.resource().name())
                        .orElse(device.client.toString()),
                device.result,
                device.tag,
                TagRule.choose(rules, device.tag)
                        .filter(_ -> !device.tag.isEmpty())
                        .map(rule -> terms.references.get(rule.reference()).client())
                        .orElse(""),
                device.tries,
                device.message);
    }
}
