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
     * @param id the account's id; an unknown id creates an account
     * @param name the account's name
     * @param replaces the SHA-256 of the expected current value: the certificates for an administrator's change, the encrypted
     *     wallet for the user's own, or the empty string for a new account
     * @param fields the fields to set; others are unchanged
     */
    record AccountChange(UUID id, String name, String replaces, Map<String, String> fields) {}

    /**
     * Sessions that have ended, and codes that were used.
     *
     * @param account the account's id
     * @param marks each as {@code MARK:END}, with its end in seconds since 1970
     */
    record UsedUp(UUID account, String marks) {}

    /** Lists all users and tokens, or only the one with the given name. */
    @Route("GET /accounts?name")
    @AllowNodes("forwards reads to the leader")
    Accounts accounts(@Nullable String name);

    /** Creates an account, or replaces its certificate or key. */
    @Route("POST /accounts")
    Saved<AccountView> putAccount(AccountChange change);

    /** Removes an account, which ends its sessions. Returns what it was. */
    @Route(value = "DELETE /accounts/{id}", idOf = "user or token")
    Saved<AccountView> deleteAccount(UUID id);

    /** Re-encrypts the caller's account with a new password or second factor. Ends all its sessions. */
    @Route("POST /accounts/own")
    Saved<AccountView> changeOwnAccount(AccountChange change);

    /** Replicates ended sessions and used codes to all nodes. Idempotent. Returns the account's id. */
    @Route("POST /accounts/used")
    @AllowNodes("reports sign-outs without the user's key; it can only name sessions and codes that it has seen")
    Saved<UUID> useUp(UsedUp used);
}
