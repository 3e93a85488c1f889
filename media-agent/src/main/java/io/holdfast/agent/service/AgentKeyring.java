package io.holdfast.agent.service;

import io.holdfast.agent.config.ClientKeysFile;
import io.holdfast.agent.orders.DomainMoveOrderCrypto;
import io.holdfast.agent.proto.v1.DomainMove;
import io.holdfast.agent.proto.v1.DomainMoveTerms;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.common.DurableFile;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.function.Supplier;

/**
 * The encryption keys of a running agent. They change when its client moves to another dedup domain; running jobs keep the keys
 * they started with. Thread-safe.
 */
public final class AgentKeyring implements Supplier<ClientKeys> {
    /** Stores the number of the last domain move, so that a node cannot undo it by replaying an earlier one. */
    private static final String LAST_MOVE_FILE = "domain-move";

    private final Path identityDir;
    private volatile ClientKeys keys;

    public AgentKeyring(Path identityDir) throws IOException {
        this.identityDir = identityDir;
        this.keys = ClientKeysFile.load(identityDir);
    }

    @Override
    public ClientKeys get() {
        return keys;
    }

    /**
     * Durably switches to the keys of the move's dedup domain. Does nothing if already in that domain.
     *
     * @throws GeneralSecurityException if the move is outdated, or not signed for this agent by an administrator
     */
    synchronized void applyMove(DomainMove move, TlsMaterial tls) throws GeneralSecurityException, IOException {
        DomainMoveTerms terms = DomainMoveOrderCrypto.terms(move);
        if (terms.getDomain().equals(WireCodec.bytes(keys.domain()))) {
            return;
        }
        ClientKeys moved = DomainMoveOrderCrypto.apply(move, keys, tls);
        if (terms.getNumber() < lastMoveNumber()) {
            throw new GeneralSecurityException("it has followed a later move");
        }
        DurableFile.write(
                identityDir.resolve(LAST_MOVE_FILE), (terms.getNumber() + "\n").getBytes(StandardCharsets.UTF_8));
        ClientKeysFile.save(moved, identityDir);
        keys = moved;
    }

    private int lastMoveNumber() throws IOException {
        Path file = identityDir.resolve(LAST_MOVE_FILE);
        try {
            return Files.exists(file) ? Integer.parseInt(Files.readString(file).strip()) : 0;
        } catch (NumberFormatException e) {
            throw new IOException("file " + file + " is damaged; remove it", e);
        }
    }
}
