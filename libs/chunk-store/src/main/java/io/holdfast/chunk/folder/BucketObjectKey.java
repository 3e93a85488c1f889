package io.holdfast.chunk.folder;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The key of an object in a store's bucket. No key is written twice: it names the round of the {@link BucketUploader}
 * and the folder that wrote it.
 *
 * <pre>
 * packs/0000000007-0000000012-1f3a9c04.pack     bytes of pack 7, from round 12
 * packs/0000000007-0000000012-1f3a9c04.map      where these belong, and the pack's index
 * record/0000000000-0000000012-1f3a9c04.record  a copy of the file RECORD
 * keys/0000000000-0000000012-1f3a9c04.keys      a copy of the file KEYS
 * </pre>
 */
record BucketObjectKey(Kind kind, int pack, long round, String owner) {
    private static final Pattern KEY_PATTERN =
            Pattern.compile("[a-z]+/([01][0-9]{9})-([0-9]{10,18})-([0-9a-f]{8})\\.([a-z]+)");

    enum Kind {
        PACK("packs/"),
        MAP("packs/"),
        RECORD("record/"),
        KEYS("keys/");

        /** Copies of the file with the same name in the store's folder. */
        static final List<Kind> FILES = List.of(KEYS, RECORD);

        final String folder;

        Kind(String folder) {
            this.folder = folder;
        }
    }

    String key() {
        String suffix = kind.name().toLowerCase(Locale.ROOT);
        return String.format(Locale.ROOT, "%s%010d-%010d-%s.%s", kind.folder, pack, round, owner, suffix);
    }

    /** Returns empty if the key is not in a store's format. */
    static Optional<BucketObjectKey> parse(String key) {
        Matcher parts = KEY_PATTERN.matcher(key);
        if (parts.matches()) {
            for (Kind kind : Kind.values()) {
                BucketObjectKey name = new BucketObjectKey(
                        kind, Integer.parseInt(parts.group(1)), Long.parseLong(parts.group(2)), parts.group(3));
                if (name.key().equals(key)) {
                    return Optional.of(name);
                }
            }
        }
        return Optional.empty();
    }
}
