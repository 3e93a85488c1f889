package io.holdfast.node.api;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link NodeApi} for users and API tokens. The caller encrypts all secrets; no call carries a password or returns the
 * encrypted data.
 */
public interface PeopleApi {
    /**
     * The list of accounts.
     *
     * @param all users and tokens, by name
     * @param nodesKey the public half of the key that all nodes have, in base64: secrets of single sign-on are sealed for it
     */
    record Accounts(List<AccountView> all, String nodesKey) {}

    /**
     * A change of an account.
     *
     * @param id of the account; a new one makes a new account
     * @param name of the account
     * @param replaces SHA-256 of what it was made from, which must still be there: of the certificates where an administrator changes it, of the
     *     sealed wallet where its owner does; of the empty text for a new account
     * @param fields those to be set; the others stay
     */
    record AccountChange(UUID id, String name, String replaces, Map<String, String> fields) {}

    /**
     * Sessions that have ended, and codes that were used.
     *
     * @param account whose
     * @param marks each as {@code MARK:END}, with its end in seconds since 1970
     */
    record UsedUp(UUID account, String marks) {}

    /** All users and tokens, or only the one of a name, if there is one. */
    @Route("GET /accounts?name")
    Accounts accounts(@Nullable String name);

    /** Creates an account, or replaces its certificate or key. */
    @Route("POST /accounts")
    Saved<AccountView> putAccount(AccountChange change);

    /** Removes an account, which ends its sessions. Returns what it was. */
    @Route("DELETE /accounts/{id}")
    Saved<AccountView> deleteAccount(UUID id);

    /** Re-encrypts the caller's account with a new password or second factor. Ends all its sessions. */
    @Route("POST /accounts/own")
    Saved<AccountView> changeOwnAccount(AccountChange change);

    /** Replicates ended sessions and used codes to all nodes. Idempotent. Returns the account's id. */
    @Route("POST /accounts/used")
    Saved<UUID> useUp(UsedUp used);
}
