package io.holdfast.chunk.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.common.Waits;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Microsoft's emulator of Azure Blob Storage, on loopback, with one account and one container. */
public final class Azurite implements AutoCloseable {
    public static final String CONTAINER = "azure://acme/backups";
    private static final Pattern LISTENS = Pattern.compile("listens on (http://[0-9.:]+)");

    private final byte[] key = new byte[64];
    private final Process process;
    private final Path keyFile;
    private final URI endpoint;

    public Azurite(Path folder) throws Exception {
        new SecureRandom().nextBytes(key);
        keyFile = Files.writeString(Files.createDirectories(folder).resolve("azure-key"), accountKey() + "\n");
        Files.setPosixFilePermissions(keyFile, PosixFilePermissions.fromString("rw-------"));
        String bin = System.getenv().getOrDefault("HOLDFAST_TEST_PROGRAMS", "/opt/holdfast-test") + "/azurite/bin/";
        Path log = folder.resolve("azurite.log");
        ProcessBuilder builder = new ProcessBuilder(
                        bin + "node",
                        bin + "azurite-blob",
                        "--blobHost=127.0.0.1",
                        "--blobPort=0",
                        "--inMemoryPersistence",
                        "--disableTelemetry",
                        "--silent")
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().put("AZURITE_ACCOUNTS", "acme:" + accountKey());
        process = builder.start();
        Matcher listens = LISTENS.matcher("");
        Waits.await().pollInterval(Duration.ofMillis(100)).until(() -> {
            if (!process.isAlive()) {
                throw new IOException("Azurite has ended: " + Files.readString(log));
            }
            return listens.reset(Files.readString(log)).find();
        });
        endpoint = URI.create(listens.group(1));
        try (HttpClient http = HttpClient.newHttpClient()) {
            HttpResponse<String> created = http.send(
                    HttpRequest.newBuilder(endpoint.resolve("/acme/backups?restype=container&" + signature("rwdlc")))
                            .PUT(HttpRequest.BodyPublishers.noBody())
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            if (created.statusCode() != 201) {
                close();
                throw new IOException("Azurite has made no container: " + created.body());
            }
        }
    }

    public URI endpoint() {
        return endpoint;
    }

    public Path keyFile() {
        return keyFile;
    }

    public String accountKey() {
        return Base64.getEncoder().encodeToString(key);
    }

    /** A shared access signature for the account, with these permissions. */
    public String signature(String permissions) throws GeneralSecurityException {
        String expiry = "2099-01-01T00:00:00Z";
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(key, "HmacSHA256"));
        byte[] signed = mac.doFinal("acme\n%s\nb\nsco\n\n%s\n\n\n2019-12-12\n"
                .formatted(permissions, expiry)
                .getBytes(UTF_8));
        return "sv=2019-12-12&ss=b&srt=sco&sp=%s&se=%s&sig=%s"
                .formatted(
                        permissions,
                        expiry,
                        URLEncoder.encode(Base64.getEncoder().encodeToString(signed), UTF_8));
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
