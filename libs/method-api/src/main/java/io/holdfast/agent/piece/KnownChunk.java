package io.holdfast.agent.piece;

import io.holdfast.chunk.Reference;
import java.nio.ByteBuffer;

/**
 * A chunk that this agent has already encrypted: its reference and plaintext fingerprint.
 *
 * @param fingerprint keyed hash of the plain bytes, see {@code ChunkSealer.fingerprint}
 */
public record KnownChunk(Reference reference, ByteBuffer fingerprint) {}
