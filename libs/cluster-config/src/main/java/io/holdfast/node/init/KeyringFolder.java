package io.holdfast.node.init;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.chunk.Keyring;
import io.holdfast.common.DurableFile;
import io.holdfast.common.InputFiles;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.transport.auth.EncryptedKeyFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The copy of the {@link Keyring} in the folder of a node or an operator: its file {@code ca/key.sealed}.
 *
 * @param home the folder that has {@code ca}
 */
public record KeyringFolder(Path home) {
    /** Whether the folder has the member CA. A witness and most operators have none. */
    public boolean hasMemberCa() {
        return Files.isRegularFile(file());
    }

    private Path file() {
        return home.resolve(EscrowedFiles.CA_KEY_PATH);
    }

    /** The keyring in the file; empty when it has none, or a damaged one. */
    public Optional<Keyring> keyring() throws IOException {
        try {
            return EncryptedKeyFile.keyring(InputFiles.readText(file()));
        } catch (FormatException | InputFiles.Refused _) {
            return Optional.empty();
        }
    }

    /**
     * Durably saves the cluster state's keyring, unless the folder's is newer.
     *
     * @param holder the key that holds the keyring, with a verified signature
     * @param epoch of that cluster state
     */
    public void updateFrom(DomainKeyResource holder, Epoch epoch) throws IOException {
        Keyring next = KeyringSlots.keyring(holder).orElseThrow();
        if (keyring().filter(own -> !next.supersedes(own, epoch)).isPresent()) {
            return;
        }
        // Write the key file last, so that an interrupted update is retried.
        DurableFile.writePrivate(
                home.resolve(EscrowedFiles.CA_CERTIFICATE_PATH),
                KeyringSlots.signerPem(holder).getBytes(UTF_8));
        DurableFile.writePrivate(file(), EncryptedKeyFile.ofIssuer(next).getBytes(UTF_8));
    }
}
