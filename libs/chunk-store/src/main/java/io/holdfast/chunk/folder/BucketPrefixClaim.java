package io.holdfast.chunk.folder;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.bucket.Bucket;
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
 * @param sent no pack above this one has holes where the bucket has its bytes; all up to it have a map
 * @param replaces for a folder rebuilt from the bucket, the digest of the {@code OWNER} that it takes over
 */
record BucketPrefixClaim(String owner, long round, int sent, String replaces) {
    static final String FILE = BucketSettingsFile.FILE + ".claim";
    static final String KEY = "OWNER";

    private static final String NOBODY = "-";
    private static final int MAX_BYTES = 256;
    private static final Pattern TEXT =
            Pattern.compile(
                    """
                    holdfastClaim 1
                    owner ([0-9a-f]{8})
                    round ([0-9]{1,18})
                    sent ([0-9]{1,9})
                    replaces (-|[0-9a-f]{64})
                    """);

    /** Returns a claim with a new random owner. */
    static BucketPrefixClaim fresh() {
        return new BucketPrefixClaim(
                HexFormat.of().toHexDigits(new SecureRandom().nextInt()), 0, 0, NOBODY);
    }

    /** Returns the claim of a folder rebuilt from a bucket. It takes the bucket over unless {@code OWNER} changes first. */
    static BucketPrefixClaim successor(Optional<byte[]> found, long round, int sent) {
        return new BucketPrefixClaim(
                fresh().owner, round, sent, found.map(BucketPrefixClaim::digest).orElse(NOBODY));
    }

    /** @throws StoreException.Corrupt if the claim file is missing or damaged */
    static BucketPrefixClaim of(Path folder) throws IOException {
        Path file = folder.resolve(FILE);
        if (Files.exists(file) && Files.size(file) <= MAX_BYTES) {
            Optional<BucketPrefixClaim> claim = parse(Files.readAllBytes(file));
            if (claim.isPresent()) {
                return claim.get();
            }
        }
        throw new StoreException.Corrupt(
                "Refused " + file + ": it is gone or damaged. " + BucketSettingsFile.FETCH_ANEW);
    }

    private static Optional<BucketPrefixClaim> parse(byte[] bytes) {
        Matcher text = TEXT.matcher(new String(bytes, ISO_8859_1));
        return text.matches()
                ? Optional.of(
                        new BucketPrefixClaim(
                                text.group(1),
                                Long.parseLong(text.group(2)),
                                Integer.parseInt(text.group(3)),
                                text.group(4)))
                : Optional.empty();
    }

    byte[] bytes() {
        return ("holdfastClaim 1\nowner " + owner + "\nround " + round + "\nsent " + sent)
                .concat("\nreplaces " + replaces + "\n")
                .getBytes(ISO_8859_1);
    }

    private static String digest(byte[] bytes) {
        return HexFormat.of().formatHex(PackFormat.sha256().digest(bytes));
    }

    void save(DiskIo disk, Path folder) throws IOException {
        disk.replace(folder.resolve(FILE), bytes());
    }

    BucketPrefixClaim nextRound() {
        return new BucketPrefixClaim(owner, round + 1, sent, replaces);
    }

    BucketPrefixClaim havingSent(int pack) {
        return new BucketPrefixClaim(owner, round, pack, replaces);
    }

    static Optional<byte[]> find(Bucket bucket) throws IOException {
        try {
            return Optional.of(bucket.read(KEY, Bucket.NEWEST, 0, MAX_BYTES));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /** Whether this claim permits writing, given the content of the bucket's {@code OWNER}. */
    boolean covers(byte[] found) {
        return digest(found).equals(replaces)
                || parse(found).filter(c -> c.owner.equals(owner) && c.round <= round).isPresent();
    }

    /**
     * Claims the prefix if it has no owner.
     *
     * @return whether this folder may write there
     */
    boolean holds(Bucket bucket) throws IOException {
        Optional<byte[]> found = find(bucket);
        if (found.isEmpty()) {
            // A stale copy of the folder would delete the packs of later rounds.
            if (hasPack(bucket, name -> name.round() > round)) {
                return false;
            }
            try {
                var _ = bucket.create(KEY, bytes().length, Bucket.Content.of(bytes()));
            } catch (Bucket.KeyExists e) {
                // Another folder won the race; the check below detects that.
            }
            found = find(bucket);
        }
        return found.filter(this::covers).isPresent();
    }

    static boolean hasPack(Bucket bucket, Predicate<BucketObjectKey> wanted) throws IOException {
        boolean[] any = {false};
        bucket.list(
                BucketObjectKey.Kind.PACK.folder,
                item -> any[0] |= BucketObjectKey.parse(item.key()).filter(wanted).isPresent());
        return any[0];
    }
}
