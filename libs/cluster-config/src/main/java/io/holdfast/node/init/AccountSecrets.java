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
 * @param key the private key of the account's certificate
 * @param enrolmentKeys the dedup domains' keys for adding clients
 * @param secondFactor the secret from which one-time codes are derived, if any
 */
public record AccountSecrets(PrivateKey key, EscrowedFiles enrolmentKeys, Optional<SealingKey> secondFactor) {
    static AccountSecrets parse(String text) {
        JsonView root = Json.parse(text).view();
        return new AccountSecrets(
                EcKeys.privateKey(root.string("key")),
                new EscrowedFiles(root.get("files").strings()),
                SealingKey.parse(root.string("factor")));
    }

    String print() {
        return Json.object()
                .put("key", EcKeys.toBase64(key))
                .put("files", Json.strings(enrolmentKeys.files()))
                .put("factor", secondFactor.map(SealingKey::print).orElse(""))
                .build()
                .print();
    }

    public AccountSecrets withSecondFactor(Optional<SealingKey> other) {
        return new AccountSecrets(key, enrolmentKeys, other);
    }

    /** Creates secrets that include the enrolment keys in the creating operator's identity folder. */
    public static AccountSecrets of(PrivateKey key, Path identity) throws IOException {
        return new AccountSecrets(key, new EscrowedFiles(Map.of()).withEnrolmentKeys(identity), Optional.empty());
    }

    public AccountSecrets withoutEnrolmentKeys() {
        return new AccountSecrets(key, new EscrowedFiles(Map.of()), secondFactor);
    }

    /** Omits the secrets, so that they are never logged. */
    @Override
    public String toString() {
        return "AccountSecrets";
    }
}
