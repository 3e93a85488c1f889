package io.holdfast.replication.ship;

import io.holdfast.common.DurableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The incarnation of the other site's pool, which identifies a shipper's cursor. It is unchanged while any previously seen
 * store remains in the pool, since a new member fetches its share itself. A pool of only new stores gets a new incarnation, and
 * is offered everything.
 *
 * <p>Stored in a file with one UUID per line, the pool's first. If the file is lost, everything is offered again.
 */
public final class RemotePoolIncarnation implements Function<List<UUID>, UUID> {
    private static final Logger log = LoggerFactory.getLogger(RemotePoolIncarnation.class);

    private final Path file;
    private final List<UUID> knownStores = new ArrayList<>();

    /** Loads the known store incarnations from the cursor folder. */
    public RemotePoolIncarnation(Path folder) {
        this.file = folder.resolve("peer-pool");
        try {
            knownStores.addAll(
                    Files.readAllLines(file).stream().map(UUID::fromString).toList());
        } catch (IOException | IllegalArgumentException e) {
            log.debug("Nothing is known of the other site's pool: {}", e.toString());
        }
    }

    /** @param stores the incarnations of the members that answer */
    @Override
    public synchronized UUID apply(List<UUID> stores) {
        if (!knownStores.containsAll(stores)) {
            if (Collections.disjoint(knownStores, stores)) {
                knownStores.clear();
            }
            stores.stream().filter(store -> !knownStores.contains(store)).forEach(knownStores::add);
            try {
                Files.createDirectories(file.resolveSibling("."));
                DurableFile.write(
                        file,
                        knownStores.stream()
                                .map(store -> store + "\n")
                                .collect(Collectors.joining())
                                .getBytes(StandardCharsets.US_ASCII));
            } catch (IOException e) {
                log.warn("Could not save the store list of the other site's pool: {}", e.getMessage());
            }
        }
        return knownStores.getFirst();
    }
}
