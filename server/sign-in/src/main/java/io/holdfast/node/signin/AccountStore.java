package io.holdfast.node.signin;

import io.holdfast.node.api.Dates;
import io.holdfast.node.init.SsoConfig;
import io.holdfast.node.init.UserAccount;
import io.holdfast.standard.Mbr;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The part of the cluster state that signing in needs. Reads are of this node's own copy, and cheap. Thread-safe. */
public interface AccountStore {
    /** The MBR; empty until this node has the cluster state. */
    Optional<Mbr> mbr();

    Optional<UserAccount> account(UUID id);

    Optional<UserAccount> account(String name);

    /** Returns all accounts, sorted by name. */
    List<UserAccount> allAccounts();

    /** Returns the single sign-on configuration of the portals or of the console, if any. */
    Optional<SsoConfig> ssoConfig(boolean atPortal);

    Dates dateStyleOf(String userName);

    /**
     * Reports used sessions and codes to the leader. Blocks; idempotent.
     *
     * @throws io.holdfast.node.api.ApiException if there is no leader
     */
    void recordUsedTokens(UUID account, UsedTokenMarks marks);
}
