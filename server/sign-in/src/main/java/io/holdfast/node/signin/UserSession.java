package io.holdfast.node.signin;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.init.AccountSecrets;
import io.holdfast.node.init.UserAccount;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Rights;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.CertifiedRights;
import io.holdfast.transport.tls.TlsMaterial;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** The decrypted account of a signed-in user or an API token in use. Held only in memory. Thread-safe. */
public final class UserSession {
    final UserAccount account;
    final AccountSecrets secrets;
    final String sessionMark;
    final Mbr mbr;
    final TlsMaterial tls;
    private final Instant expiry;
    private final Path contextFile;
    private final String csrfToken;
    private final Rights rights;

    /** The JDK closes this client once the session is unreachable and no call is running. */
    private @Nullable HttpClient httpClient;

    UserSession(SessionManager.Claim claim, AccountSecrets secrets, TlsMaterial tls, Mbr mbr, Path contextFile) {
        this.account = claim.account();
        this.sessionMark = claim.mark();
        this.expiry = claim.expiry();
        this.csrfToken = claim.opener().keyedHash("forms " + sessionMark);
        this.secrets = secrets;
        this.tls = tls;
        this.mbr = mbr;
        this.contextFile = contextFile;
        this.rights = CertifiedRights.ofOrNone(tls.chain().getFirst());
    }

    public String name() {
        return account.name();
    }

    public Rights rights() {
        return rights;
    }

    public AccountView.Way signInMethod() {
        return account.authMethod();
    }

    public Instant expiry() {
        return expiry;
    }

    /** Returns the {@code context.json} in the session's in-memory operator folder. */
    public Path contextFile() {
        return contextFile;
    }

    /** Returns the token that the session's forms carry; the same at every node. */
    public String csrfToken() {
        return csrfToken;
    }

    /** Returns a client that presents this account's certificate and signs with its key. */
    public synchronized RestClient restClient(Endpoint endpoint) {
        if (httpClient == null) {
            httpClient = TlsIdentity.newHttpClient(tls);
        }
        return RestClient.of(httpClient, new TlsIdentity(tls), endpoint);
    }

    /** Ends the session's connections, when the node stops. */
    synchronized void disconnect() {
        if (httpClient != null) {
            httpClient.shutdownNow();
        }
    }
}
