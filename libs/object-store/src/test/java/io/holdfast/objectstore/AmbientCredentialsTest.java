package io.holdfast.objectstore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.holdfast.chunk.bucket.AccessKeySource;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** A bucket without a key file. One mock on loopback is STS and S3, and the instance metadata service is switched off. */
@Isolated
class AmbientCredentialsTest {
    private static final String GRANTED = """
            <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
            <AccessKeyId>of-the-role</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>
            <Expiration>2099-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
            """;
    private static final String REFUSED = "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>";

    private final Properties before = (Properties) System.getProperties().clone();
    private final List<String> signatures = new CopyOnWriteArrayList<>();

    @TempDir
    Path dir;

    private HttpServer mock;
    private BucketSettings settings;

    @BeforeEach
    void start() throws IOException {
        mock = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0, "/", this::answer);
        mock.start();
        int port = mock.getAddress().getPort();
        settings = BucketSettings.parse(
                S3Server.settings("backups", port, dir).text().replaceFirst("\ncredentials .*", ""));
        System.setProperty("aws.disableEc2Metadata", "true");
        System.setProperty("aws.region", "us-east-1");
        System.setProperty("aws.endpointUrlSts", "http://127.0.0.1:" + port);
        setFile("aws.configFile", "");
        setFile("aws.sharedCredentialsFile", S3Server.keyText("of-the-profile", "s"));
    }

    @AfterEach
    void stop() {
        System.setProperties(before);
        mock.stop(0);
    }

    private void setFile(String property, String text) throws IOException {
        System.setProperty(
                property, Files.writeString(dir.resolve(property), text).toString());
    }

    private void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            boolean trusted =
                    new String(exchange.getRequestBody().readAllBytes(), UTF_8).contains("WebIdentityToken=trusted");
            if (exchange.getRequestMethod().equals("POST")) {
                exchange.sendResponseHeaders(trusted ? 200 : 403, 0);
                exchange.getResponseBody().write((trusted ? GRANTED : REFUSED).getBytes(UTF_8));
            } else {
                signatures.add(exchange.getRequestHeaders().getFirst("Authorization"));
                exchange.sendResponseHeaders(200, -1);
            }
        }
    }

    private void writeWithToken(String token) throws IOException {
        setFile("aws.webIdentityTokenFile", token);
        System.setProperty("aws.roleArn", "arn:aws:iam::123456789012:role/backups");
        try (Bucket bucket = S3Server.OPENER.open(settings)) {
            bucket.replace("a", new byte[1]);
        }
    }

    @Test
    void aWebIdentitySignsWithItsRole() throws IOException {
        writeWithToken("trusted");

        assertThat(signatures).singleElement().asString().contains("of-the-role");
        assertThat(AmbientCredentials.source()).isEqualTo(AccessKeySource.WEB_IDENTITY);
    }

    @Test
    void theSourceOfTheKeyIsKnown() throws IOException {
        assertThat(AmbientCredentials.source()).isEqualTo(AccessKeySource.PROFILE);
        setFile("aws.sharedCredentialsFile", "");
        assertThat(AmbientCredentials.source()).isEqualTo(AccessKeySource.INSTANCE);
        System.setProperty("aws.accessKeyId", "id");
        System.setProperty("aws.secretAccessKey", "secret");
        assertThat(AmbientCredentials.source()).isEqualTo(AccessKeySource.ENVIRONMENT);
    }

    @Test
    void aRefusedWebIdentityDoesNotFallBackToAnotherKey() {
        assertThatThrownBy(() -> writeWithToken("unknown")).hasMessageContainingAll("STS", "AccessDenied");

        assertThat(signatures).isEmpty();
    }
}
