package io.holdfast.grid;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class GridListenerTest {
    private static final String HOST = "127.0.0.1";
    private static final Duration YEAR = Duration.ofDays(365);

    private final CertificateAuthority issuer =
            CertificateAuthority.createRoot(
                            UUID.randomUUID(), YEAR, InstantSource.system(), new SecureRandom())
                    .createIssuing("local", YEAR);

    private GridListener porch(String id, Predicate<String> isMember) throws Exception {
        TlsMaterial tls =
                TlsMaterial.of(
                        issuer.enrol(PeerIdentity.STORAGE, id, YEAR, List.of()),
                        InstantSource.system());
        return new GridListener(
                new GridPeerVerifier(tls, isMember, (_, _, _) -> {}).context(), HOST, _ -> true);
    }

    private static void answer(SSLSocket socket) {
        try (socket) {
            socket.getOutputStream().write(socket.getInputStream().read() + 1);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void aSilentHandshakeHoldsUpNoOther() throws Exception {
        try (GridListener a = porch("a", _ -> true);
                GridListener b = porch("b", _ -> true);
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            int port = ((ServerSocket) a.listen(0, GridListenerTest::answer)).getLocalPort();
            List<Socket> silent = new ArrayList<>();
            List<Callable<Integer>> calls = new ArrayList<>();
            for (int i = 0; i < 8; i++) {
                silent.add(new Socket(HOST, port));
                silent.getLast().getOutputStream().write(new byte[] {22, 3, 3, 1, 0, 1});
                calls.add(() -> {
                    try (SSLSocket socket = b.dial(HOST, port, 30_000)) {
                        socket.getOutputStream().write(41);
                        return socket.getInputStream().read();
                    }
                });
            }
            for (Future<Integer> call : threads.invokeAll(calls)) {
                assertThat(call.get()).isEqualTo(42);
            }
            silent.forEach(GridListener::shut);
        }
    }
}
