/**
 * Streams as data pieces: what a program writes is cut, deduplicated and sent while it runs, and is fed back to a program in a
 * restore. Nothing is copied to a disk in between.
 *
 * <p>A {@link io.holdfast.agent.stream.StreamMethod} fills a {@link io.holdfast.agent.stream.DumpWriter} and reads a
 * {@link io.holdfast.agent.stream.StoredDump}. In the piece, a dump is a folder and each stream a file. So whatever lists, finds,
 * verifies or restores files does that for dumps, too.
 */
@NullMarked
package io.holdfast.agent.stream;

import org.jspecify.annotations.NullMarked;
