package io.holdfast.transport.dialin;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.standard.Endpoint;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TestPki;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AgentDialerTest {
    @Test
    void aMovedNodeThatStillAnnouncesItsOldAddressIsNotDropped() throws Exception {
        TestPki pki = new TestPki(UUID.randomUUID());
        Endpoint old = Endpoint.parse("127.0.0.9:8446");
        DialInService service = new DialInService((_, _) -> Optional.empty());
        service.announceServers(List.of(old));
        BlockingQueue<List<Endpoint>> learned = new LinkedBlockingQueue<>();
        InetSocketAddress loopback = new InetSocketAddress("127.0.0.2", 0);
        try (GrpcServerHost node = GrpcServerHost.builder(pki.member(PeerIdentity.NODE_ROLE, "d1"))
                        .listen(loopback)
                        .service(service, DialInService.ROLES)
                        .start();
                AgentDialer dialer = new AgentDialer(
                        pki.member(PeerIdentity.AGENT_ROLE, UUID.randomUUID().toString()), loopback, learned::add)) {
            Endpoint moved = Endpoint.of("127.0.0.2", node.port());
            dialer.dial(List.of(moved));
            assertThat(learned.take()).containsExactly(old);
            dialer.dial(List.of(old));

            service.announceServers(List.of(moved));
            assertThat(learned.poll(30, TimeUnit.SECONDS)).containsExactly(moved);
        }
    }
}
