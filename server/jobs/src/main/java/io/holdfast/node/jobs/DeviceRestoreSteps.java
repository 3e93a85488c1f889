package io.holdfast.node.jobs;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.agent.orders.GroupRestoreOrderCrypto;
import io.holdfast.agent.orders.SettingsPieceCodec;
import io.holdfast.agent.proto.v1.GroupKey;
import io.holdfast.agent.proto.v1.GroupOrder;
import io.holdfast.agent.proto.v1.ReadSettingsRequest;
import io.holdfast.agent.proto.v1.SettingsPiece;
import io.holdfast.agent.proto.v1.WriteSettingsReply;
import io.holdfast.agent.proto.v1.WriteSettingsRequest;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.GroupRestoreApi.DeviceResult;
import io.holdfast.node.jobs.GroupRestoreRecord.Device;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.TagRule;
import io.holdfast.transport.wire.RemoteException;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The steps of a group restore for one device: ask for its tag, compare, and on a match write. Thread-safe.
 *
 * <p>The tag in the cluster state decides what a device gets. The tag that the device reports is only compared with it, or shown to
 * an operator who may record it.
 */
final class DeviceRestoreSteps {
    private final GroupRestoreRecord job;
    private final List<TagRule> rules;
    private final GroupOrder order;
    private final List<LoadedReference> pieces;
    private final DeviceConnection.Factory dial;
    private final SecurityAlarmSink alarms;

    /** A reference backup, or the reason why this node could not load it. */
    record LoadedReference(@Nullable SettingsPiece piece, String problem) {}

    /** @param references one entry per reference backup of the job */
    DeviceRestoreSteps(
            GroupRestoreRecord job,
            List<LoadedReference> pieces,
            DeviceConnection.Factory dial,
            SecurityAlarmSink alarms) {
        this.job = job;
        this.rules = job.rules();
        this.pieces = List.copyOf(pieces);
        this.dial = dial;
        this.alarms = alarms;
        try {
            this.order = GroupOrder.parseFrom(Base64.getDecoder().decode(job.terms().order()));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(
                    "The order was read when job " + job.id() + " was prepared", e);
        }
    }

    /** Makes one attempt to restore a device, and returns its new status. */
    Device visit(StateQueries lookup, Device before) {
        Optional<Client> client =
                lookup.client(before.client())
                        .filter(c -> c.view().isDevice() && !c.view().retired());
        if (client.isEmpty() || !client.get().view().group().equals(job.terms().to())) {
            return before.with(
                    mayHaveThem(before) ? DeviceResult.FAILED : DeviceResult.SKIPPED,
                    "It is no longer a device of the group"
                            + (mayHaveThem(before) ? ", and may have taken the settings" : ""));
        }
        ClientResource view = client.get().view();
        Device device = before.tried();
        try {
            return ask(lookup, view, device);
        } catch (RemoteException e) {
            return unanswered(device, e);
        } catch (ApiException | IllegalArgumentException e) {
            return device.with(
                    DeviceResult.FAILED,
                    "Its address cannot be resolved: " + AgentReportTruncator.line(e.getMessage()));
        }
    }

    private Device ask(StateQueries lookup, ClientResource view, Device device)
            throws RemoteException {
        Identifier read = lookup.physical(identifier(view, "READ", SettingsPieceCodec.TAG));
        try (DeviceConnection line = dial.to(read.endpoint(), device.client())) {
            String tag =
                    line.read(ReadSettingsRequest.newBuilder().setIdentifier(read.toString()))
                            .getTag();
            Optional<String> lie = DeviceSettingsJobRunner.lie(view, tag);
            if (lie.isPresent()) {
                alarms.raise("client " + view.name(), SecurityAlarmSink.FALSE_REPORT, lie.get());
                return device.with(DeviceResult.FAILED, lie.get());
            }
            return matched(
                    device.tagged(tag),
                    view.tag().isPresent(),
                    line,
                    lookup.physical(
                            identifier(view, "WRITE", SettingsPieceCodec.TAG_AND_SETTINGS)));
        }
    }

    private static Identifier identifier(ClientResource client, String direction, String location) {
        return new Identifier(
                client.address(),
                direction,
                List.of(Identifier.positional(SettingsPieceCodec.METHOD)),
                location);
    }

    private Device matched(
            Device device, boolean recorded, DeviceConnection line, Identifier write) {
        Optional<TagRule> rule = TagRule.choose(rules, device.tag());
        if (rule.isEmpty()) {
            return device.with(DeviceResult.NO_MATCH, "");
        }
        if (!recorded) {
            return device.with(DeviceResult.UNCONFIRMED, "");
        }
        LoadedReference carried = pieces.get(rule.get().reference());
        SettingsPiece piece = carried.piece();
        if (piece == null) {
            return device.with(
                    mayHaveThem(device) ? DeviceResult.UNKNOWN : DeviceResult.WAITING,
                    carried.problem());
        }
        if (job.terms().dryRun()) {
            return device.with(DeviceResult.WOULD_RESTORE, "");
        }
        GroupKey.Builder key = GroupKey.newBuilder().setOrder(order);
        byte[] pads = Base64.getDecoder().decode(device.pads());
        for (int at = 0; at < pads.length; at += GroupRestoreOrderCrypto.PAD_BYTES) {
            key.addPads(ByteString.copyFrom(pads, at, GroupRestoreOrderCrypto.PAD_BYTES));
        }
        try {
            WriteSettingsReply reply =
                    line.write(
                            WriteSettingsRequest.newBuilder()
                                    .setIdentifier(write.toString())
                                    .setPiece(piece)
                                    .setGroup(key));
            return device.with(
                    reply.getChanged() ? DeviceResult.RESTORED : DeviceResult.UNCHANGED, "");
        } catch (RemoteException.Unknown e) {
            return device.with(DeviceResult.UNKNOWN, String.valueOf(e.getMessage()));
        } catch (RemoteException e) {
            return unanswered(device, e);
        }
    }

    private Device unanswered(Device device, RemoteException e) {
        String why = String.valueOf(e.getMessage());
        return e instanceof RemoteException.Refused
                ? device.with(DeviceResult.FAILED, why)
                : device.with(
                        mayHaveThem(device) ? DeviceResult.UNKNOWN : DeviceResult.SILENT, why);
    }

    /** Whether a write may have succeeded unnoticed: its reply was lost, or an earlier leader did not record it. */
    private boolean mayHaveThem(Device device) {
        return device.result() == DeviceResult.UNKNOWN
                || (!job.terms().dryRun() && job.course().leaders() > 1);
    }
}
