package io.holdfast.chunk;

import java.io.IOException;

/** A failed chunk store operation. The subtypes distinguish what the caller can do about it. */
public abstract sealed class StoreException extends IOException {
    private StoreException(String message) {
        super(message);
    }

    private StoreException(String message, Throwable cause) {
        super(message, cause);
    }

    /** Bytes do not match their id and need repair from a replica. The message names chunk, pack and offset. */
    public static final class Corrupt extends StoreException {
        public Corrupt(String message) {
            super(message);
        }
    }

    /** A frame that the store does not hold. */
    public static final class Missing extends StoreException {
        public Missing(String message) {
            super(message);
        }
    }

    /** Out of disk space or file descriptors. Nothing acknowledged is lost, and the operation can be retried later. */
    public static final class Full extends StoreException {
        public Full(String message) {
            super(message);
        }

        public Full(String message, Throwable cause) {
            super(message, cause);
        }
    }

    /** A write was refused and has had no effect. */
    public static final class ReadOnly extends StoreException {
        public ReadOnly(String message) {
            super(message);
        }
    }

    /** An I/O error made the store close its pack. The state of unacknowledged frames is unknown. */
    public static final class Failed extends StoreException {
        public Failed(String message, Throwable cause) {
            super(message, cause);
        }
    }
}
