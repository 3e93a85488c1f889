package io.holdfast.chunk;

import org.jspecify.annotations.Nullable;

/** The type of a frame, stored as a code in its cleartext header. */
public enum FrameKind {
    /** A chunk of file content. No children. */
    DATA(1),
    /** A node of a manifest: names, attributes and keys sealed, the ids of what it refers to in clear. */
    NODE(2),
    /** A piece header: clear catalog fields; its one child is the root node of the manifest. */
    PIECE(3);

    private final int code;

    FrameKind(int code) {
        this.code = code;
    }

    public int code() {
        return code;
    }

    /** Returns the kind that has this code, or null. */
    public static @Nullable FrameKind ofCode(int code) {
        for (FrameKind kind : values()) {
            if (kind.code == code) {
                return kind;
            }
        }
        return null;
    }
}
