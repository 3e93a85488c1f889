package io.holdfast.chunk.folder;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.standard.FormatException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;

/**
 * The file {@code BUCKET}, which attaches a store's folder to the bucket that holds its sealed packs. Whoever opens or reads
 * the folder finds the bucket by it.
 */
public final class BucketSettingsFile {
    static final String FILE_NAME = "BUCKET";

    /** The pack size with a bucket: small enough to upload promptly, and to rewrite when a fifth is garbage. */
    static final int PACK_BYTES = 64 << 20;

    static final String REBUILD_ADVICE =
            "Move the store's folder away, and rebuild it from its bucket: holdfast storage fetch --help";

    private static final int MAX_BYTES = 16 << 10;

    private BucketSettingsFile() {}

    /** The settings in a store's folder; empty for a store that keeps its packs on its disk. */
    public static Optional<BucketSettings> read(Path folder) throws IOException {
        Path file = folder.resolve(FILE_NAME);
        if (Files.notExists(file) || !Files.isDirectory(folder)) {
            return Optional.empty();
        }
        try {
            byte[] bytes = Files.size(file) > MAX_BYTES ? new byte[0] : Files.readAllBytes(file);
            return Optional.of(BucketSettings.parse(new String(bytes, UTF_8)));
        } catch (FormatException e) {
            throw new StoreException.Corrupt(
                    "Refused %s: %s. Write it again: holdfast storage attach --help".formatted(file, e.getMessage()));
        }
    }

    static PackBackend openBackend(Path folder) throws IOException {
        return openBackend(folder, DiskIo.REAL, Bucket.Opener.INSTALLED, InstantSource.system());
    }

    static PackBackend openBackend(Path folder, DiskIo disk, Bucket.Opener opener, InstantSource clock)
            throws IOException {
        BucketRecovery.requireFinished(folder);
        Optional<BucketSettings> settings = read(folder);
        if (settings.isPresent()) {
            return new BucketPackBackend(folder, disk, settings.get(), opener, clock);
        }
        if (Files.exists(folder.resolve(BucketPrefixClaim.FILE_NAME))
                && BucketPrefixClaim.load(folder).round() > 0) {
            throw new StoreException.Corrupt(
                    "Refused store %s: its packs are in a bucket, and its file %s is gone. Write it again: holdfast storage attach --help"
                            .formatted(folder, FILE_NAME));
        }
        return new FolderPackBackend(folder, disk);
    }

    /**
     * Attaches a store to a bucket from its next start, or changes its bucket settings. Probes the bucket first, and changes
     * nothing if that fails.
     *
     * @return what the server can do
     * @throws StoreException.ReadOnly when the prefix is another store's, this store's packs are elsewhere, or the bucket is in
     *     Azure and the settings do not accept that
     */
    public static Bucket.Capabilities attach(Path folder, BucketSettings settings, Bucket.Opener opener)
            throws IOException {
        try (Bucket bucket = opener.open(settings)) {
            Bucket.Capabilities capabilities = bucket.probe();
            Optional<byte[]> found = BucketPrefixClaim.readOwnerObject(bucket);
            BucketPrefixClaim claim = Files.exists(folder.resolve(BucketPrefixClaim.FILE_NAME))
                    ? BucketPrefixClaim.load(folder)
                    : BucketPrefixClaim.fresh();
            if (found.isEmpty() && claim.round() > 0) {
                throw new StoreException.ReadOnly(
                        "The store in %s has packs in another place than %s. Name that place. To move, begin a new store here, which the other site fills."
                                .formatted(folder, settings.location()));
            }
            if (found.isPresent() ? !claim.permitsWrite(found.get()) : BucketPrefixClaim.hasPack(bucket, _ -> true)) {
                throw prefixInUseError(settings);
            }
            if (settings.location().isAzure() && !settings.acceptsUnlocked()) {
                throw new StoreException.ReadOnly(
                        "Holdfast sets no locks in %s, so whoever has its key can delete backups that a policy locks. Use an S3 bucket with object lock, or accept that with --accept-unlocked."
                                .formatted(settings.location()));
            }
            new FolderPackBackend(folder, DiskIo.REAL).create();
            if (Files.notExists(folder.resolve(BucketPrefixClaim.FILE_NAME))) {
                claim.save(DiskIo.REAL, folder);
            }
            if (!claim.tryAcquire(bucket)) {
                throw prefixInUseError(settings);
            }
            write(folder, settings);
            return capabilities;
        }
    }

    static void write(Path folder, BucketSettings settings) throws IOException {
        DiskIo.REAL.replace(folder.resolve(FILE_NAME), settings.text().getBytes(UTF_8));
    }

    private static StoreException prefixInUseError(BucketSettings settings) {
        return new StoreException.ReadOnly(settings.location()
                + " belongs to another store. Give each store a prefix of its own. To"
                + " continue with that store on this machine: holdfast storage fetch --help");
    }
}
