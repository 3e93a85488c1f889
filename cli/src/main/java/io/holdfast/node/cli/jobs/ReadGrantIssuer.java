package io.holdfast.node.cli.jobs;

import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.PassphraseReader;
import io.holdfast.node.cli.support.ResourceLookup;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.init.ReadGrantInputs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Grants one client's agents read access to another client's piece. The key is decrypted here with the passphrase and re-encrypted
 * for those agents, so no server sees it.
 */
public final class ReadGrantIssuer {
    private ReadGrantIssuer() {}

    /**
     * Issues a grant, encoded in base64url.
     *
     * @param reader the name or id of the client whose agents will read the backup
     * @param passphraseFile null to prompt
     * @return null if the backup is the reader's own and needs no grant
     */
    public static @Nullable String issue(
            ClusterClient cluster, UUID piece, String reader, @Nullable Path passphraseFile, CommandOutput output)
            throws IOException {
        Optional<ReadGrantInputs> needed = cluster.read(api -> ReadGrantInputs.fetch(api, piece, reader));
        if (needed.isPresent()
                && RevokeSupport.isRevoked(
                        cluster, ResourceLookup.requireClient(cluster, reader).toResource())) {
            throw CliException.refused(
                    "Client " + reader + " is revoked, and gets no key to another's backup.",
                    "Name another client, or let its new machine join first.");
        }
        needed.ifPresent(
                grant -> output.note("Client %s gets the key to all of this backup of %s, whatever part you choose."
                        .formatted(reader, grant.piece().clientName())));
        return needed.isEmpty()
                ? null
                : needed.get().createGrant(PassphraseReader.read(passphraseFile, false), cluster.identity());
    }
}
