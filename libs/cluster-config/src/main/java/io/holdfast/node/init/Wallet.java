package io.holdfast.node.init;

import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.transport.pki.Keys;
import java.io.IOException;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.util.Map;
import java.util.Optional;

/**
 * The secrets of an {@link Account}.
 *
 * @param key of the account's certificate
 * @param shares of dedup domains, with which clients are added
 * @param factor of which the codes of the second factor are made; empty without one
 */
public record Wallet(PrivateKey key, Keepsakes shares, Optional<Seal> factor) {
    static Wallet parse(String text) {
        JsonView root = Json.parse(text).view();
        return new Wallet(
                Keys.privateKey(root.string("key")),
                new Keepsakes(root.get("files").strings()),
                Seal.parse(root.string("factor")));
    }

    String print() {
        return Json.object()
                .put("key", Keys.print(key))
                .put("files", Json.strings(shares.files()))
                .put("factor", factor.map(Seal::print).orElse(""))
                .build()
                .print();
    }

    /** The same with another second factor, or none. */
    public Wallet with(Optional<Seal> other) {
        return new Wallet(key, shares, other);
    }

    /** With the shares in the identity folder of the operator who makes it. */
    public static Wallet of(PrivateKey key, Path identity) throws IOException {
        return new Wallet(key, new Keepsakes(Map.of()).withShares(identity), Optional.empty());
    }

    /** The same for an account that will never add a client. */
    public Wallet withoutShares() {
        return new Wallet(key, new Keepsakes(Map.of()), factor);
    }

    /** Never a secret. */
    @Override
    public String toString() {
        return "Wallet";
    }
}
