package io.holdfast.chunk.folder;

import io.holdfast.chunk.LegacyFormatMessage;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.Checksums;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedSet;

/** Recognises a store of format 1 by its first pack: the file {@code STORE} is the same in format 2. */
public final class LegacyStoreDetector {
    /** "HFPK", and version 1. */
    private static final long LEGACY_PACK_PREFIX = 0x4846504b_00000001L;

    private LegacyStoreDetector() {}

    /** Changes nothing. An unreadable store passes, because opening it reports the error. */
    public static void requireNotLegacy(Path folder) throws StoreException.Corrupt {
        if (hasLegacyPack(folder.resolve(FolderPackBackend.PACKS_FOLDER))) {
            throw new StoreException.Corrupt(LegacyFormatMessage.refusal("The store " + folder));
        }
    }

    private static boolean hasLegacyPack(Path packs) {
        try {
            SortedSet<Integer> all = PackFormat.listPackNumbers(packs, ".pack");
            return !all.isEmpty() && isLegacyPack(packs.resolve(PackFormat.packName(all.first())));
        } catch (IOException unreadable) {
            return false;
        }
    }

    private static boolean isLegacyPack(Path pack) throws IOException {
        try (InputStream in = Files.newInputStream(pack)) {
            byte[] bytes = in.readNBytes(PackFormat.HEADER_BYTES);
            ByteBuffer header = ByteBuffer.wrap(bytes);
            int crcAt = PackFormat.HEADER_BYTES - Integer.BYTES;
            return bytes.length == PackFormat.HEADER_BYTES
                    && header.getLong(0) == LEGACY_PACK_PREFIX
                    && header.getInt(crcAt) == Checksums.crc32c(bytes, 0, crcAt);
        }
    }
}
