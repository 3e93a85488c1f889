package io.holdfast.agent.settings;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.orders.GroupRestoreOrderCrypto;
import io.holdfast.agent.orders.ReadGrantCrypto;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.Grant;
import io.holdfast.agent.proto.v1.GroupOrder;
import io.holdfast.agent.proto.v1.ReadSettingsReply;
import io.holdfast.agent.proto.v1.ReadSettingsRequest;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.agent.proto.v1.SettingsGrpc;
import io.holdfast.agent.proto.v1.WriteSettingsReply;
import io.holdfast.agent.proto.v1.WriteSettingsRequest;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.WrongKey;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.UnaryRpc;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * The Settings service of an agent that manages a device. The settings are located by {@code settings.json} in the agent's data
 * folder, read on every call, and never by an order. Thread-safe: calls to the device are serialized.
 */
public final class DeviceSettingsService extends SettingsGrpc.SettingsImplBase {
    /** The roles that may call this service. */
    public static final Set<String> ROLES = Set.of(PeerIdentity.NODE_ROLE);

    private static final int LOCK_TIMEOUT_SECONDS = 10;

    private final RequestContextCheck contextCheck;
    private final DeviceSettingsHandler handler;
    private final Path configFile;
    private final ReentrantLock deviceLock = new ReentrantLock(true);

    public DeviceSettingsService(
            TlsMaterial tls,
            Supplier<ClientKeys> keys,
            RequestContextCheck contextCheck,
            Path dataDir,
            InstantSource clock) {
        this.contextCheck = contextCheck;
        this.configFile = dataDir.resolve(SettingsAdapterFactory.FILE_NAME);
        this.handler = new DeviceSettingsHandler(
                keys, new Certified(keys.get().client(), tls), new Note(dataDir.resolve("settings-order")), clock);
    }

    record Certified(UUID client, TlsMaterial tls) implements DeviceSettingsHandler.Trust {
        @Override
        public GroupRestoreOrderCrypto.Agreement key() {
            return GroupRestoreOrderCrypto.Agreement.of(tls.key());
        }

        @Override
        public GroupRestoreOrderCrypto.Terms verify(GroupOrder order) throws WrongKey {
            return GroupRestoreOrderCrypto.verify(order, tls);
        }

        @Override
        public PieceKey open(Grant grant) {
            return ReadGrantCrypto.operatorGrantedKey(grant, tls);
        }
    }

    record Note(Path file) implements DeviceSettingsHandler.OrderStore {
        @Override
        public Optional<DeviceSettingsHandler.AppliedOrder> last() throws IOException {
            if (Files.notExists(file)) {
                return Optional.empty();
            }
            try {
                JsonView note = Json.parse(Files.readString(file)).view();
                return Optional.of(new DeviceSettingsHandler.AppliedOrder(
                        note.uuid("job"), Instant.parse(note.string("end")), note.bool("changed")));
            } catch (FormatException | DateTimeException e) {
                throw new IOException(file + " is damaged. Remove it", e);
            }
        }

        @Override
        public void save(DeviceSettingsHandler.AppliedOrder order) throws RemoteException {
            Json note = Json.object()
                    .put("job", order.job())
                    .put("end", order.expiry().toString())
                    .put("changed", order.changed())
                    .build();
            try {
                DurableFile.write(file, note.print().getBytes(StandardCharsets.UTF_8));
            } catch (IOException e) {
                throw new RemoteException.Unknown(
                        "The settings are written, and " + file + " is not: " + ErrorText.of(e), e);
            }
        }
    }

    @Override
    public void read(ReadSettingsRequest request, StreamObserver<ReadSettingsReply> reply) {
        respond(request.getContext(), reply, adapter -> handler.read(request, adapter));
    }

    @Override
    public void write(WriteSettingsRequest request, StreamObserver<WriteSettingsReply> reply) {
        respond(request.getContext(), reply, adapter -> handler.write(request, adapter));
    }

    private interface Call<T> {
        T apply(SettingsAdapter adapter) throws IOException;
    }

    private <T> void respond(RequestContext context, StreamObserver<T> reply, Call<T> call) {
        UnaryRpc.respond(
                reply,
                () -> {
                    PeerIdentity.requireCallerRole(ROLES, "a device's settings");
                    return withDeviceLock(context, call);
                },
                DeviceSettingsService::toRpcError);
    }

    private <T> T withDeviceLock(RequestContext context, Call<T> call) throws IOException {
        try {
            if (!deviceLock.tryLock(LOCK_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new RemoteException.Unavailable("The device is busy with another call", null);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new RemoteException.Unavailable("This agent is stopping", e);
        }
        try {
            // Checked under the lock, so that a waiting call cannot write after one of a later
            // epoch.
            contextCheck.accept(context);
            return call.apply(SettingsAdapterFactory.load(configFile));
        } finally {
            deviceLock.unlock();
        }
    }

    /** Maps a {@link DeviceSettingsHandler} failure to a gRPC status: unavailable, outcome unknown, or refused. */
    public static StatusRuntimeException toRpcError(Exception e) {
        String message = String.valueOf(e.getMessage());
        return switch (e) {
            case RemoteException.Unavailable _ -> RpcErrors.unavailable(message, "");
            case RemoteException.Unknown _ -> RpcErrors.status(ErrorDetail.Code.CODE_UNSPECIFIED, message, "");
            case FileSystemException _ -> RpcErrors.refused(ErrorText.of(e), "");
            case IOException _ -> RpcErrors.refused(message, "");
            default -> RpcErrors.fromHandler(e);
        };
    }
}
