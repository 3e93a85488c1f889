package io.holdfast.node.init;

import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.transport.pki.EcKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.util.Map;
import java.util.Optional;

/**
 * The secrets of a {@link UserAccount}.
 *
 * @param key of the account's certificate
 * @param shares of dedup domains, with which clients are added
 * @param factor of which the codes of the second factor are made; empty without one
 */
public record AccountSecrets(PrivateKey key, EscrowedFiles shares, Optional<SealingKey> factor) {
    static AccountSecrets parse(String text) {
        JsonView root = Json.parse(text).view();
        return new AccountSecrets(
                EcKeys.privateKey(root.string("key")),
                new EscrowedFiles(root.get("files").strings()),
                SealingKey.parse(root.string("factor")));
    }

    String print() {
        return Json.object()
                .put("key", EcKeys.print(key))
                .put("files", Json.strings(shares.files()))
                .put("factor", factor.map(SealingKey::print).orElse(""))
                .build()
                .print();
    }

    /** The same with another second factor, or none. */
    public AccountSecrets with(Optional<SealingKey> other) {
        return new AccountSecrets(key, shares, other);
    }

    /** With the shares in the identity folder of the operator who makes it. */
    public static AccountSecrets of(PrivateKey key, Path identity) throws IOException {
        return new AccountSecrets(
                key, new EscrowedFiles(Map.of()).withShares(identity), Optional.empty());
    }

    /** The same for an account that will never add a client. */
    public AccountSecrets withoutShares() {
        return new AccountSecrets(key, new EscrowedFiles(Map.of()), factor);
    }

    /** Never a secret. */
    @Override
    public String toString() {
        return "Wallet";
    }
}
