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
    private static final int MAX_REPLACED = 100_000;

    private record Replaced(int pack, Item item) {}

    private final Bucket bucket;
    private final BucketPackBackend home;
    private final Function<Kind, ObjectVersion> newestCopy;
    private final BitSet hasData = new BitSet();
    private final BitSet hasMap = new BitSet();
    private final List<Replaced> replaced = new ArrayList<>();

    /** @param newestCopy returns the latest upload of each of {@link Kind#FILES} */
    BucketReconciler(
            Bucket bucket, BucketPackBackend home, Function<Kind, ObjectVersion> newestCopy) {
        this.bucket = bucket;
        this.home = home;
        this.newestCopy = newestCopy;
    }

    void run() throws IOException {
        try {
            bucket.list(Kind.PACK.folder, this::found);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        for (int pack : home.packs()) {
            check(home.maps.of(pack));
        }
        // Maps first: a map without its bytes would look like damage.
        replaced.sort(Comparator.comparing(old -> old.item().key().endsWith(".pack")));
        for (Replaced old : replaced) {
            if (hasData.get(old.pack()) && hasMap.get(old.pack())) {
                delete(old.item());
            }
        }
        for (Kind kind : Kind.FILES) {
            deleteOldCopies(kind, newestCopy.apply(kind));
        }
        deleteOldClaims();
    }

    private void found(Item item) {
        BucketObjectKey name = BucketObjectKey.parse(item.key()).orElse(null);
        if (name == null || name.pack() > home.backlog.highestSent()) {
            return;
        }
        PackLocationMap map;
        try {
            map = home.maps.of(name.pack());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (map.data.is(item) && item.bytes() == map.stored.bytes()) {
            hasData.set(map.pack);
        } else if (map.map.is(item)) {
            hasMap.set(map.pack);
        } else if (map.told
                && (name.kind() == Kind.PACK ? map.data : map.map).follows(name)
                && replaced.size() < MAX_REPLACED) {
            replaced.add(new Replaced(map.pack, item));
        }
    }

    /**
     * Schedules a lost object for upload if it is still on disk. Otherwise its chunks count as damaged and are repaired from
     * the other site.
     */
    private void check(PackLocationMap map) throws IOException {
        boolean gone = map.isInBucket() && !hasData.get(map.pack);
        home.backlog.lost(map.pack, gone && !map.cached);
        if (gone && map.cached) {
            home.maps.update(map.pack, PackLocationMap::leaveBucket);
        } else if (!gone && map.told && !hasMap.get(map.pack)) {
            home.maps.update(map.pack, PackLocationMap::changed);
        }
    }

    private void deleteOldCopies(Kind kind, ObjectVersion newest) throws IOException {
        List<Item> copies = list(kind.folder);
        if (copies.stream().anyMatch(newest::is)) {
            for (Item copy : copies) {
                if (BucketObjectKey.parse(copy.key()).filter(newest::follows).isPresent()) {
                    delete(copy);
                }
            }
        }
    }

    /** A versioned bucket accumulates one version of the claim per round. */
    private void deleteOldClaims() throws IOException {
        List<Item> claims = list(BucketPrefixClaim.KEY);
        claims.removeIf(item -> !item.key().equals(BucketPrefixClaim.KEY));
        claims.sort(Comparator.comparing(Item::written));
        for (Item claim : claims) {
            if (claim.written().isBefore(claims.getLast().written())) {
                delete(claim);
            }
        }
    }

    private List<Item> list(String prefix) throws IOException {
        List<Item> items = new ArrayList<>();
        bucket.list(
                prefix,
                item -> {
                    if (items.size() < MAX_REPLACED) {
                        items.add(item);
                    }
                });
        return items;
    }

    private void delete(Item item) throws IOException {
        var _ = bucket.delete(item.key(), item.version());
    }
}
