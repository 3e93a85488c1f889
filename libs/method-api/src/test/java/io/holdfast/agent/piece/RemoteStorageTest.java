package io.holdfast.agent.piece;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.Ticket;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.storage.client.StorageTarget;
import io.holdfast.transport.wire.RemoteException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("gate")
class RemoteStorageTest {
    private final BlockingQueue<Thread> keptAliveBy = new LinkedBlockingQueue<>();

    private final StorageTarget unreachableOnceOpen = (StorageTarget) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {StorageTarget.class}, (_, method, _) -> {
                if (method.getName().equals("openSession")) {
                    return new StorageSession(UUID.randomUUID(), UUID.randomUUID(), false, Duration.ZERO);
                }
                if (method.getName().equals("keepAlive")) {
                    keptAliveBy.add(Thread.currentThread());
                }
                throw new RemoteException.Unavailable("The storage is away", null);
            });

    @Test
    void keepsItsSessionAliveThroughFailuresUntilItIsClosed() throws Exception {
        Thread keeper;
        try (RemoteStorage _ = RemoteStorage.open(
                unreachableOnceOpen, UUID.randomUUID(), "", Purpose.RESTORE, Ticket.getDefaultInstance())) {
            keeper = keptAliveBy.poll(1, TimeUnit.MINUTES);
            assertThat(keptAliveBy.poll(1, TimeUnit.MINUTES)).isNotNull().isSameAs(keeper);
        }
        assertThat(keeper.join(Duration.ofMinutes(1))).isTrue();
    }
}
