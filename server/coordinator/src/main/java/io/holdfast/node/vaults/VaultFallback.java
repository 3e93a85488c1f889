package io.holdfast.node.vaults;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.folder.VaultMarker;
import io.holdfast.chunk.folder.VaultMedium;
import io.holdfast.chunk.folder.VaultReader;
import io.holdfast.common.ErrorText;
import io.holdfast.node.api.Counts;
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.pool.FallbackStoreChain;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Resource;
import io.holdfast.standard.VaultResource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The source of a store's repairs and of the restores that wait for them: the other site, and for what that does not give, the vaults. Thread-safe. */
public final class VaultFallback implements FrameRepairer.RemoteStore, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(VaultFallback.class);

    /** A vault that lacks a frame is listed again after this time, since it is still being fed. */
    private static final Duration MAX_LISTING_AGE = Duration.ofMinutes(1);

    private static final Duration NOTE_PERIOD = Duration.ofDays(1);

    private final FrameRepairer.RemoteStore otherSite;
    private final FallbackStoreChain chain;
    private final Supplier<ClusterState> state;
    private final VaultAccess access;
    private final InstantSource clock;
    private final Map<UUID, Source> sources = new ConcurrentHashMap<>();

    public VaultFallback(
            FrameRepairer.RemoteStore otherSite,
            Supplier<ClusterState> state,
            VaultAccess access,
            InstantSource clock) {
        this.otherSite = otherSite;
        this.state = state;
        this.access = access;
        this.clock = clock;
        this.chain = new FallbackStoreChain(() -> {
            Map<String, FrameRepairer.RemoteStore> all = new LinkedHashMap<>(Map.of("the other site", otherSite));
            StateResources.all(state.get(), Resource.Type.VAULT)
                    .forEach(vault -> all.put(
                            "vault " + vault.name(),
                            (ids, sink) -> sources.computeIfAbsent(vault.id(), _ -> new Source())
                                    .read(vault, ids, sink)));
            return all;
        });
    }

    @Override
    public void read(List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
        (state.get().resources(Resource.Type.VAULT).isEmpty() ? otherSite : chain).read(ids, sink);
    }

    @Override
    public List<ChunkStore.TailEntry> tail(LogPosition from) throws IOException {
        return otherSite.tail(from);
    }

    /** Says which vaults were needed in the last day. */
    public List<String> notes() {
        Instant since = clock.instant().minus(NOTE_PERIOD);
        return sources.values().stream()
                .flatMap(source -> source.use.stream())
                .filter(use -> use.last().isAfter(since))
                .map(use -> "read %s from vault %s for restores and repairs, since neither site gave them"
                        .formatted(Counts.of(use.frames(), "chunk"), use.vault()))
                .toList();
    }

    @Override
    public void close() {
        sources.values().forEach(Source::closeIfIdle);
    }

    private record Use(String vault, long frames, Instant last) {}

    private record Opened(Resource vault, VaultMedium medium, VaultReader reader, Instant listedAt) {}

    /** One vault, opened when it is first needed. */
    private final class Source {
        private final ReentrantLock lock = new ReentrantLock();
        private @Nullable Opened opened;
        private volatile Optional<Use> use = Optional.empty();

        void read(Resource vault, List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
            lock.lock();
            try {
                if (opened != null
                        && (!opened.vault().equals(vault)
                                || (opened.listedAt().plus(MAX_LISTING_AGE).isBefore(clock.instant())
                                        && !opened.reader().holdsAll(ids)))) {
                    close();
                }
                opened = opened != null ? opened : open(vault);
                if (opened != null) {
                    opened.reader().read(ids, frame -> {
                        count(vault.name());
                        sink.accept(frame);
                    });
                }
            } catch (IOException e) {
                close();
                throw e;
            } finally {
                lock.unlock();
            }
        }

        private void count(String vault) {
            if (use.isEmpty()) {
                LOG.warn("Reads chunks from vault {}, since neither site gives them", vault);
            }
            use = Optional.of(new Use(vault, use.map(Use::frames).orElse(0L) + 1, clock.instant()));
        }

        /** Null if no vault is at its place, as seen from this node. */
        private @Nullable Opened open(Resource vault) throws IOException {
            Path folder = access.folderOf(vault).resolve("read");
            VaultMedium medium = access.open(VaultResource.of(vault), folder);
            Opened result = null;
            try {
                Optional<VaultMarker> marker = medium.marker(access.cluster);
                result = marker.isEmpty()
                        ? null
                        : new Opened(vault, medium, new VaultReader(medium, marker.get(), folder), clock.instant());
                return result;
            } finally {
                if (result == null) {
                    medium.close();
                }
            }
        }

        private void close() {
            Opened before = opened;
            opened = null;
            if (before != null) {
                try (VaultMedium _ = before.medium()) {
                    before.reader().close();
                } catch (IOException e) {
                    LOG.debug("Vault {} was not closed: {}", before.vault().name(), ErrorText.of(e));
                }
            }
        }

        void closeIfIdle() {
            if (lock.tryLock()) {
                try {
                    close();
                } finally {
                    lock.unlock();
                }
            }
        }
    }
}
