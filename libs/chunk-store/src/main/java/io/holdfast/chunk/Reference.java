package io.holdfast.chunk;

import io.holdfast.standard.FormatException;
import java.util.Arrays;

/**
 * A chunk reference: the id of its frame, and the key that decrypts it. A reference gives access to the chunk and everything below
 * it, while an id only fetches ciphertext. References are therefore only transferred encrypted.
 *
 * <p>Immutable; equal by id and key, which determine the length.
 */
public final class Reference {
    public static final int KEY_BYTES = 32;

    private final ChunkId id;
    private final byte[] key;
    private final int length;

    private Reference(ChunkId id, byte[] key, int length) {
        this.length = length;
        this.id = id;
        this.key = key;
    }

    /**
     * Copies the key.
     *
     * @throws FormatException unless the key has 32 bytes
     */
    public static Reference of(ChunkId id, byte[] key) {
        return of(id, key, 0, key.length);
    }

    public static Reference of(ChunkId id, byte[] key, int offset, int length) {
        if (length != KEY_BYTES) {
            // The bytes themselves never go into a message.
            throw new FormatException("content key", length + " bytes", KEY_BYTES + " bytes");
        }
        return new Reference(id, Arrays.copyOfRange(key, offset, offset + length), 0);
    }

    /** @param plainBytes the plaintext length of the chunk; 0 if unknown */
    public Reference withLength(int plainBytes) {
        return plainBytes == length ? this : new Reference(id, key, plainBytes);
    }

    /** Returns the plaintext length; 0 if unknown. A manifest records it only for files of several chunks, from release 0.3 on. */
    public int length() {
        return length;
    }

    /** The frame's id, which is no secret. */
    public ChunkId id() {
        return id;
    }

    /** A copy of the content key. */
    public byte[] key() {
        return key.clone();
    }

    public void copyKeyTo(byte[] target, int offset) {
        System.arraycopy(key, 0, target, offset, KEY_BYTES);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Reference that && id.equals(that.id) && Arrays.equals(key, that.key);
    }

    @Override
    public int hashCode() {
        return id.hashCode();
    }

    /** The id alone, never the key. */
    @Override
    public String toString() {
        return id.toString();
    }
}
