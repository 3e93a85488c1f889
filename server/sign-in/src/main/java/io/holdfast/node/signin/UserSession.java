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
    final AccountSecrets wallet;
    final String mark;
    final Mbr mbr;
    final TlsMaterial tls;
    private final Instant until;
    private final Path context;
    private final String csrf;
    private final Rights rights;

    /** The JDK closes this client once the session is unreachable and no call is running. */
    private @Nullable HttpClient pool;

    UserSession(
            SessionManager.Claim claim,
            AccountSecrets wallet,
            TlsMaterial tls,
            Mbr mbr,
            Path context) {
        this.account = claim.account();
        this.mark = claim.mark();
        this.until = claim.until();
        this.csrf = claim.opener().mark("forms " + mark);
        this.wallet = wallet;
        this.tls = tls;
        this.mbr = mbr;
        this.context = context;
        this.rights = CertifiedRights.orNone(tls.chain().getFirst());
    }

    public String name() {
        return account.name();
    }

    public Rights rights() {
        return rights;
    }

    public AccountView.Way way() {
        return account.way();
    }

    public Instant until() {
        return until;
    }

    /** Returns the {@code context.json} in the session's in-memory operator folder. */
    public Path context() {
        return context;
    }

    /** Returns the token that the session's forms carry; the same at every node. */
    public String csrf() {
        return csrf;
    }

    /** Returns a client that presents this account's certificate and signs with its key. */
    public synchronized RestClient client(Endpoint rest) {
        if (pool == null) {
            pool = TlsIdentity.pool(tls);
        }
        return RestClient.of(pool, new TlsIdentity(tls), rest);
    }

    /** Ends the session's connections, when the node stops. */
    synchronized void disconnect() {
        if (pool != null) {
            pool.shutdownNow();
        }
    }
}
