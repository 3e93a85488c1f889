package io.holdfast.drill;

import io.holdfast.drill.process.TempFolders;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;

/** The one temporary folder of a drill, and the copies of the user's files in it. */
final class DrillWorkspace {
    /**
     * The peak disk use, in multiples of the source tree. Both clients are in one dedup domain:
     * a site's store holds what they share once.
     *
     * <pre>
     *                                           stores  copies  restored
     * 6 restored at DR                               2       2         1   5
     *   the lost disks are discarded
     *   first full backup beside it                  2               1+1   4
     * 8 merged piece beside it                       2               1+1   4
     *   origins hidden, both restored at local       2               1+2   5
     * </pre>
     */
    private static final int PEAK_TREE_COPIES = 5;

    /** The peak disk use with {@code --keep}, in source trees: 2 stores, 2 copies, 3 restores at DR and 2 at local. */
    private static final int PEAK_TREE_COPIES_KEPT = 9;

    /** The disk space that a file takes beyond its content: block padding, directory entry and inode. */
    private static final long PER_FILE_OVERHEAD_BYTES = 4096;

    /** Logs, databases, Raft logs and the drill's own random files. */
    private static final long FIXED_OVERHEAD_BYTES = 1_500_000_000L;

    private final Path root;
    private final boolean keepFiles;

    private DrillWorkspace(Path root, boolean keepFiles) {
        this.root = root;
        this.keepFiles = keepFiles;
    }

    /** Size of a tree. */
    record Size(long files, long bytes, List<Path> unreadable) {}

    /** Counts the source's files and bytes, without reading their content. */
    static Size measure(DrillSource source) throws IOException {
        long[] sums = new long[2];
        List<Path> unreadable = new ArrayList<>();
        Files.walkFileTree(source.folder(), new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
                return source.skipped().contains(folder) ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (attributes.isRegularFile()) {
                    sums[0]++;
                    sums[1] += attributes.size();
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException why) {
                unreadable.add(file);
                return FileVisitResult.CONTINUE;
            }
        });
        return new Size(sums[0], sums[1], List.copyOf(unreadable));
    }

    /**
     * Creates the folder below TMPDIR or the system's temporary folder.
     *
     * @param keepFiles whether to keep all intermediate files
     * @throws DrillFailed if there is not enough space, or the folder would be inside {@code source}
     */
    static DrillWorkspace create(Path source, Size size, boolean keepFiles) throws IOException, DrillFailed {
        Path base = TempFolders.base();
        if (base.startsWith(source)) {
            throw new DrillFailed(
                    "The temporary folder %s lies inside %s, which is only read; set TMPDIR to a folder outside of it"
                            .formatted(base, source));
        }
        requireSpace(base, size, keepFiles);
        return new DrillWorkspace(Files.createTempDirectory(base, "holdfast-drill-"), keepFiles);
    }

    /** Fails when there is not enough space for a tree of this size; before it is copied. */
    void requireSpace(Size size) throws IOException, DrillFailed {
        requireSpace(root, size, keepFiles);
    }

    private static void requireSpace(Path folder, Size size, boolean keepFiles) throws IOException, DrillFailed {
        long needed = requiredBytes(size, keepFiles);
        long free = Files.getFileStore(folder).getUsableSpace();
        if (free < needed) {
            throw new DrillFailed(
                    "A drill on %s needs about %s in %s%s, and %s are free; set TMPDIR to a larger disk or give a smaller folder"
                            .formatted(
                                    UnitFormat.bytes(size.bytes()),
                                    UnitFormat.bytes(needed),
                                    folder,
                                    keepFiles ? " with --keep" : "",
                                    UnitFormat.bytes(free)));
        }
    }

    /** Returns the drill's peak disk use for a tree of this size. */
    static long requiredBytes(Size size, boolean keepFiles) {
        long tree = size.bytes() + PER_FILE_OVERHEAD_BYTES * size.files();
        return (keepFiles ? PEAK_TREE_COPIES_KEPT : PEAK_TREE_COPIES) * tree + FIXED_OVERHEAD_BYTES;
    }

    Path root() {
        return root;
    }

    Path resolve(String name) {
        return root.resolve(name);
    }

    /**
     * Copies the tree with everything that it has: modes, owners, times, links, attributes.
     *
     * @return lines about what could not be copied
     */
    List<String> copy(DrillSource from, Path to) throws IOException, InterruptedException {
        Files.createDirectories(to);
        List<String> command = new ArrayList<>(List.of("cp", "-a", "--reflink=auto", "-t", to + "/"));
        if (from.skipped().isEmpty()) {
            command.add(from.folder() + "/.");
        } else {
            command.addAll(List.of("--parents", "--"));
            List<Path> parts = from.includedPaths();
            if (parts.isEmpty()) {
                return List.of();
            }
            parts.forEach(part -> command.add(from.folder().relativize(part).toString()));
        }
        Process cp = new ProcessBuilder(command)
                .directory(from.folder().toFile())
                .redirectErrorStream(true)
                .redirectInput(new File("/dev/null"))
                .start();
        List<String> lines = new String(cp.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                .lines()
                .toList();
        int exit = cp.waitFor();
        if (exit != 0 && lines.isEmpty()) {
            throw new IOException("cp -a " + from + " ended with exit code " + exit);
        }
        if (exit != 0) {
            // Copies of unreadable folders would be unreadable for the backup too.
            run("chmod", "-R", "u+rwX", to.toString());
        }
        return lines;
    }

    /** Flushes the copies to disk, so that they do not slow down a backup's fsync. */
    void syncToDisk() throws IOException, InterruptedException {
        run("sync", "-f", root.toString());
    }

    /** Moves a folder out of reach, as if its disk were gone. */
    void hide(Path folder, String name) throws IOException {
        Path to = hiddenPath(name);
        Files.createDirectories(to.getParent());
        Files.move(folder, to);
    }

    /** Returns the path to which {@link #hide} moves a folder. */
    Path hiddenPath(String name) {
        return root.resolve("out-of-reach").resolve(name);
    }

    /** Deletes a folder that no later step needs, unless everything is to be kept. */
    void discard(Path folder) throws IOException, InterruptedException {
        if (folder.equals(root) || !folder.startsWith(root)) {
            throw new IllegalArgumentException(folder + " does not lie in " + root);
        }
        if (!keepFiles) {
            delete(folder);
        }
    }

    /** Deletes the workspace, including read-only folders. */
    void delete() throws IOException, InterruptedException {
        delete(root);
    }

    private static void delete(Path folder) throws IOException, InterruptedException {
        run("rm", "-rf", "--one-file-system", folder.toString());
        if (Files.exists(folder)) {
            run("chmod", "-R", "u+rwX", folder.toString());
            run("rm", "-rf", "--one-file-system", folder.toString());
        }
        if (Files.exists(folder)) {
            throw new IOException("could not delete " + folder);
        }
    }

    private static void run(String... command) throws IOException, InterruptedException {
        new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectInput(new File("/dev/null"))
                .start()
                .waitFor();
    }
}
