package io.holdfast.chunk.folder;

/**
 * A problem that was found and handled while a store was opened. Findings are reported to the operator, and damage is repaired
 * from the other site.
 *
 * @param message names the file, the offset and the action taken
 */
public record StartupScanFinding(Kind kind, String message) {
    public enum Kind {
        /** Bytes after the last whole frame were cut off: a crash before an fsync. Harmless. */
        TORN_TAIL,
        /** A pack had no index, or a damaged one: it was built again from the pack. Harmless. */
        INDEX_REBUILT,
        /** Bytes of a pack are not what was appended: the chunks in it count as missing. */
        DAMAGE,
        /** A pack is gone: its chunks count as missing. */
        PACK_LOST,
        /** A vault promises to keep a pack of backups that is gone or unreadable. Whose backups it had is unknown. */
        BACKUPS_LOST,
        /** The file STORE was missing; its incarnation was recovered from the packs. */
        STORE_FILE_REBUILT
    }

    @Override
    public String toString() {
        return kind + ": " + message;
    }
}
