package io.holdfast.node.methods;

import io.holdfast.agent.packages.PackageFileStore;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.MethodApi;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's copy of the repository's packages. Fetches missing packages from other nodes, verifies its copies daily, and deletes
 * those unreferenced for a month. Packages are identified by digest, so no node has to be trusted. Thread-safe.
 */
final class MethodPackageMirror {
    private static final Logger LOG = LoggerFactory.getLogger(MethodPackageMirror.class);
    private static final Duration VERIFY_INTERVAL = Duration.ofDays(1);

    /** Longer than a request can wait for approval, or a returned site for reconciliation. */
    private static final Duration UNREFERENCED_TTL = Duration.ofDays(30);

    private final PackageFileStore fileStore;
    private final Supplier<List<MethodApi>> otherNodes;
    private final InstantSource clock;
    private Instant lastVerified = Instant.EPOCH;

    /** @param otherNodes the reachable nodes that store packages */
    MethodPackageMirror(Path folder, Supplier<List<MethodApi>> otherNodes, InstantSource clock) {
        this.fileStore = new PackageFileStore(folder);
        this.otherNodes = otherNodes;
        this.clock = clock;
    }

    PackageFileStore fileStore() {
        return fileStore;
    }

    /**
     * Fetches missing packages, and once a day verifies and prunes the stored ones. Call from one thread only.
     *
     * @return whether all packages are now present
     */
    boolean synchronize(List<? extends PackageFileStore.Content> referenced) throws IOException {
        Instant now = clock.instant();
        if (Duration.between(lastVerified, now).abs().compareTo(VERIFY_INTERVAL) > 0) {
            lastVerified = now;
            Set<String> digests =
                    referenced.stream().map(PackageFileStore.Content::sha256).collect(Collectors.toSet());
            fileStore.retain(digests, now, UNREFERENCED_TTL);
            for (String sha256 : digests) {
                verify(sha256);
            }
        }
        boolean complete = true;
        for (PackageFileStore.Content item : referenced) {
            complete &= getOrFetch(item).isPresent();
        }
        return complete;
    }

    /** Removes this copy of a package if it is damaged. */
    void verify(String sha256) throws IOException {
        if (fileStore.has(sha256) && !fileStore.verifyOrDelete(sha256)) {
            LOG.warn("Package {} was damaged here, and is fetched again", sha256);
        }
    }

    /** Returns a package's file, fetching it if necessary; empty if no reachable node has it. */
    Optional<Path> getOrFetch(PackageFileStore.Content item) {
        if (!fileStore.has(item.sha256())) {
            for (MethodApi node : otherNodes.get()) {
                if (fetch(node, item)) {
                    break;
                }
            }
        }
        return Optional.of(item.sha256()).filter(fileStore::has).map(fileStore::file);
    }

    private boolean fetch(MethodApi node, PackageFileStore.Content item) {
        try {
            long offset = fileStore.receive(item.sha256(), item.bytes(), 0, new byte[0]);
            while (offset < item.bytes()) {
                MethodApi.Part part = node.packagePart(new MethodApi.PartAt(item.sha256(), offset));
                byte[] content = Base64.getDecoder().decode(String.valueOf(part.content()));
                long next = fileStore.receive(item.sha256(), item.bytes(), offset, content);
                if (next <= offset) {
                    return false;
                }
                offset = next;
            }
            return true;
        } catch (ApiException e) {
            return false;
        } catch (IOException | IllegalArgumentException e) {
            LOG.warn("Package {} was not fetched from {}: {}", item.sha256(), node, e.toString());
            return false;
        }
    }
}
