package io.holdfast.replication.state;

import static io.holdfast.replication.state.StateValueCodec.damagedError;
import static io.holdfast.replication.state.StateValueCodec.jobRecord;
import static io.holdfast.replication.state.StateValueCodec.reply;
import static io.holdfast.replication.state.StateValueCodec.requireVersion;
import static io.holdfast.replication.state.StateValueCodec.resource;
import static io.holdfast.replication.state.StateValueCodec.uuid;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import io.holdfast.replication.proto.cluster.v1.Remembered;
import io.holdfast.replication.proto.cluster.v1.State;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Converts a {@link ClusterState} to and from one {@code State} message. Large collections (resources, jobs, operations) are
 * streamed in field number order, so a failover with 100,000 resources never holds them twice. The bytes equal the standard
 * encoding.
 */
final class StateCodec {
    private static final int MESSAGE_WIRE_TYPE = WireFormat.WIRETYPE_LENGTH_DELIMITED;
    private static final int RESOURCE_TAG = State.RESOURCES_FIELD_NUMBER << 3 | MESSAGE_WIRE_TYPE;
    private static final int JOB_TAG = State.JOBS_FIELD_NUMBER << 3 | MESSAGE_WIRE_TYPE;
    private static final int OPERATION_TAG = State.OPERATIONS_FIELD_NUMBER << 3 | MESSAGE_WIRE_TYPE;
    private static final ExtensionRegistryLite NO_EXTENSIONS = ExtensionRegistryLite.getEmptyRegistry();

    private StateCodec() {}

    /** The bytes of {@link ClusterState#toBytes}. */
    static ByteString write(ClusterState state) {
        StateSections sections = state.sections();
        State.Builder smallFields = State.newBuilder().setVersion(ClusterState.VERSION);
        sections.write(smallFields);
        ByteString.Output bytes = ByteString.newOutput();
        try {
            CodedOutputStream out = CodedOutputStream.newInstance(bytes);
            int written = 0;
            for (var field : new TreeMap<>(
                            UnknownFieldSet.parseFrom(smallFields.build().toByteString())
                                    .asMap())
                    .entrySet()) {
                written = writeLargeFields(sections, written, field.getKey(), out);
                field.getValue().writeTo(field.getKey(), out);
            }
            writeLargeFields(sections, written, Integer.MAX_VALUE, out);
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("in-memory I/O failed", e);
        }
        return bytes.toByteString();
    }

    /**
     * Writes the large collections whose field numbers lie between {@code from} and {@code to}.
     *
     * @return {@code to}
     */
    private static int writeLargeFields(StateSections sections, int from, int to, CodedOutputStream out)
            throws IOException {
        if (from < State.RESOURCES_FIELD_NUMBER && State.RESOURCES_FIELD_NUMBER < to) {
            for (VersionedResource r : sections.resources.byId.values().toList()) {
                out.writeMessage(
                        State.RESOURCES_FIELD_NUMBER,
                        io.holdfast.replication.proto.cluster.v1.VersionedResource.newBuilder()
                                .setResource(resource(r.resource()))
                                .setVersion(r.version())
                                .setRuledMicros(r.retentionChangedMicros())
                                .build());
            }
        }
        if (from < State.JOBS_FIELD_NUMBER && State.JOBS_FIELD_NUMBER < to) {
            for (JobRecord job : sections.jobs.byId.values().toList()) {
                out.writeMessage(State.JOBS_FIELD_NUMBER, jobRecord(job));
            }
        }
        if (from < State.OPERATIONS_FIELD_NUMBER && State.OPERATIONS_FIELD_NUMBER < to) {
            for (var ordered : sections.journal.operationOrder) {
                UUID operation = ordered.getValue();
                Optional<AuditAndReplySection.CachedReply> known = sections.journal.repliesByOperation.get(operation);
                if (known.isPresent()) {
                    out.writeMessage(
                            State.OPERATIONS_FIELD_NUMBER,
                            Remembered.newBuilder()
                                    .setOperation(uuid(operation))
                                    .setIndex(known.get().index())
                                    .setReply(reply(known.get().reply()))
                                    .build());
                }
            }
        }
        return to;
    }

    /**
     * Reads {@link #write}.
     *
     * @throws UnknownVersionException when a newer program wrote it
     * @throws FormatException when it is damaged
     */
    static ClusterState read(ByteString bytes) {
        StateSections sections = new StateSections();
        State smallFields;
        try {
            smallFields = readLargeFields(bytes, sections);
        } catch (InvalidProtocolBufferException e) {
            throw damagedError("state", e);
        } catch (IOException e) {
            throw new UncheckedIOException("in-memory I/O failed", e);
        }
        requireVersion("a state", smallFields.getVersion(), ClusterState.VERSION);
        sections.read(smallFields);
        return new ClusterState(sections);
    }

    /**
     * Reads the large collections into the sections.
     *
     * @return a message with the remaining fields
     */
    private static State readLargeFields(ByteString bytes, StateSections sections) throws IOException {
        SortedMap<UUID, VersionedResource> resources = new TreeMap<>();
        SortedMap<String, UUID> names = new TreeMap<>();
        SortedMap<UUID, JobRecord> jobs = new TreeMap<>();
        SortedMap<UUID, AuditAndReplySection.CachedReply> operations = new TreeMap<>();
        SortedMap<AuditAndReplySection.Ordered, UUID> order = new TreeMap<>();
        UnknownFieldSet.Builder rest = UnknownFieldSet.newBuilder();
        CodedInputStream in = bytes.newCodedInput();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case RESOURCE_TAG -> {
                    var r = in.readMessage(
                            io.holdfast.replication.proto.cluster.v1.VersionedResource.parser(), NO_EXTENSIONS);
                    Resource resource = resource(r.getResource());
                    resources.put(resource.id(), new VersionedResource(resource, r.getVersion(), r.getRuledMicros()));
                    names.put(ResourceSection.nameKey(resource.type(), resource.name()), resource.id());
                }
                case JOB_TAG -> {
                    JobRecord job = jobRecord(
                            in.readMessage(io.holdfast.replication.proto.cluster.v1.JobState.parser(), NO_EXTENSIONS));
                    jobs.put(job.id(), job);
                }
                case OPERATION_TAG -> {
                    Remembered r = in.readMessage(Remembered.parser(), NO_EXTENSIONS);
                    UUID operation = uuid(r.getOperation());
                    if (operations.containsKey(operation)) {
                        throw new FormatException("remembered operations", operation.toString(), "each once");
                    }
                    operations.put(operation, new AuditAndReplySection.CachedReply(r.getIndex(), reply(r.getReply())));
                    order.put(new AuditAndReplySection.Ordered(r.getIndex(), operation), operation);
                }
                default -> rest.mergeFieldFrom(tag, in);
            }
        }
        sections.resources.load(PersistentMap.copyOf(resources), PersistentMap.copyOf(names));
        sections.jobs.load(jobs);
        sections.journal.repliesByOperation = PersistentMap.copyOf(operations);
        sections.journal.operationOrder = PersistentMap.copyOf(order);
        return State.parseFrom(rest.build().toByteString());
    }
}
