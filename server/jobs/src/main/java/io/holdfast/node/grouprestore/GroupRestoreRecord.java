package io.holdfast.node.grouprestore;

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
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateResources;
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
 * A group restore as stored in the cluster state: one resource for the job, named by its id, and one per page of {@value
 * #DEVICES_PER_PAGE} devices, named {@code ID/PAGE}. A result thus rewrites only a few kilobytes, and the job survives a
 * failover. Pure.
 *
 * @param version the version of the job's resource
 */
public record GroupRestoreRecord(UUID id, long version, Terms terms, Progress progress) {
    static final int DEVICES_PER_PAGE = 250;

    private static final String TERMS_KEY = "terms";
    private static final String PROGRESS_KEY = "course";
    private static final String DEVICES_KEY = "devices";

    /**
     * The parameters of the request.
     *
     * @param order the signed order in base64; empty in a dry run, and once the job has ended
     * @param vouching the parties whose revocation ends the job
     * @param lapsesMicros when the order expires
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
            long lapsesMicros,
            boolean noUndo) {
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
                    lapsesMicros,
                    noUndo);
        }
    }

    /**
     * A party that the job trusts: a reference device, or the operator.
     *
     * @param subject its name in revocations
     * @param who its display name
     * @param revocations how many revocations named it when the job was prepared; a count, so that clocks need not agree
     */
    public record Attester(String subject, String who, long revocations) {
        /** Creates an attester with the subject's current revocation count. */
        static Attester of(String subject, String who, ClusterState state) {
            return new Attester(
                    subject,
                    who,
                    state.resources(Resource.Type.REVOCATION).stream()
                            .flatMap(stored -> RevocationResource.of(stored.resource()).line().stream())
                            .filter(line -> line.subjects().contains(subject))
                            .count());
        }
    }

    /**
     * The job's progress.
     *
     * @param leaders how many leaders have worked on the job; a lost leader's unwritten results are lost too
     * @param endedMicros 0 until the job has ended
     */
    public record Progress(GroupState state, int leaders, long endedMicros) {}

    /**
     * The status of one device.
     *
     * @param pads the job's key, wrapped for this device, in base64; empty once no longer needed
     * @param tag the tag that the device reported; empty until then
     */
    public record Device(UUID client, String pads, DeviceResult result, String tag, int tries, String message) {
        /** Returns a copy with another result. A final result drops the pads. */
        public Device withResult(DeviceResult newResult, String newMessage) {
            return new Device(client, newResult.isOpen() ? pads : "", newResult, tag, tries, newMessage);
        }

        Device withAttemptCounted() {
            return new Device(client, pads, result, tag, tries + 1, message);
        }

        Device withTag(String reportedTag) {
            return new Device(client, pads, result, reportedTag, tries, message);
        }

        Device withoutPads() {
            return new Device(client, "", result, tag, tries, message);
        }
    }

    /** Returns all group restores, newest first. */
    public static List<GroupRestoreRecord> all(ClusterState state) {
        return state.resources(Resource.Type.GROUP_RESTORE).stream()
                .flatMap(stored -> of(stored).stream())
                .sorted(Comparator.comparingLong((GroupRestoreRecord job) -> job.terms.preparedMicros)
                        .thenComparing(GroupRestoreRecord::id)
                        .reversed())
                .toList();
    }

    public static Optional<GroupRestoreRecord> find(ClusterState state, UUID id) {
        return state.resource(id).flatMap(GroupRestoreRecord::of);
    }

    private static Optional<GroupRestoreRecord> of(VersionedResource stored) {
        Resource resource = stored.resource();
        String terms = resource.info().get(TERMS_KEY);
        return resource.type() != Resource.Type.GROUP_RESTORE || terms == null
                ? Optional.empty()
                : Optional.of(new GroupRestoreRecord(
                        resource.id(),
                        stored.version(),
                        parseJson(terms, new TypeReference<Terms>() {}),
                        parseJson(resource.info().getOrDefault(PROGRESS_KEY, ""), new TypeReference<Progress>() {})));
    }

    private static <T> T parseJson(String text, TypeReference<T> type) {
        try {
            return ApiJson.read(text, type);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("The cluster state has a group restore that cannot be read", e);
        }
    }

    public GroupState state() {
        return progress.state;
    }

    /** Returns the name of an attester that was revoked since the job was prepared. */
    Optional<String> revokedAttester(ClusterState state) {
        return terms.vouching.stream()
                .filter(one -> Attester.of(one.subject, one.who, state).revocations > one.revocations)
                .map(Attester::who)
                .findFirst();
    }

    /** Returns the command that stores new progress. It is refused if the job's resource has changed since it was read. */
    public StateCommand updateCommand(Progress next) {
        Terms kept = next.state.hasEnded() ? terms.withoutOrder() : terms;
        return new StateCommand.PutResource(
                StateResources.plain(
                        id,
                        id.toString(),
                        Resource.Type.GROUP_RESTORE,
                        Map.of(TERMS_KEY, ApiJson.print(kept), PROGRESS_KEY, ApiJson.print(next))),
                version);
    }

    /** Returns the command that changes only the job's state. */
    public StateCommand updateCommand(GroupState next) {
        return updateCommand(new Progress(next, progress.leaders, progress.endedMicros));
    }

    public int pageCount() {
        return Math.ceilDiv(terms.devices, DEVICES_PER_PAGE);
    }

    private UUID pageId(int page) {
        return StateQueries.idOf(id + "/" + page);
    }

    private Stream<Resource> storedPages(ClusterState state) {
        return IntStream.range(0, pageCount())
                .mapToObj(page -> state.resource(pageId(page)))
                .flatMap(Optional::stream)
                .map(VersionedResource::resource);
    }

    /** Pages may be missing if a leader was lost while writing them. */
    public boolean hasAllPages(ClusterState state) {
        return storedPages(state).count() == pageCount();
    }

    /** Returns the command that stores one page of devices, with counts per result so that listings need not unpack it. */
    public StateCommand writePageCommand(int page, List<Device> allDevices) {
        List<Device> devices =
                allDevices.subList(page * DEVICES_PER_PAGE, Math.min(allDevices.size(), (page + 1) * DEVICES_PER_PAGE));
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
        info.put(DEVICES_KEY, Base64.getEncoder().encodeToString(packed.toByteArray()));
        return new StateCommand.PutResource(
                StateResources.plain(pageId(page), id + "/" + page, Resource.Type.GROUP_RESTORE, info),
                StateCommand.ANY_VERSION);
    }

    public List<Device> devices(ClusterState state) {
        return storedPages(state).flatMap(page -> unpack(page).stream()).toList();
    }

    private static List<Device> unpack(Resource page) {
        byte[] packed = Base64.getDecoder().decode(page.info().getOrDefault(DEVICES_KEY, ""));
        try (InputStream in = new InflaterInputStream(new ByteArrayInputStream(packed))) {
            // One device takes at most 3 kB of JSON.
            return parseJson(
                    new String(in.readNBytes(DEVICES_PER_PAGE << 12), StandardCharsets.UTF_8),
                    new TypeReference<List<Device>>() {});
        } catch (IOException e) {
            throw new UncheckedIOException("Page " + page.name() + " of a group restore cannot be read", e);
        }
    }

    /** Returns the commands that delete the job. Pages go first, so that none is orphaned. */
    public List<StateCommand> deleteCommands(ClusterState state) {
        return Stream.concat(storedPages(state).map(Resource::id), Stream.of(id))
                .<StateCommand>map(one -> new StateCommand.DeleteResource(one, StateCommand.ANY_VERSION))
                .toList();
    }

    List<TagRule> rules() {
        return terms.rules.stream().map(GroupRule::checked).toList();
    }

    /** Converts the job to its API representation. */
    public GroupRestore toView(ClusterState state, boolean withDevices) {
        Map<DeviceResult, Integer> counts = new TreeMap<>();
        storedPages(state)
                .flatMap(page -> page.info().entrySet().stream())
                .filter(field -> !field.getKey().equals(DEVICES_KEY))
                .forEach(count -> counts.merge(
                        DeviceResult.valueOf(count.getKey()), Integer.valueOf(count.getValue()), Integer::sum));
        List<TagRule> rules = rules();
        return new GroupRestore(
                id,
                state(),
                terms.dryRun,
                terms.referenceGroup,
                terms.to,
                terms.by,
                Moment.of(terms.preparedMicros),
                progress.endedMicros == 0 ? null : Moment.of(progress.endedMicros),
                terms.references,
                terms.rules,
                counts,
                withDevices
                        ? devices(state).stream()
                                .map(device -> toView(state, rules, device))
                                .toList()
                        : List.of());
    }

    private GroupDevice toView(ClusterState state, List<TagRule> rules, Device device) {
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
