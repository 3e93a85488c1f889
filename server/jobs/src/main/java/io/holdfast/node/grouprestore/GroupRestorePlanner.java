package io.holdfast.node.grouprestore;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.agent.orders.GroupRestoreOrderCrypto;
import io.holdfast.agent.proto.v1.GroupOrder;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.GroupRestoreApi.DeviceResult;
import io.holdfast.node.api.GroupRestoreApi.GroupPlan;
import io.holdfast.node.api.GroupRestoreApi.GroupRule;
import io.holdfast.node.api.GroupRestoreApi.GroupState;
import io.holdfast.node.api.GroupRestoreApi.ReferenceBackup;
import io.holdfast.node.api.Moment;
import io.holdfast.node.grouprestore.GroupRestoreRecord.Attester;
import io.holdfast.node.grouprestore.GroupRestoreRecord.Device;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Micros;
import io.holdfast.standard.TagRule;
import io.holdfast.standard.TimeSpan;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.WireCodec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Validates a group restore's plan and builds the log entries that store it. The signed order must match the plan, so that the
 * approver and the audit log see what the devices will execute. Pure.
 */
public final class GroupRestorePlanner {
    /** Limited because every node holds the keys of open jobs in memory. */
    static final int MAX_OPEN_JOBS = 8;

    private static final int ID_BYTES = 16;

    private GroupRestorePlanner() {}

    /**
     * Returns the log entries that store a plan, in order.
     *
     * @param rowLookup finds a piece's catalog row
     * @throws ApiException if the plan is malformed, or does not fit the cluster state
     */
    public static List<StateCommand> prepare(
            GroupPlan plan,
            StateQueries queries,
            Function<UUID, CatalogRecord> rowLookup,
            String operator,
            Instant now) {
        try {
            return buildCommands(plan, queries, rowLookup, operator, now);
        } catch (IllegalArgumentException | InvalidProtocolBufferException e) {
            throw ApiException.usage(
                    "The plan is malformed: " + e.getMessage(),
                    "Let the command line make it: holdfast group restore --help");
        }
    }

    private static List<StateCommand> buildCommands(
            GroupPlan plan, StateQueries queries, Function<UUID, CatalogRecord> rowLookup, String operator, Instant now)
            throws InvalidProtocolBufferException {
        List<TagRule> rules = plan.rules().stream().map(GroupRule::checked).toList();
        checkArgument(plan.id().version() == 7, "its id is not a UUID of version 7");
        checkArgument(plan.pieces().size() <= TagRule.MOST_REFERENCES, "it has too many references");
        checkArgument(!rules.isEmpty() && rules.size() <= TagRule.MOST, "it has %s rules", rules.size());
        checkArgument(
                rules.stream().allMatch(rule -> rule.reference() < plan.pieces().size()), "a rule names no reference");
        checkArgument(
                plan.retrySeconds() >= 0 && plan.retrySeconds() <= GroupRestoreOrderCrypto.ORDER_TTL.toSeconds(),
                "devices can be tried again for at most %s",
                TimeSpan.of(GroupRestoreOrderCrypto.ORDER_TTL));
        requireBelowJobLimit(queries.state(), plan.id());
        List<CatalogRecord> pieces = plan.pieces().stream().map(rowLookup).toList();
        List<ReferenceBackup> references = pieces.stream()
                .map(row -> toReferenceBackup(queries, plan, row))
                .toList();
        String order = plan.order();
        Instant expiry = now.plus(GroupRestoreOrderCrypto.ORDER_TTL);
        if (order != null) {
            GroupRestoreOrderCrypto.Terms signed = GroupRestoreOrderCrypto.parseUnverified(
                    GroupOrder.parseFrom(Base64.getDecoder().decode(order)));
            checkArgument(
                    signed.job().equals(plan.id()) && signed.rules().equals(rules) && rootsMatch(signed, pieces),
                    "it does not match the signed request");
            checkArgument(signed.expiry().isAfter(now), "the signed request has expired; is your clock right?");
            expiry = Collections.min(List.of(expiry, signed.expiry()));
        }
        List<Device> devices = targetDevices(queries, plan);
        GroupRestoreRecord job = new GroupRestoreRecord(
                plan.id(),
                GroupRestoreRecord.find(queries.state(), plan.id())
                        .map(GroupRestoreRecord::version)
                        .orElse(StateCommand.MUST_NOT_EXIST),
                new GroupRestoreRecord.Terms(
                        plan.referenceGroup(),
                        plan.to(),
                        operator,
                        order == null,
                        references,
                        attesters(queries, pieces, operator),
                        plan.rules(),
                        plan.retrySeconds(),
                        order == null ? "" : order,
                        devices.size(),
                        Micros.of(now),
                        Micros.of(expiry),
                        plan.noUndo()),
                new GroupRestoreRecord.Progress(GroupState.PREPARED, 0, 0));
        return Stream.concat(
                        Stream.of(job.updateCommand(GroupState.PREPARED)),
                        IntStream.range(0, job.pageCount()).mapToObj(page -> job.writePageCommand(page, devices)))
                .toList();
    }

    private static void requireBelowJobLimit(ClusterState state, UUID id) {
        if (GroupRestoreRecord.all(state).stream()
                        .filter(job -> !job.state().hasEnded() && !job.id().equals(id))
                        .count()
                >= MAX_OPEN_JOBS) {
            throw refusal(
                    MAX_OPEN_JOBS + " group restores have not ended",
                    "Wait, or cancel one; see: holdfast group restores");
        }
    }

    private static boolean rootsMatch(GroupRestoreOrderCrypto.Terms signed, List<CatalogRecord> pieces) {
        return signed.references().stream()
                .map(reference -> WireCodec.chunkId(reference.getRoot()).toString())
                .toList()
                .equals(pieces.stream()
                        .map(row -> row.optional().getOrDefault("root", ""))
                        .toList());
    }

    private static ReferenceBackup toReferenceBackup(StateQueries queries, GroupPlan plan, CatalogRecord row) {
        String tag = row.optional().get(TagRule.FIELD);
        Optional<ClientResource> client = queries.client(row.client())
                .map(Client::view)
                .filter(c -> c.group().equals(plan.referenceGroup()));
        if (tag == null || client.isEmpty()) {
            throw refusal(
                    "backup %s is not a backup of a device of group '%s'".formatted(row.piece(), plan.referenceGroup()),
                    "See: holdfast backups");
        }
        // One compromised reference device would configure all devices of its kind.
        boolean revoked = queries.state().revokedSince().test(row.client(), row.backupTimeMicros());
        if (revoked && !plan.chosen()) {
            throw refusal(
                    "reference device %s was revoked after its backup; nothing was started"
                            .formatted(client.get().name()),
                    "Name a time before it was stolen with --at, or enrol it and back it up again");
        }
        return new ReferenceBackup(row.piece(), client.get().name(), tag, Moment.of(row.backupTimeMicros()), revoked);
    }

    private static List<Attester> attesters(StateQueries queries, List<CatalogRecord> pieces, String operator) {
        List<Attester> attesters = new ArrayList<>();
        for (CatalogRecord row : pieces) {
            String who = "Reference device "
                    + queries.client(row.client()).orElseThrow().name();
            attesters.add(Attester.of(PeerIdentity.AGENT_ROLE + "/" + row.client(), who, queries.state()));
        }
        String subject = PeerIdentity.OPERATOR_ROLE + "/" + operator;
        attesters.add(Attester.of(subject, "Operator " + operator, queries.state()));
        return List.copyOf(attesters);
    }

    /** Returns the group's clients except retired ones. Those that cannot be restored are listed as skipped, with the reason. */
    private static List<Device> targetDevices(StateQueries queries, GroupPlan plan) {
        Map<UUID, String> pads = new HashMap<>();
        for (String key : plan.keys()) {
            ByteString bytes = ByteString.copyFrom(Base64.getDecoder().decode(key));
            int count = (bytes.size() - ID_BYTES) / GroupRestoreOrderCrypto.PAD_BYTES;
            checkArgument(
                    count >= 1
                            && count <= GroupRestoreOrderCrypto.MAX_PADS
                            && bytes.size() == ID_BYTES + count * GroupRestoreOrderCrypto.PAD_BYTES,
                    "a key has %s bytes",
                    bytes.size());
            pads.put(
                    WireCodec.uuid(bytes.substring(0, ID_BYTES), "client id"),
                    Base64.getEncoder().encodeToString(bytes.substring(ID_BYTES).toByteArray()));
        }
        List<Client> clients = queries.clients().stream()
                .filter(c -> c.view().group().equals(plan.to()) && !c.view().retired())
                .toList();
        if (clients.stream().noneMatch(c -> c.view().isDevice()) || clients.size() > GroupPlan.MOST_DEVICES) {
            throw refusal(
                    "group '%s' has no device, or more than %s clients".formatted(plan.to(), GroupPlan.MOST_DEVICES),
                    "See: holdfast client list");
        }
        return clients.stream()
                .map(c -> initialStatus(c, plan.order() == null, pads.getOrDefault(c.id(), "")))
                .toList();
    }

    private static Device initialStatus(Client client, boolean dryRun, String pads) {
        Device device = new Device(client.id(), pads, DeviceResult.WAITING, "", 0, "");
        if (!client.view().isDevice()) {
            return device.withResult(DeviceResult.SKIPPED, "It is not a device: its method is not 'settings'");
        }
        return dryRun || !pads.isEmpty()
                ? device
                : device.withResult(DeviceResult.SKIPPED, "It had not joined when the request was signed");
    }

    private static ApiException refusal(String reason, String advice) {
        return ApiException.refused("Refused: " + reason, advice);
    }
}
