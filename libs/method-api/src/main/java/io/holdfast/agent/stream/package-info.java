/**
 * Backups of streams. A program's output is chunked, deduplicated and uploaded while it runs, and a restore pipes it back into a
 * program. Nothing is staged on disk.
 *
 * <p>A {@link io.holdfast.agent.stream.StreamMethod} fills a {@link io.holdfast.agent.stream.DumpWriter} and reads a
 * {@link io.holdfast.agent.stream.StoredDump}. In the piece, a dump is a folder and each stream a file. So listing, search,
 * verification and file restore also work on dumps.
 */
@NullMarked
package io.holdfast.agent.stream;

import org.jspecify.annotations.NullMarked;
