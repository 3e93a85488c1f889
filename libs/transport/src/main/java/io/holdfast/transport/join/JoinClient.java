package io.holdfast.transport.join;

import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.common.LogSanitizer;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.transport.pki.EcKeys;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;

/**
 * Joins a cluster with a token: {@link #claim}, store the result, {@link #confirm}. Tries every node until the active site's leader
 * responds. The key is written to disk first, so an interrupted join can be retried on this machine and no other. Not thread-safe.
 */
public final class JoinClient {
    private static final int CONNECT_TIMEOUT_MILLIS = 4_000;
    private static final int READ_TIMEOUT_MILLIS = 40_000;
    private static final int MAX_RESPONSE_BYTES = 1 << 20;
    private static final int MAX_MESSAGE_CHARS = 500;

    /** Enough rounds, with their delays, to outlast a leader election. */
    private static final int MAX_ROUNDS = 6;

    private static final Duration RETRY_DELAY = Duration.ofSeconds(3);

    private final JoinToken token;
    private final Path pendingKeyFile;
    private final KeyPair keyPair;
    private final Consumer<String> notes;
    private final SSLContext tls;
    private final List<Endpoint> endpoints;
    private final List<String> formerKeys;

    /**
     * Generates a key pair, or reuses the one from an interrupted attempt.
     *
     * @param folder holds the key until {@link #confirm}; created if missing
     * @param notes receives progress messages for the user
     */
    public JoinClient(JoinToken token, Path folder, Consumer<String> notes) throws IOException {
        this.token = token;
        this.notes = notes;
        this.endpoints = new ArrayList<>(token.endpoints());
        this.tls = TlsMaterial.joinSslContext(token::isRoot, InstantSource.system());
        if (!Files.isDirectory(folder)) {
            Files.createDirectories(folder);
        }
        this.formerKeys = keysBelow(folder);
        this.pendingKeyFile =
                folder.resolve(".joining-" + JoinToken.digest(token.proof()).substring(0, 16));
        if (Files.notExists(pendingKeyFile)) {
            KeyPair generated = EcKeys.generate(new SecureRandom());
            DurableFile.writePrivate(
                    pendingKeyFile,
                    Json.object()
                            .put("public", EcKeys.toBase64(generated.getPublic()))
                            .put("private", EcKeys.toBase64(generated.getPrivate()))
                            .build()
                            .print()
                            .getBytes(StandardCharsets.US_ASCII));
        }
        JsonView stored = Json.parse(Files.readString(pendingKeyFile)).view();
        this.keyPair =
                new KeyPair(EcKeys.publicKey(stored.string("public")), EcKeys.privateKey(stored.string("private")));
    }

    /** A folder whose certificate cannot be read counts as none. */
    private static List<String> keysBelow(Path folder) throws IOException {
        List<String> ids = new ArrayList<>();
        try (DirectoryStream<Path> members = Files.newDirectoryStream(folder)) {
            for (Path member : members) {
                try {
                    Pem.certificates(Files.readString(member.resolve("identity/cert.pem"))).stream()
                            .limit(1)
                            .forEach(own -> ids.add(JoinRequest.shortId(own.getPublicKey())));
                } catch (IOException | FormatException _) {
                    // Not a member's folder.
                }
            }
        }
        return ids.stream().limit(JoinRequest.MAX_FORMER_KEYS).toList();
    }

    /**
     * The response to a claim.
     *
     * @param payload the operator's data, which no server can read or alter
     * @param answer the node's own response
     */
    public record Response(JsonView payload, JsonView answer) {
        /** The cluster's root certificate. */
        public X509Certificate root() {
            return Pem.certificates(payload.string("root")).getFirst();
        }

        /** Omits all secrets. */
        @Override
        public String toString() {
            return "JoinClient.Response";
        }
    }

    /** The private key generated for this join. */
    public PrivateKey key() {
        return keyPair.getPrivate();
    }

    /** The join endpoint that responded last. */
    public Endpoint lastEndpoint() {
        return endpoints.getFirst();
    }

    /**
     * Claims the invitation, after which no other machine can use it.
     *
     * @throws JoinException if the claim is refused or unanswered
     */
    public Response claim() throws IOException {
        try {
            JsonView answer = postToLeader(JoinRequest.CLAIM_PATH);
            return new Response(token.open(answer.string("parcel")), answer);
        } catch (JoinException e) {
            if (e.exitCode() == JoinException.REFUSED) {
                Files.deleteIfExists(pendingKeyFile);
            }
            throw e;
        }
    }

    /** Closes the invitation once everything is on disk. Returns any problem that the cluster found with the new member. */
    public Optional<String> confirm() throws IOException {
        try {
            return postToLeader(JoinRequest.DONE_PATH)
                    .optional("problem")
                    .map(p -> LogSanitizer.of(p.string(), MAX_MESSAGE_CHARS));
        } catch (JoinException e) {
            notes.accept(
                    "The cluster has not confirmed the join. Nobody can use the token again; its invitation may stay listed: holdfast invitation list");
            return Optional.empty();
        } finally {
            Files.deleteIfExists(pendingKeyFile);
        }
    }

    private JsonView postToLeader(String path) throws JoinException {
        Map<Endpoint, String> errors = new LinkedHashMap<>();
        boolean outcomeUnknown = false;
        for (int round = 1; ; round++) {
            boolean reached = false;
            for (Endpoint endpoint : List.copyOf(endpoints)) {
                boolean sent = false;
                try {
                    HttpsURLConnection call = connect(endpoint, path);
                    sent = true;
                    reached = true;
                    JsonView answer = exchange(call);
                    int status = call.getResponseCode();
                    if (status == HttpsURLConnection.HTTP_OK) {
                        endpoints.remove(endpoint);
                        endpoints.addFirst(endpoint);
                        return answer;
                    }
                    String message = LogSanitizer.of(answer.string("message"), MAX_MESSAGE_CHARS);
                    if (status < HttpsURLConnection.HTTP_INTERNAL_ERROR) {
                        throw new JoinException(JoinException.REFUSED, message);
                    }
                    outcomeUnknown |= status != HttpsURLConnection.HTTP_UNAVAILABLE;
                    errors.put(endpoint, message);
                } catch (JoinException e) {
                    throw e;
                } catch (IOException | IllegalArgumentException e) {
                    outcomeUnknown |= sent;
                    errors.put(
                            endpoint,
                            e instanceof UnknownHostException
                                    ? "this machine cannot resolve that name"
                                    : LogSanitizer.of(ErrorText.of(e), MAX_MESSAGE_CHARS));
                }
            }
            if (!reached || round == MAX_ROUNDS) {
                throw noLeaderError(errors, outcomeUnknown);
            }
            if (round == 1) {
                notes.accept("Waiting for the leader of the active site (Ctrl-C to cancel).");
            }
            LockSupport.parkNanos(RETRY_DELAY.toNanos());
        }
    }

    private static JoinException noLeaderError(Map<Endpoint, String> errors, boolean outcomeUnknown) {
        StringBuilder text = new StringBuilder(
                outcomeUnknown
                        ? "The token may or may not have been accepted for this machine:"
                        : "No node accepted the token:");
        errors.forEach((endpoint, why) ->
                text.append("\n  ").append(endpoint).append(": ").append(why));
        return new JoinException(
                outcomeUnknown ? JoinException.UNKNOWN : JoinException.FAILED,
                text + "\nCheck that a site is active and its port open, then run the same command here again.");
    }

    private HttpsURLConnection connect(Endpoint endpoint, String path) throws IOException {
        HttpsURLConnection call = (HttpsURLConnection)
                URI.create("https://" + endpoint + path).toURL().openConnection(Proxy.NO_PROXY);
        call.setSSLSocketFactory(tls.getSocketFactory()); // identities are compared, not host names
        call.setInstanceFollowRedirects(false);
        call.setConnectTimeout(CONNECT_TIMEOUT_MILLIS);
        call.setReadTimeout(READ_TIMEOUT_MILLIS);
        call.setRequestProperty("Content-Type", "application/json");
        call.setDoOutput(true);
        call.connect();
        return call;
    }

    private JsonView exchange(HttpsURLConnection call) throws IOException {
        JoinRequest request = new JoinRequest(
                token.invitation(),
                token.proof(),
                JoinToken.digest("mark " + EcKeys.toBase64(keyPair.getPrivate())),
                keyPair.getPublic(),
                formerKeys);
        try (OutputStream out = call.getOutputStream()) {
            out.write(request.toJson().getBytes(StandardCharsets.UTF_8));
        }
        try (InputStream in =
                call.getResponseCode() == HttpsURLConnection.HTTP_OK ? call.getInputStream() : call.getErrorStream()) {
            if (in == null) {
                throw new IOException("HTTP " + call.getResponseCode() + " without a reason");
            }
            return Json.parse(new String(in.readNBytes(MAX_RESPONSE_BYTES), StandardCharsets.UTF_8))
                    .view();
        }
    }
}
