package io.holdfast.node.methods;

import io.holdfast.agent.packages.MethodRollout;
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
    private static final Duration PROOF = Duration.ofDays(1);

    /** Longer than a request can wait for approval, or a returned site for reconciliation. */
    private static final Duration GRACE = Duration.ofDays(30);

    private final PackageFileStore folder;
    private final Supplier<List<MethodApi>> others;
    private final InstantSource clock;
    private Instant proved = Instant.EPOCH;

    /** @param otherNodes the reachable nodes that store packages */
    MethodPackageMirror(Path folder, Supplier<List<MethodApi>> others, InstantSource clock) {
        this.folder = new PackageFileStore(folder);
        this.others = others;
        this.clock = clock;
    }

    PackageFileStore folder() {
        return folder;
    }

    /**
     * Fetches missing packages, and once a day verifies and prunes the stored ones. Call from one thread only.
     *
     * @return whether all packages are now present
     */
    boolean level(List<MethodRollout.Item> named) throws IOException {
        Instant now = clock.instant();
        if (Duration.between(proved, now).abs().compareTo(PROOF) > 0) {
            proved = now;
            Set<String> digests =
                    named.stream().map(MethodRollout.Item::sha256).collect(Collectors.toSet());
            folder.retain(digests, now, GRACE);
            for (String sha256 : digests) {
                prove(sha256);
            }
        }
        boolean complete = true;
        for (MethodRollout.Item item : named) {
            complete &= file(item).isPresent();
        }
        return complete;
    }

    /** Removes this copy of a package if it is damaged. */
    void prove(String sha256) throws IOException {
        if (folder.has(sha256) && !folder.proves(sha256)) {
            LOG.warn("Package {} was damaged here, and is fetched again", sha256);
        }
    }

    /** Returns a package's file, fetching it if necessary; empty if no reachable node has it. */
    Optional<Path> file(MethodRollout.Item item) {
        if (!folder.has(item.sha256())) {
            for (MethodApi node : others.get()) {
                if (fetch(node, item)) {
                    break;
                }
            }
        }
        return Optional.of(item.sha256()).filter(folder::has).map(folder::file);
    }

    private boolean fetch(MethodApi node, MethodRollout.Item item) {
        try {
            long offset = folder.receive(item.sha256(), item.bytes(), 0, new byte[0]);
            while (offset < item.bytes()) {
                MethodApi.Part part = node.packagePart(new MethodApi.PartAt(item.sha256(), offset));
                byte[] content = Base64.getDecoder().decode(String.valueOf(part.content()));
                long next = folder.receive(item.sha256(), item.bytes(), offset, content);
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
