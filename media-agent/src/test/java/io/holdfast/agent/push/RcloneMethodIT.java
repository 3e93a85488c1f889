package io.holdfast.agent.push;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The package's program with the real rclone, against a WebDAV server that refuses each file whose name begins with "bad". */
class RcloneMethodIT {
    @TempDir
    Path dir;

    private final Map<String, String> stored = new ConcurrentHashMap<>();
    private HttpServer server;
    private volatile String addedToUploads = "";
    private String vendor = "other";

    @BeforeEach
    void serve() throws IOException {
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", this::answer);
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private void answer(HttpExchange request) throws IOException {
        String name = request.getRequestURI().getPath().substring(1);
        String body = new String(request.getRequestBody().readAllBytes(), UTF_8);
        String method = request.getRequestMethod();
        if (name.startsWith("bad") && !(name.equals("bad-large") && method.equals("PROPFIND"))) {
            reply(request, 403, "");
        } else if (method.equals("PUT")) {
            stored.put(name, body + addedToUploads);
            reply(request, 201, "");
        } else if (!name.isEmpty() && !stored.containsKey(name)) {
            reply(request, 404, "");
        } else if (method.equals("PROPFIND")) {
            Stream<String> names =
                    name.isEmpty() ? Stream.concat(Stream.of(""), stored.keySet().stream()) : Stream.of(name);
            reply(
                    request,
                    207,
                    names.map(this::properties)
                            .collect(Collectors.joining("", "<multistatus xmlns='DAV:'>", "</multistatus>")));
        } else {
            reply(request, 200, stored.getOrDefault(name, ""));
        }
    }

    private String properties(String name) {
        return "<response><href>/%s</href><propstat><prop><resourcetype>%s</resourcetype><getcontentlength>%d</getcontentlength></prop><status>HTTP/1.1 200 OK</status></propstat></response>"
                .formatted(
                        URLEncoder.encode(name, UTF_8),
                        name.isEmpty() ? "<collection/>" : "",
                        name.equals("bad-large")
                                ? 260 << 20
                                : stored.getOrDefault(name, "").length());
    }

    private static void reply(HttpExchange request, int status, String body) throws IOException {
        try (request) {
            request.sendResponseHeaders(status, 0);
            request.getResponseBody().write(body.getBytes(UTF_8));
        }
    }

    private String run(String input, String... arguments) throws IOException {
        Files.writeString(
                dir.resolve("rclone.conf"),
                "[dav]\ntype = webdav\nvendor = %s\nurl = http://127.0.0.1:%d\n"
                        .formatted(vendor, server.getAddress().getPort()));
        return ExternalProgram.of(
                        Path.of("methods/rclone/rclone-method").toAbsolutePath().toString())
                .and(arguments)
                .withEnv("HOLDFAST_SETTINGS", dir.toString())
                .withEnv("HOLDFAST_OVERWRITE", "false")
                .withEnv("HOME", dir.toString())
                .withEnv("TMPDIR", Files.createTempDirectory(dir, "run").toString())
                .runForText(new JobMonitor((_, _, _) -> {}), input);
    }

    @Test
    void aRefusedFileCostsNoOther() throws IOException {
        stored.putAll(Map.of("a", "A", "bad", "B", "c", "C"));
        assertThat(run("a\nbad\nc\n", "read", "dav:")).isEqualTo("1\nA-\n1\nC");
    }

    @Test
    void nothingIsDeliveredOfALargeFileThatFails() throws IOException {
        stored.put("bad-large", "");
        assertThat(run("bad-large\n", "read", "dav:")).isEqualTo("-");
    }

    @Test
    void twoSpellingsAreTwoFiles() throws IOException {
        String decomposed = Normalizer.normalize("ü", Normalizer.Form.NFD);
        run(file("ü", "A") + file(decomposed, "B"), "restore", "dav:");
        assertThat(run("ü\n" + decomposed + "\n", "read", "dav:")).isEqualTo("1\nA1\nB");
    }

    private static String file(String name, String content) {
        return content.length() + " 2026-01-02T03:04:05Z " + name + "\n" + content;
    }

    @Test
    void aRestoreGoesOnAfterABatchWithARefusedFile() {
        assertThatThrownBy(() -> run(file("bad", "B").repeat(1_000) + file("later", "L"), "restore", "dav:"))
                .hasMessageContainingAll("not restored: bad", "refused 1 of the files");
        assertThat(stored).isEqualTo(Map.of("later", "L"));
    }

    @Test
    void onlySharePointMayChangeWhatItTakes() throws IOException {
        addedToUploads = " and more";
        assertThatThrownBy(() -> run(file("a.docx", "A"), "restore", "dav:"))
                .hasMessageContaining("not restored: a.docx");
        stored.clear();
        vendor = "sharepoint-ntlm";
        run(file("a.docx", "A"), "restore", "dav:");
        assertThat(stored).containsOnlyKeys("a.docx");
    }
}
