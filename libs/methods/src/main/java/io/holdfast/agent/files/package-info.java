/**
 * Backup and restore of files. Start at {@link io.holdfast.agent.files.FilesMethod}.
 *
 * <p>A backup ({@link io.holdfast.agent.files.BackupJob}) is one walk of the tree by a small pool of workers. Each takes a
 * directory to list or a file to read, and gives what it reads to a {@link io.holdfast.agent.piece.PieceWriter}; the worker that
 * finishes the last entry of a directory writes its manifest node. {@link io.holdfast.agent.files.FileCache} remembers what did not
 * change. A restore ({@link io.holdfast.agent.files.RestoreJob}) walks the manifest from the top, and never leaves its target. Both
 * resolve each name relative to an open folder ({@code FolderHandles}) and follow no symlink; a restore creates files where other
 * users cannot reach them ({@code RestoreFolderManager}).
 *
 * <p>{@link io.holdfast.agent.files.SnapshotMethod} makes the same backup from snapshots of btrfs: {@code SnapshotViewBuilder}
 * takes them, a {@code SnapshotView} leads the walk through them, and {@code BtrfsSnapshotManager} tracks and removes them.
 *
 * <p>Names are bytes here, as in the file system. {@link io.holdfast.common.PathBytes} carries
 * them through {@code java.nio.file}, and {@code Posix} holds the few system calls that the JDK
 * lacks. Linux only.
 */
@NullMarked
package io.holdfast.agent.files;

import org.jspecify.annotations.NullMarked;
