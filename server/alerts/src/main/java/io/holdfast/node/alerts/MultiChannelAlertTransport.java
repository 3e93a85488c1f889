package io.holdfast.node.alerts;

import io.holdfast.agent.stream.HookRunner;
import io.holdfast.chunk.bucket.ProxyEnvironment;
import io.holdfast.common.ErrorText;
import io.holdfast.node.init.AlertSecretCipher;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.Resource;
import io.holdfast.transport.pki.Pem;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.slf4j.LoggerFactory;

/** The {@link AlertTransport} for mail, webhooks and programs. Keeps no connection or thread between messages. */
final class MultiChannelAlertTransport implements AlertTransport {
    static final Duration SEND_TIMEOUT = Duration.ofSeconds(30);

    /** File in the node's data folder with CAs to trust for alerts, in addition to Java's and the system's. */
    static final String TRUSTED_CA_FILE = "alert-ca.pem";

    private static final List<String> SYSTEM_CA_BUNDLES =
            List.of("/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt");

    private final String nodeId;
    private final Path trustedCaFile;
    private final PrivateKey key;
    private final Duration timeout;
    private final HookRunner hooks;

    MultiChannelAlertTransport(String nodeId, Path dataFolder, PrivateKey key, Duration timeout) {
        this.nodeId = nodeId;
        this.trustedCaFile = dataFolder.resolve(TRUSTED_CA_FILE);
        this.key = key;
        this.timeout = timeout;
        this.hooks = new HookRunner(dataFolder.resolve("hooks"), "node", "alert");
    }

    @Override
    public void check(Resource alert) throws IOException {
        var _ = secret(alert);
        Optional<String> program = AlertResource.of(alert).program();
        if (program.isPresent()) {
            hooks.requireAllowed(program.get());
        }
    }

    private String secret(Resource alert) throws IOException {
        if (!AlertResource.of(alert).needsSecret()) {
            return "";
        }
        return AlertSecretCipher.open(alert, nodeId, key)
                .orElseThrow(() -> new IOException("its password or URL was not encrypted for this node. Set it: "
                        + AlertSecretCipher.setSecretCommand(alert.name())));
    }

    @Override
    public Delivery send(Resource resource, ChannelMessage message) throws IOException {
        AlertResource alert = AlertResource.of(resource);
        String secret = secret(resource);
        return switch (alert.via()) {
            case MAIL -> {
                AlertResource.Mail mail = alert.mail().orElseThrow();
                yield sendMail("mail server " + mail.smtp(), mail, secret, message);
            }
            case WEBHOOK -> post(secret, message.id(), message.json());
            case SLACK -> post(secret, message.id(), message.toSlack());
            case TEAMS -> post(secret, message.id(), message.toTeams());
            case PROGRAM -> {
                hooks.run(
                        alert.program().orElseThrow(),
                        timeout,
                        Map.of(
                                "HOLDFAST_SEVERITY",
                                message.severity(),
                                "HOLDFAST_SUBJECT",
                                message.subject(),
                                "HOLDFAST_TEXT",
                                message.text()),
                        (message.json().print() + "\n").getBytes(StandardCharsets.UTF_8));
                yield Delivery.COMPLETE;
            }
        };
    }

    /** Sends to an address chosen by a data owner. The address is checked again here, so that no caller can skip the check. */
    void sendToOwner(Resource resource, String to, OwnerMessage message) throws IOException {
        AlertResource alert = AlertResource.of(resource);
        String place =
                alert.allowing(to).orElseThrow(() -> new IOException("the backup team does not allow that address"));
        if (place.endsWith("/")) {
            var _ = post(
                    to,
                    message.id(),
                    switch (alert.via()) {
                        case SLACK -> message.toSlack();
                        case TEAMS -> message.toTeams();
                        case MAIL, WEBHOOK, PROGRAM -> message.json();
                    });
            return;
        }
        var _ = sendMail("the mail server", alert.mail().orElseThrow().onlyTo(to), secret(resource), message);
    }

    private Delivery sendMail(String server, AlertResource.Mail mail, String secret, OutgoingMessage message)
            throws IOException {
        String password = mail.oauth().isEmpty()
                ? secret
                : withTimeout(
                        "the OAuth token endpoint",
                        secret,
                        () -> OAuthTokenClient.fetch(mail.oauth().orElseThrow(), secret, tls()));
        return withTimeout(server, password, () -> SmtpSender.send(mail, password, tls(), message));
    }

    /** Reads only the response status and follows no redirects, since a body or redirect could leak the secret URL. */
    private Delivery post(String secret, UUID id, Json body) throws IOException {
        AlertSecretCipher.Hook hook;
        try {
            hook = AlertSecretCipher.Hook.parse(secret);
        } catch (FormatException e) {
            throw new IOException(e.getMessage(), e);
        }
        return withTimeout("webhook at " + hook, secret, () -> {
            HttpRequest.Builder request = HttpRequest.newBuilder(hook.url())
                    .header("Content-Type", "application/json; charset=utf-8")
                    .header("Idempotency-Key", id.toString())
                    .POST(HttpRequest.BodyPublishers.ofString(body.print()));
            hook.authorization().ifPresent(value -> request.header("Authorization", value));
            HttpClient client = new ProxyEnvironment(System.getenv())
                    .clientOf(hook.url())
                    .sslContext(tls())
                    .build();
            try {
                HttpResponse<InputStream> answer =
                        client.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
                answer.body().close();
                if (answer.statusCode() / 100 != 2) {
                    throw new IOException("it answered with HTTP status " + answer.statusCode());
                }
                return Delivery.COMPLETE;
            } finally {
                client.shutdownNow();
            }
        });
    }

    /** Runs a send with the timeout. Drops the exception's cause, because a library's message may contain the secret. */
    private <T> T withTimeout(String target, String secret, Callable<T> sending) throws IOException {
        FutureTask<T> task = new FutureTask<>(sending);
        Thread.ofVirtual().name("alert-post").start(task);
        try {
            return task.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            throw new IOException("%s did not accept it within %s s; it may or may not arrive"
                    .formatted(target, timeout.toSeconds()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("the node is stopping");
        } catch (ExecutionException e) {
            String redactedFailure =
                    secret.isEmpty() ? describeFailure(e) : describeFailure(e).replace(secret, "...");
            throw new IOException(target + ": " + redactedFailure);
        } finally {
            task.cancel(true); // an interrupt closes the socket of a virtual thread
        }
    }

    private String describeFailure(ExecutionException failure) {
        List<Throwable> causes = Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(20)
                .toList();
        Predicate<Class<?>> has = type -> causes.stream().anyMatch(type::isInstance);
        if (has.test(UnknownHostException.class) || has.test(UnresolvedAddressException.class)) {
            return "its host name cannot be resolved";
        }
        if (has.test(ConnectException.class)) {
            return "the connection was refused";
        }
        if (has.test(java.net.ProtocolException.class)) {
            return "its answer is not valid HTTP"; // not quoted, since it may echo the request
        }
        Throwable last = causes.getLast();
        String text = ErrorText.of(last).strip();
        return has.test(CertificateException.class)
                ? "its certificate is not accepted (%s). Add a private CA to %s".formatted(text, trustedCaFile)
                : text;
    }

    /** Reloads the trusted CAs for each message, so that a new certificate needs no restart. */
    private SSLContext tls() throws IOException, GeneralSecurityException {
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init((KeyStore) null);
        Set<Certificate> roots =
                new HashSet<>(List.of(((X509TrustManager) trust.getTrustManagers()[0]).getAcceptedIssuers()));
        for (Path file : SYSTEM_CA_BUNDLES.stream()
                .map(Path::of)
                .filter(Files::isReadable)
                .toList()) {
            try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
                roots.addAll(CertificateFactory.getInstance("X.509").generateCertificates(in));
            } catch (CertificateException e) {
                LoggerFactory.getLogger(MultiChannelAlertTransport.class)
                        .warn("Alerts ignore {}: {}", file, e.getMessage());
            }
        }
        if (Files.exists(trustedCaFile)) {
            roots.addAll(Pem.readCertificates(trustedCaFile));
        }
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        for (Certificate root : roots) {
            store.setCertificateEntry("root-" + store.size(), root);
        }
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }
}
