package io.holdfast.node.stores;

import io.holdfast.common.DurableFile;
import io.holdfast.common.InputFiles;
import io.holdfast.node.init.StoreKeysFile;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.MbrFormat;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps both copies of a store's {@link StoreKeysFile} up to date. Not thread-safe. */
final class StoreKeysWriter {
    private static final Logger LOG = LoggerFactory.getLogger(StoreKeysWriter.class);

    private final Path storeFolder;
    private final Path mbrFile;
    private final InstantSource clock;
    private @Nullable StoreKeysFile lastWritten;
    private List<Resource> writtenDomains = List.of();

    StoreKeysWriter(Path storeFolder, Path mbrFile, InstantSource clock) {
        this.storeFolder = storeFolder;
        this.mbrFile = mbrFile;
        this.clock = clock;
    }

    /** Rewrites the files if the MBR or a domain key has changed. The first call also repairs a missing or damaged copy. */
    void update(ClusterState state) throws IOException {
        String mbr = InputFiles.readText(mbrFile);
        List<Resource> domains = state.resources(Resource.Type.DOMAIN_KEY).stream()
                .map(r -> r.resource())
                .toList();
        StoreKeysFile before = lastWritten;
        if (before != null && before.mbr().equals(mbr) && writtenDomains.equals(domains)) {
            return;
        }
        UUID cluster = MbrFormat.parseUnverified(mbr).cluster();
        Optional<StoreKeysFile> known = Optional.ofNullable(before)
                .or(() -> StoreKeysFile.read(storeFolder, LOG::warn))
                .filter(found -> found.cluster().equals(cluster));
        StoreKeysFile next = new StoreKeysFile(
                        cluster,
                        mbr,
                        known.map(StoreKeysFile::recoveryKeys).orElse(Map.of()),
                        known.flatMap(StoreKeysFile::keyring))
                .withDomainKeys(domains.stream().map(DomainKeyResource::of).toList(), state.epoch());
        for (Path copy : StoreKeysFile.copyPaths(storeFolder)) {
            write(copy, next);
        }
        lastWritten = next;
        writtenDomains = domains;
    }

    /** A file of another cluster, or with a master secret that a failover has lost, is kept under another name: it may be all that opens older packs. */
    private void write(Path copy, StoreKeysFile next) throws IOException {
        Optional<StoreKeysFile> found = StoreKeysFile.readCopy(copy, _ -> {});
        if (found.equals(Optional.of(next))) {
            return;
        }
        if (Files.exists(copy) && found.filter(next::canReplace).isEmpty()) {
            Files.move(copy, Path.of(copy + ".unread-" + clock.millis()));
        }
        DurableFile.write(copy, next.bytes());
    }
}
