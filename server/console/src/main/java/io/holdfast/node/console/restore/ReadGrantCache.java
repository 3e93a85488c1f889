package io.holdfast.node.console.restore;

import com.google.common.cache.CacheBuilder;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.node.init.ReadGrantInputs;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Caches read grants so that a user enters the passphrase once to browse, check and restore. Each stays in memory for half an hour,
 * for its creator only, and only the reader's agents can decrypt it. The passphrase is not kept. Thread-safe.
 */
final class ReadGrantCache {
    private record Key(String user, UUID piece, String reader) {}

    private final Map<Key, String> grants = CacheBuilder.newBuilder()
            .maximumSize(256)
            .expireAfterWrite(Duration.ofMinutes(30))
            .<Key, String>build()
            .asMap();

    /** Limits concurrent passphrase checks. They share a queue with password checks, and must not block sign-ins. */
    private final Semaphore passphrasePermits = new Semaphore(2);

    boolean contains(ConsoleRequest request, PieceView piece, String reader) {
        return grants.containsKey(new Key(request.userName(), piece.piece(), reader));
    }

    /**
     * Returns the cached grant, or creates one from the form's passphrase.
     *
     * @return null if the reader needs no grant, as for its own backup
     * @throws ApiException if the passphrase is missing or wrong
     */
    @Nullable
    String getOrCreate(ConsoleRequest request, PieceView piece, String reader) throws IOException {
        Key key = new Key(request.userName(), piece.piece(), reader);
        String grant = grants.get(key);
        if (grant != null || reader.equals(piece.client().toString())) {
            return grant;
        }
        Optional<ReadGrantInputs> needed = ReadGrantInputs.fetch(request.api(), piece.piece(), reader);
        if (needed.isEmpty()) {
            return null;
        }
        if (!request.httpRequest().getMethodName().equals("POST")
                || request.field("passphrase").isEmpty()) {
            throw ApiException.usage(
                    reader + " has no key for the backups of " + piece.clientName() + ".",
                    "Type the cluster's passphrase.");
        }
        if (!passphrasePermits.tryAcquire()) {
            throw ApiException.unavailable(
                    "This node is busy checking other passphrases.", "Type it again in a moment.");
        }
        try {
            grant = needed.get()
                    .createGrant(
                            request.field("passphrase").toCharArray(),
                            TlsMaterial.load(OperatorContext.read(request.user().contextFile())
                                    .identity()));
        } finally {
            passphrasePermits.release();
        }
        grants.put(key, grant);
        return grant;
    }
}
