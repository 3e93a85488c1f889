package io.holdfast.chunk.folder;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A store folder's exclusive claim on a bucket prefix. The object {@code OWNER} names the owning folder and its latest upload
 * round; the local file {@code BUCKET.claim} holds the same and is written first. This fences off a second store, a replaced
 * machine and a stale copy of the folder.
 *
 * @param owner eight random hex digits that name the folder
 * @param round counts the rounds in which the bucket was changed
 * @param highestSent no pack above this one has holes where the bucket has its bytes; all up to it have a map
 * @param replaces for a folder rebuilt from the bucket, the digest of the {@code OWNER} that it takes over
 */
record BucketPrefixClaim(String owner, long round, int highestSent, String replaces) {
    static final String FILE_NAME = BucketSettingsFile.FILE_NAME + ".claim";
    static final String OWNER_KEY = "OWNER";

    private static final String NO_PREDECESSOR = "-";
    private static final int MAX_BYTES = 256;
    private static final Pattern CLAIM_PATTERN = Pattern.compile("""
                    holdfastClaim 1
                    owner ([0-9a-f]{8})
                    round ([0-9]{1,18})
                    sent ([0-9]{1,9})
                    replaces (-|[0-9a-f]{64})
                    """);

    /** Returns a claim with a new random owner. */
    static BucketPrefixClaim fresh() {
        return new BucketPrefixClaim(HexFormat.of().toHexDigits(new SecureRandom().nextInt()), 0, 0, NO_PREDECESSOR);
    }

    /** Returns the claim of a folder rebuilt from a bucket. It takes the bucket over unless {@code OWNER} changes first. */
    static BucketPrefixClaim successor(Optional<byte[]> ownerObject, long round, int highestSent) {
        return new BucketPrefixClaim(
                fresh().owner,
                round,
                highestSent,
                ownerObject.map(BucketPrefixClaim::digest).orElse(NO_PREDECESSOR));
    }

    /** @throws StoreException.Corrupt if the claim file is missing or damaged */
    static BucketPrefixClaim load(Path folder) throws IOException {
        Path file = folder.resolve(FILE_NAME);
        if (Files.exists(file) && Files.size(file) <= MAX_BYTES) {
            Optional<BucketPrefixClaim> claim = parse(Files.readAllBytes(file));
            if (claim.isPresent()) {
                return claim.get();
            }
        }
        throw new StoreException.Corrupt(
                "Refused %s: it is gone or damaged. %s".formatted(file, BucketSettingsFile.REBUILD_ADVICE));
    }

    private static Optional<BucketPrefixClaim> parse(byte[] bytes) {
        Matcher text = CLAIM_PATTERN.matcher(new String(bytes, ISO_8859_1));
        return text.matches()
                ? Optional.of(new BucketPrefixClaim(
                        text.group(1), Long.parseLong(text.group(2)), Integer.parseInt(text.group(3)), text.group(4)))
                : Optional.empty();
    }

    byte[] bytes() {
        return ("holdfastClaim 1\nowner " + owner + "\nround " + round + "\nsent " + highestSent)
                .concat("\nreplaces " + replaces + "\n")
                .getBytes(ISO_8859_1);
    }

    private static String digest(byte[] bytes) {
        return Sha256.hex(bytes);
    }

    void save(DiskIo disk, Path folder) throws IOException {
        disk.replace(folder.resolve(FILE_NAME), bytes());
    }

    BucketPrefixClaim nextRound() {
        return new BucketPrefixClaim(owner, round + 1, highestSent, replaces);
    }

    BucketPrefixClaim withHighestSent(int pack) {
        return new BucketPrefixClaim(owner, round, pack, replaces);
    }

    static Optional<byte[]> readOwnerObject(Bucket bucket) throws IOException {
        try {
            return Optional.of(bucket.read(OWNER_KEY, Bucket.LATEST_VERSION, 0, MAX_BYTES));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /** Whether this claim permits writing, given the content of the bucket's {@code OWNER}. */
    boolean permitsWrite(byte[] ownerObject) {
        return digest(ownerObject).equals(replaces)
                || parse(ownerObject)
                        .filter(c -> c.owner.equals(owner) && c.round <= round)
                        .isPresent();
    }

    /**
     * Claims the prefix if it has no owner.
     *
     * @return whether this folder may write there
     */
    boolean tryAcquire(Bucket bucket) throws IOException {
        Optional<byte[]> ownerObject = readOwnerObject(bucket);
        if (ownerObject.isEmpty()) {
            // A stale copy of the folder would delete the packs of later rounds.
            if (hasPack(bucket, name -> name.round() > round)) {
                return false;
            }
            try {
                var _ = bucket.create(OWNER_KEY, bytes().length, Bucket.Content.of(bytes()));
            } catch (Bucket.KeyExists e) {
                // Another folder won the race; the check below detects that.
            }
            ownerObject = readOwnerObject(bucket);
        }
        return ownerObject.filter(this::permitsWrite).isPresent();
    }

    static boolean hasPack(Bucket bucket, Predicate<BucketObjectKey> wanted) throws IOException {
        boolean[] any = {false};
        bucket.list(
                BucketObjectKey.Kind.PACK.folder,
                item -> any[0] |=
                        BucketObjectKey.parse(item.key()).filter(wanted).isPresent());
        return any[0];
    }
}
