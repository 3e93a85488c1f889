package io.holdfast.agent.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.holdfast.agent.orders.SettingsPieceCodec;
import io.holdfast.agent.proto.v1.Setting;
import io.holdfast.standard.Json;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HttpSettingsAdapterTest {
    private final Map<String, String> bodies = new ConcurrentHashMap<>();

    /** By verb and path. */
    private final Map<String, Integer> failing = new ConcurrentHashMap<>();

    private HttpServer device;

    @BeforeEach
    void startTheDevice() throws IOException {
        bodies.put("/info", "{\"vendor\": \"Acme\", \"model\": 7, \"uptime\": 12}");
        bodies.put("/heat", "{\"serial\": \"A1\", \"target\": 21.5}");
        bodies.put("/times", "{\"night\": \"22:00\"}");
        device = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        device.createContext("/", call -> {
            String path = call.getRequestURI().getPath();
            int status = "Bearer t".equals(call.getRequestHeaders().getFirst("Authorization"))
                    ? failing.getOrDefault(call.getRequestMethod() + " " + path, 200)
                    : 401;
            if (status == 200 && call.getRequestMethod().equals("PUT")) {
                bodies.put(path, new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            }
            call.getResponseHeaders().add("Location", "/info");
            call.sendResponseHeaders(status, 0);
            call.getResponseBody().write(bodies.get(path).getBytes(StandardCharsets.UTF_8));
            call.close();
        });
        device.start();
    }

    @AfterEach
    void stopIt() {
        device.stop(0);
    }

    private SettingsAdapter adapter() {
        return SettingsAdapterFactory.parse(
                """
                {"urls": {"heat": "URL/heat", "times": "URL/times"}, "keep": ["serial"],
                 "tagUrl": "URL/info", "tagFields": ["vendor", "model"], "headers": {"Authorization": "Bearer t"}}
                """.replace("URL", "http://127.0.0.1:" + device.getAddress().getPort()));
    }

    @Test
    void settingsTravelAndTheSerialNumberStays() throws IOException {
        List<Setting> model = adapter().readSettings();
        bodies.put("/heat", "{\"serial\": \"B2\", \"target\": 5}");

        adapter().writeSettings(model);

        assertThat(adapter().tag()).isEqualTo("Acme 7");
        assertThat(model.toString()).doesNotContain("A1");
        assertThat(Json.parse(bodies.get("/heat"))).isEqualTo(Json.parse("{\"serial\": \"B2\", \"target\": 21.5}"));
        assertThat(adapter().readSettings()).isEqualTo(model);
    }

    @Test
    void refusedLaterAndUnknownStayApart() throws IOException {
        SettingsAdapter adapter = adapter();
        List<Setting> model = adapter.readSettings();

        failing.put("PUT /times", 400);
        assertThatThrownBy(() -> adapter.writeSettings(model))
                .isInstanceOf(RemoteException.Unknown.class)
                .hasMessageContaining("1 of 2");
        failing.put("PUT /heat", 400);
        assertThatThrownBy(() -> adapter.writeSettings(model))
                .isExactlyInstanceOf(IOException.class)
                .hasMessageContaining("status 400");
        failing.put("PUT /heat", 500);
        assertThatThrownBy(() -> adapter.writeSettings(model)).isInstanceOf(RemoteException.Unknown.class);
        failing.put("GET /heat", 302);
        assertThatThrownBy(adapter::readSettings)
                .isExactlyInstanceOf(IOException.class)
                .hasMessageContaining("status 302");
        failing.put("GET /heat", 503);
        assertThatThrownBy(adapter::readSettings).isInstanceOf(RemoteException.Unavailable.class);
        device.stop(0);
        assertThatThrownBy(adapter::tag).isInstanceOf(RemoteException.Unavailable.class);
    }

    @Test
    void aPieceChoosesNoUrlAndADeviceFillsNoMemory() throws IOException {
        Map<String, String> before = Map.copyOf(bodies);
        List<Setting> model = adapter().readSettings();

        assertThatThrownBy(() -> adapter()
                        .writeSettings(List.of(
                                model.getFirst(),
                                model.getLast().toBuilder().setName("../info").build())))
                .hasMessageContaining("other settings");
        assertThat(bodies).isEqualTo(before);
        bodies.put("/heat", "x".repeat(2 * SettingsPieceCodec.MAX_BYTES));
        assertThatThrownBy(adapter()::readSettings).hasMessageContaining("256 KiB");
    }
}
