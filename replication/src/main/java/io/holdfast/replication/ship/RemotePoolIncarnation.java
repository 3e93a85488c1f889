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
 * The incarnation of the other site's pool, for a shipper's cursor. It stays while one store is left that was ever seen in the
 * pool: a new member fetches its share itself. A pool of new stores alone is another one, and is offered everything.
 *
 * <p>Kept in a file: a UUID in each line, the pool's first. Without it, all is offered once more.
 */
public final class RemotePoolIncarnation implements Function<List<UUID>, UUID> {
    private static final Logger log = LoggerFactory.getLogger(RemotePoolIncarnation.class);

    private final Path file;
    private final List<UUID> seen = new ArrayList<>();

    /** Reads what is known, from the folder of the cursors. */
    public RemotePoolIncarnation(Path folder) {
        this.file = folder.resolve("peer-pool");
        try {
            seen.addAll(Files.readAllLines(file).stream().map(UUID::fromString).toList());
        } catch (IOException | IllegalArgumentException e) {
            log.debug("Nothing is known of the other site's pool: {}", e.toString());
        }
    }

    /** @param stores the incarnations of the members that answer */
    @Override
    public synchronized UUID apply(List<UUID> stores) {
        if (!seen.containsAll(stores)) {
            if (Collections.disjoint(seen, stores)) {
                seen.clear();
            }
            stores.stream().filter(store -> !seen.contains(store)).forEach(seen::add);
            try {
                Files.createDirectories(file.resolveSibling("."));
                DurableFile.write(
                        file,
                        seen.stream()
                                .map(store -> store + "\n")
                                .collect(Collectors.joining())
                                .getBytes(StandardCharsets.US_ASCII));
            } catch (IOException e) {
                log.warn("The stores of the other site's pool were not noted: {}", e.getMessage());
            }
        }
        return seen.getFirst();
    }
}
