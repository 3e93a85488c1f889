package io.holdfast.node.grouprestore;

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
import io.holdfast.node.grouprestore.GroupRestoreRecord.Device;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.jobs.DeviceConnection;
import io.holdfast.node.jobs.DeviceSettingsExecutor;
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
    private final List<LoadedReference> references;
    private final DeviceConnection.Factory connectionFactory;
    private final GroupRestorer.ActiveSite site;
    private final SecurityAlarmSink alarms;

    /** A reference backup, or the reason why this node could not load it. */
    record LoadedReference(@Nullable SettingsPiece piece, String problem) {}

    /** @param references one entry per reference backup of the job */
    DeviceRestoreSteps(
            GroupRestoreRecord job,
            List<LoadedReference> references,
            DeviceConnection.Factory connectionFactory,
            GroupRestorer.ActiveSite site,
            SecurityAlarmSink alarms) {
        this.site = site;

        this.job = job;
        this.rules = job.rules();
        this.references = List.copyOf(references);
        this.connectionFactory = connectionFactory;
        this.alarms = alarms;
        try {
            this.order =
                    GroupOrder.parseFrom(Base64.getDecoder().decode(job.terms().order()));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("The order was read when job " + job.id() + " was prepared", e);
        }
    }

    /** Makes one attempt to restore a device, and returns its new status. */
    Device attemptRestore(StateQueries queries, Device before) throws InterruptedException {
        Optional<Client> client = queries.client(before.client())
                .filter(c -> c.view().isDevice() && !c.view().retired());
        if (client.isEmpty() || !client.get().view().group().equals(job.terms().to())) {
            return before.withResult(
                    mayHaveSettings(before) ? DeviceResult.FAILED : DeviceResult.SKIPPED,
                    "It is no longer a device of the group"
                            + (mayHaveSettings(before) ? ", and may have taken the settings" : ""));
        }
        ClientResource view = client.get().view();
        Device device = before.withAttemptCounted();
        try {
            return readTagAndRestore(queries, view, device);
        } catch (RemoteException e) {
            return withFailure(device, e);
        } catch (ApiException | IllegalArgumentException e) {
            return device.withResult(
                    DeviceResult.FAILED,
                    "Its address cannot be resolved: " + AgentReportTruncator.truncateLine(e.getMessage()));
        }
    }

    private Device readTagAndRestore(StateQueries queries, ClientResource view, Device device)
            throws RemoteException, InterruptedException {
        Identifier read = queries.toPhysical(identifier(view, "READ", SettingsPieceCodec.READ_LOCATION));
        try (DeviceConnection connection = connectionFactory.connect(read.endpoint(), device.client())) {
            String tag = connection
                    .read(ReadSettingsRequest.newBuilder().setIdentifier(read.toString()))
                    .getTag();
            Optional<String> tagProblem = DeviceSettingsExecutor.findTagProblem(view, tag);
            if (tagProblem.isPresent()) {
                alarms.raise("client " + view.name(), SecurityAlarmSink.FALSE_REPORT, tagProblem.get());
                return device.withResult(DeviceResult.FAILED, tagProblem.get());
            }
            return writeIfTagMatches(
                    device.withTag(tag),
                    view.tag().isPresent(),
                    connection,
                    queries.toPhysical(identifier(view, "WRITE", SettingsPieceCodec.WRITE_LOCATION)));
        }
    }

    private static Identifier identifier(ClientResource client, String direction, String location) {
        return new Identifier(
                client.address(), direction, List.of(Identifier.positional(SettingsPieceCodec.METHOD_NAME)), location);
    }

    private Device writeIfTagMatches(Device device, boolean tagRecorded, DeviceConnection connection, Identifier write)
            throws InterruptedException {
        Optional<TagRule> rule = TagRule.choose(rules, device.tag());
        if (rule.isEmpty()) {
            return device.withResult(DeviceResult.NO_MATCH, "");
        }
        if (!tagRecorded) {
            return device.withResult(DeviceResult.UNCONFIRMED, "");
        }
        LoadedReference reference = references.get(rule.get().reference());
        SettingsPiece piece = reference.piece();
        if (piece == null) {
            return device.withResult(
                    mayHaveSettings(device) ? DeviceResult.UNKNOWN : DeviceResult.WAITING, reference.problem());
        }
        if (job.terms().dryRun()) {
            return device.withResult(DeviceResult.WOULD_RESTORE, "");
        }
        Optional<String> unsaved =
                job.terms().noUndo() ? Optional.empty() : site.saveSettings(device.client(), job.id());
        if (unsaved.isPresent()) {
            return device.withResult(DeviceResult.FAILED, unsaved.get());
        }
        GroupKey.Builder key = GroupKey.newBuilder().setOrder(order);
        byte[] pads = Base64.getDecoder().decode(device.pads());
        for (int at = 0; at < pads.length; at += GroupRestoreOrderCrypto.PAD_BYTES) {
            key.addPads(ByteString.copyFrom(pads, at, GroupRestoreOrderCrypto.PAD_BYTES));
        }
        try {
            WriteSettingsReply reply = connection.write(WriteSettingsRequest.newBuilder()
                    .setIdentifier(write.toString())
                    .setPiece(piece)
                    .setGroup(key));
            return device.withResult(reply.getChanged() ? DeviceResult.RESTORED : DeviceResult.UNCHANGED, "");
        } catch (RemoteException.Unknown e) {
            return device.withResult(DeviceResult.UNKNOWN, String.valueOf(e.getMessage()));
        } catch (RemoteException e) {
            return withFailure(device, e);
        }
    }

    private Device withFailure(Device device, RemoteException e) {
        String why = String.valueOf(e.getMessage());
        return e instanceof RemoteException.Refused
                ? device.withResult(DeviceResult.FAILED, why)
                : device.withResult(mayHaveSettings(device) ? DeviceResult.UNKNOWN : DeviceResult.SILENT, why);
    }

    /** Whether a write may have succeeded unnoticed: its reply was lost, or an earlier leader did not record it. */
    private boolean mayHaveSettings(Device device) {
        return device.result() == DeviceResult.UNKNOWN
                || (!job.terms().dryRun() && job.progress().leaders() > 1);
    }
}
