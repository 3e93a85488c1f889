package io.holdfast.chunk;

import com.google.protobuf.ByteString;
import java.util.List;

/** The children of a decrypted node: ids from its cleartext header and keys from its body, in the same order. */
final class ManifestChildRefs {
    private final List<ChunkId> ids;
    private final ByteString keys;

    /** @throws StoreException.Corrupt unless there is one key for each id */
    ManifestChildRefs(List<ChunkId> ids, ByteString keys) throws StoreException.Corrupt {
        if (keys.size() != (long) Reference.KEY_BYTES * ids.size()) {
            throw new StoreException.Corrupt(ids.size() + " children and " + keys.size() + " bytes of keys");
        }
        this.ids = ids;
        this.keys = keys;
    }

    int size() {
        return ids.size();
    }

    /** @param number a child index that has passed {@link #checkIndex} */
    Reference get(int number) {
        int at = Reference.KEY_BYTES * number;
        return Reference.of(
                ids.get(number), keys.substring(at, at + Reference.KEY_BYTES).toByteArray());
    }

    /** @throws StoreException.Corrupt when there is no child of this number */
    int checkIndex(int number) throws StoreException.Corrupt {
        if (number < 0 || number >= ids.size()) {
            throw new StoreException.Corrupt("child " + (number & 0xffffffffL) + " of " + ids.size());
        }
        return number;
    }

    void checkIndexes(List<Integer> numbers) throws StoreException.Corrupt {
        for (int number : numbers) {
            checkIndex(number);
        }
    }
}
