/**
 * The deduplicating storage format: content-defined chunks, encrypted frames, packs and manifests.
 *
 * <p>{@code Chunker} splits a stream, {@code ChunkSealer} compresses and encrypts ("seals") each chunk into a {@code Frame}, and
 * {@link io.holdfast.chunk.ChunkStore} appends frames to packs in one total order. A manifest is a tree of NODE frames; a PIECE
 * frame on top makes it a data piece, that is, one backup. No key is needed to verify that a piece is complete, because child ids
 * are in cleartext headers, or that a frame is intact, because its id is its SHA-256.
 */
@NullMarked
package io.holdfast.chunk;

import org.jspecify.annotations.NullMarked;
