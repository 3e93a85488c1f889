package io.holdfast.node.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.Apis;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.web.http.LargeResponseLimiter;
import io.holdfast.web.http.RequestBodyLimiter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What one person can take from a node by its REST API. */
@Tag("slow")
class RestBoundsTest {
    private final TestPki pki = new TestPki(FakeNodeApi.CLUSTER);
    private final FakeNodeApi node = new FakeNodeApi("l1", "ACTIVE", true);
    private final Semaphore begun = new Semaphore(0);
    private final CompletableFuture<String> go = new CompletableFuture<>();

    @Test
    void aViewerHasSoManyBytesAndSoManyCallsAtOnce() throws Exception {
        try (RestServer server = RestServer.start(
                        "127.0.0.1",
                        0,
                        pki.of("node", "l1"),
                        Apis.answering(this::answer),
                        (_, _, _) -> {},
                        (_, _) -> {},
                        InstantSource.system(),
                        PortalSessionResolver.NONE);
                HttpClient vera = TlsIdentity.newHttpClient(pki.operator("vera", "viewer"));
                HttpClient ada = TlsIdentity.newHttpClient(pki.operator("ada", "administrator"))) {
            String api = "https://127.0.0.1:" + server.port() + "/api/v1/";
            HttpRequest large = HttpRequest.newBuilder(URI.create(api + "backups"))
                    .header("Content-Type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString(
                            "{}" + " ".repeat(RequestBodyLimiter.MAX_BODY_BYTES / 2 - 2)))
                    .build();
            for (int i = 0; i < 2 * RequestBodyLimiter.MAX_BYTES_PER_MINUTE / RequestBodyLimiter.MAX_BODY_BYTES; i++) {
                assertThat(send(vera, large).join().statusCode()).isEqualTo(400);
                assertThat(send(ada, large).join().statusCode()).isEqualTo(400);
            }
            assertThat(send(vera, large).join().body()).contains("unavailable", "8 MiB in a minute");
            assertThat(send(ada, large).join().statusCode()).isEqualTo(400);

            HttpRequest status =
                    HttpRequest.newBuilder(URI.create(api + "status")).build();
            List<CompletableFuture<HttpResponse<String>>> asked = Stream.generate(() -> send(vera, status))
                    .limit(2 * LargeResponseLimiter.MAX_REQUESTS_PER_USER)
                    .toList();
            try {
                begun.acquire(LargeResponseLimiter.MAX_REQUESTS_PER_USER);
                assertThat(begun.tryAcquire(500, TimeUnit.MILLISECONDS)).isFalse();
            } finally {
                go.complete("");
            }
            assertThat(asked).allMatch(answer -> answer.join().statusCode() == 200);
        }
    }

    private Object answer(Apis.Call call) {
        if (call.name().equals("status")) {
            begun.release();
            go.join();
        }
        return call.on(node);
    }

    private static CompletableFuture<HttpResponse<String>> send(HttpClient who, HttpRequest request) {
        return who.sendAsync(request, HttpResponse.BodyHandlers.ofString());
    }
}
