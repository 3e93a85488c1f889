package io.holdfast.agent.piece;

import io.holdfast.chunk.Reference;
import java.nio.ByteBuffer;

/**
 * A chunk that this agent has sealed: how to refer to it, and by what to know its plain bytes again.
 *
 * @param fingerprint keyed hash of the plain bytes, see {@code ChunkSealer.fingerprint}
 */
public record KnownChunk(Reference reference, ByteBuffer fingerprint) {}
