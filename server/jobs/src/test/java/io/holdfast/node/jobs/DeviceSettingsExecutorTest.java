package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.storage.client.StorageTarget;
import io.holdfast.transport.wire.RemoteException;
import java.lang.reflect.Proxy;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DeviceSettingsExecutorTest {
    private static StorageTarget having(byte[]... frames) {
        return (StorageTarget) Proxy.newProxyInstance(
                StorageTarget.class.getClassLoader(),
                new Class<?>[] {StorageTarget.class},
                (_, method, arguments) -> switch (method.getName()) {
                    case "replicate" -> new StorageSession(new UUID(1, 1), new UUID(2, 2), false, Duration.ZERO);
                    case "read" ->
                        Stream.of(frames)
                                .filter(frame -> Frame.id(frame).equals(arguments[1]))
                                .findFirst()
                                .orElseThrow(() -> new RemoteException.Refused(
                                        ErrorDetail.Code.NOT_FOUND, "not here", "", null, null));
                    default -> null;
                });
    }

    @Test
    void whatAPoolLacksOfADevicesSettingsIsReadFromTheOtherSite() throws RemoteException {
        SecureRandom random = new SecureRandom();
        ClientKeys keys = ClientKeys.create(
                new UUID(1, 2),
                new UUID(3, 4),
                ClientKeys.newSecret(random),
                RecoveryKey.create(random).publicKey(),
                random);
        try (ChunkSealer sealer = new ChunkSealer(keys)) {
            byte[] data = sealer.data(new byte[9], 0, 9).frame();
            byte[] root = sealer.node(new byte[1], List.of(Frame.id(data))).frame();
            byte[] top = sealer.node(new byte[2], List.of(Frame.id(root))).frame();
            ChunkId piece = Frame.id(top);
            StorageTarget near = having(top, root);

            assertThat(DeviceSettingsExecutor.fetch(near, Optional.of(having(top, root, data)), piece)
                            .getData()
                            .toByteArray())
                    .isEqualTo(data);
            assertThatThrownBy(() -> DeviceSettingsExecutor.fetch(near, Optional.empty(), piece))
                    .hasMessage("not here");
        }
    }
}
