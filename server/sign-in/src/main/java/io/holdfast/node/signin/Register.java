package io.holdfast.node.signin;

import io.holdfast.node.api.Dates;
import io.holdfast.node.init.Account;
import io.holdfast.node.init.SignOn;
import io.holdfast.standard.Mbr;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** What signing in needs of the record. Reads are of this node's own copy, and cheap. Thread-safe. */
public interface Register {
    /** The MBR; empty until this node has the record. */
    Optional<Mbr> mbr();

    /** An account by its id. */
    Optional<Account> account(UUID id);

    /** An account by its name. */
    Optional<Account> account(String name);

    /** All accounts, by name. */
    List<Account> everybody();

    /** The provider of single sign-on at portals, or else at the console, if there is one. */
    Optional<SignOn> signOn(boolean atPortal);

    /** How a user wants dates. */
    Dates dates(String name);

    /** Tells the leader what is used up. Blocks; may be repeated. @throws io.holdfast.node.api.ApiException when nobody leads */
    void spend(UUID account, Marks marks);
}
