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

    /** An account by its id. */
    Optional<UserAccount> account(UUID id);

    /** An account by its name. */
    Optional<UserAccount> account(String name);

    /** All accounts, by name. */
    List<UserAccount> everybody();

    /** The provider of single sign-on at portals, or else at the console, if there is one. */
    Optional<SsoConfig> signOn(boolean atPortal);

    /** How a user wants dates. */
    Dates dates(String name);

    /** Tells the leader what is used up. Blocks; may be repeated. @throws io.holdfast.node.api.ApiException when nobody leads */
    void spend(UUID account, UsedTokenMarks marks);
}
