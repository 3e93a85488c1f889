package io.holdfast.chunk.folder;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.Bucket.Item;
import io.holdfast.chunk.folder.BucketObjectKey.Kind;
import io.holdfast.chunk.folder.PackLocationMap.ObjectVersion;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/**
 * Compares a bucket listing with the store's maps, to find lost objects and delete obsolete ones. An object is deleted only when
 * its replacement was just seen, so unknown objects are kept. Locked objects are retried next time. Single use.
 */
final class BucketReconciler {
    /** Further obsolete objects are left for the next run. */
    private static final int MAX_DELETES_PER_RUN = 100_000;

    private record Replaced(int pack, Item item) {}

    private final Bucket bucket;
    private final BucketPackBackend backend;
    private final Function<Kind, ObjectVersion> newestCopy;
    private final BitSet packsWithData = new BitSet();
    private final BitSet packsWithMap = new BitSet();
    private final List<Replaced> obsolete = new ArrayList<>();

    /** @param newestCopy returns the latest upload of each of {@link Kind#FILES} */
    BucketReconciler(Bucket bucket, BucketPackBackend backend, Function<Kind, ObjectVersion> newestCopy) {
        this.bucket = bucket;
        this.backend = backend;
        this.newestCopy = newestCopy;
    }

    void run() throws IOException {
        try {
            bucket.list(Kind.PACK.folder, this::classify);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        for (int pack : backend.packs()) {
            checkForLoss(backend.locationMaps.get(pack));
        }
        // Maps first: a map without its bytes would look like damage.
        obsolete.sort(Comparator.comparing(old -> old.item().key().endsWith(".pack")));
        for (Replaced old : obsolete) {
            if (packsWithData.get(old.pack()) && packsWithMap.get(old.pack())) {
                delete(old.item());
            }
        }
        for (Kind kind : Kind.FILES) {
            deleteOldCopies(kind, newestCopy.apply(kind));
        }
        deleteOldClaims();
    }

    private void classify(Item item) {
        BucketObjectKey name = BucketObjectKey.parse(item.key()).orElse(null);
        if (name == null || name.pack() > backend.backlog.highestSent()) {
            return;
        }
        PackLocationMap map;
        try {
            map = backend.locationMaps.get(name.pack());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (map.dataObject.matches(item) && item.bytes() == map.storedRanges.bytes()) {
            packsWithData.set(map.pack);
        } else if (map.mapObject.matches(item)) {
            packsWithMap.set(map.pack);
        } else if (map.mapUploaded
                && (name.kind() == Kind.PACK ? map.dataObject : map.mapObject).isNewerThan(name)
                && obsolete.size() < MAX_DELETES_PER_RUN) {
            obsolete.add(new Replaced(map.pack, item));
        }
    }

    /**
     * Schedules a lost object for upload if it is still on disk. Otherwise its chunks count as damaged and are repaired from
     * the other site.
     */
    private void checkForLoss(PackLocationMap map) throws IOException {
        boolean gone = map.isInBucket() && !packsWithData.get(map.pack);
        backend.backlog.setLost(map.pack, gone && !map.chunksCached);
        if (gone && map.chunksCached) {
            backend.locationMaps.update(map.pack, PackLocationMap::resetToLocal);
        } else if (!gone && map.mapUploaded && !packsWithMap.get(map.pack)) {
            backend.locationMaps.update(map.pack, PackLocationMap::markChanged);
        }
    }

    private void deleteOldCopies(Kind kind, ObjectVersion newest) throws IOException {
        List<Item> copies = list(kind.folder);
        if (copies.stream().anyMatch(newest::matches)) {
            for (Item copy : copies) {
                if (BucketObjectKey.parse(copy.key())
                        .filter(newest::isNewerThan)
                        .isPresent()) {
                    delete(copy);
                }
            }
        }
    }

    /** A versioned bucket accumulates one version of the claim per round. */
    private void deleteOldClaims() throws IOException {
        List<Item> claims = list(BucketPrefixClaim.OWNER_KEY);
        claims.removeIf(item -> !item.key().equals(BucketPrefixClaim.OWNER_KEY));
        claims.sort(Comparator.comparing(Item::written));
        for (Item claim : claims) {
            if (claim.written().isBefore(claims.getLast().written())) {
                delete(claim);
            }
        }
    }

    private List<Item> list(String prefix) throws IOException {
        List<Item> items = new ArrayList<>();
        bucket.list(prefix, item -> {
            if (items.size() < MAX_DELETES_PER_RUN) {
                items.add(item);
            }
        });
        return items;
    }

    private void delete(Item item) throws IOException {
        var _ = bucket.delete(item.key(), item.version());
    }
}
