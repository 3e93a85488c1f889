package io.holdfast.node.alerts;

import io.holdfast.chunk.bucket.ProxyEnvironment;
import io.holdfast.standard.AlertResource.OAuth;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;

/** Gets access tokens with the client credentials grant (RFC 6749, 4.4). Alerts are rare, so none is cached. */
final class OAuthTokenClient {
    private static final int MAX_RESPONSE_BYTES = 64 << 10;

    /** The error codes of RFC 6749 and of Entra ID. The rest of an answer may repeat the secret. */
    private static final Pattern ERROR_CODE = Pattern.compile(
            "invalid_(request|client|grant|scope)|unauthorized_client|unsupported_grant_type|AADSTS\\d{1,9}");

    private OAuthTokenClient() {}

    static String fetch(OAuth oauth, String clientSecret, SSLContext tls) throws IOException, InterruptedException {
        String form = "grant_type=client_credentials&client_id=%s&client_secret=%s&scope=%s"
                .formatted(encode(oauth.clientId()), encode(clientSecret), encode(oauth.scope()));
        HttpRequest request = HttpRequest.newBuilder(URI.create(oauth.tokenUrl()))
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(HttpRequest.BodyPublishers.ofString(form))
                .build();
        HttpClient client = new ProxyEnvironment(System.getenv())
                .clientOf(request.uri())
                .sslContext(tls)
                .build();
        try {
            HttpResponse<String> answer = client.send(
                    request,
                    HttpResponse.BodyHandlers.limiting(HttpResponse.BodyHandlers.ofString(), MAX_RESPONSE_BYTES));
            if (answer.statusCode() != 200) {
                String codes = ERROR_CODE
                        .matcher(answer.body())
                        .results()
                        .map(code -> " " + code.group())
                        .distinct()
                        .limit(2)
                        .collect(Collectors.joining());
                throw new IOException(
                        "it answered with HTTP status %s%s. Check client id, scope and client secret, which may have expired"
                                .formatted(answer.statusCode(), codes));
            }
            return Json.parse(answer.body()).view().string("access_token");
        } catch (FormatException _) {
            throw new IOException("its answer has no access token");
        } finally {
            client.shutdownNow();
        }
    }

    private static String encode(String value) {
        return URLEncoder.encode(value, StandardCharsets.UTF_8);
    }
}
