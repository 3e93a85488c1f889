package io.holdfast.drill.tree;

import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;

/**
 * Simulates a day's changes to a tree: edited, appended, cut, new, deleted and renamed files, links, attributes, modes and times. The
 * same seed on the same tree does the same. Not thread-safe.
 */
public final class TreeMutator {
    private final Path root;
    private final String label;
    private final RandomGenerator random;
    private final List<Change> changes = new ArrayList<>();
    private int nameCounter;

    /**
     * Creates a mutator for the tree at {@code root}.
     *
     * @param label part of the names of new files, so that two mutators do not collide
     * @param seed decides which files change, and how
     */
    public TreeMutator(Path root, String label, long seed) {
        this.root = root;
        this.label = label;
        this.random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
    }

    /** What was done to one path. */
    public record Change(Kind kind, Path path, String detail) {}

    public enum Kind {
        /** Overwrites bytes within a file. */
        EDIT,
        APPEND,
        TRUNCATE,
        ADD,
        DELETE,
        RENAME,
        RENAME_FOLDER,
        HARD_LINK,
        SYMLINK,
        /** Sets an extended attribute. */
        XATTR,
        /** Changes the permission bits. */
        MODE,
        /** Changes only the modification time. */
        TOUCH
    }

    /**
     * Applies random changes: about one file in {@code oneIn} is touched, and each kind of change happens
     * at least once where the tree allows it.
     *
     * @return what was done, in order
     */
    public List<Change> apply(int oneIn) throws IOException {
        List<Path> files = listWritable(true);
        if (files.isEmpty()) {
            addFile(root, 10_000);
            files = listWritable(true);
        }
        List<Path> folders = listWritable(false);
        int rounds = Math.max(1, files.size() / (oneIn * 4));
        for (int round = 0; round < rounds; round++) {
            edit(takeRandom(files));
            append(takeRandom(files));
            truncate(takeRandom(files));
            addFile(pickRandom(folders), 1 + random.nextInt(200_000));
        }
        for (int i = 0; i < Math.max(1, rounds / 3); i++) {
            delete(takeRandom(files));
            rename(takeRandom(files));
        }
        addFile(root, 3_000_000 + random.nextInt(1_000_000));
        renameFolder(folders);
        List<Path> left = listWritable(true);
        List<Path> places = listWritable(false);
        hardLink(takeRandom(left), pickRandom(places));
        symlink(pickRandom(places), "dangling " + label);
        setXattr(takeRandom(left));
        toggleExecutable(takeRandom(left));
        touch(takeRandom(left));
        return List.copyOf(changes);
    }

    /** How often each kind happened, for display: {@code 12 edits, ...}. */
    public static String summary(List<Change> changes) {
        Map<Kind, Integer> counts = new EnumMap<>(Kind.class);
        changes.forEach(c -> counts.merge(c.kind(), 1, Integer::sum));
        List<String> words = new ArrayList<>();
        counts.forEach((kind, n) -> words.add(n
                + " "
                + switch (kind) {
                    case EDIT -> "edited";
                    case APPEND -> "grown";
                    case TRUNCATE -> "cut short";
                    case ADD -> "added";
                    case DELETE -> "deleted";
                    case RENAME -> "renamed";
                    case RENAME_FOLDER -> "folder renamed";
                    case HARD_LINK -> "hard-linked";
                    case SYMLINK -> "symlinked";
                    case XATTR -> "given an xattr";
                    case MODE -> "chmod";
                    case TOUCH -> "touched";
                }));
        return String.join(", ", words);
    }

    /** Writes a new file of random bytes, which neither compress nor deduplicate. */
    public static void writeRandom(Path file, long bytes, long seed) throws IOException {
        RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
        byte[] block = new byte[Math.clamp(bytes + 7, 8, 1 << 20) & ~7];
        ByteBuffer view = ByteBuffer.wrap(block);
        try (OutputStream out = Files.newOutputStream(file)) {
            for (long left = bytes; left > 0; left -= block.length) {
                for (int i = 0; i < block.length; i += 8) {
                    view.putLong(i, random.nextLong());
                }
                out.write(block, 0, (int) Math.min(left, block.length));
            }
        }
    }

    /** Lists the writable files, or else folders, sorted so that the order is the same on every machine. */
    private List<Path> listWritable(boolean files) throws IOException {
        List<Path> found = new ArrayList<>();
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
                if (!files && Files.isWritable(folder)) {
                    found.add(folder);
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (files
                        && attributes.isRegularFile()
                        && Files.isWritable(file)
                        && Files.isWritable(file.resolveSibling(""))) {
                    found.add(file);
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException unreadable) {
                return FileVisitResult.CONTINUE;
            }
        });
        found.sort(Comparator.comparing(Path::toString));
        return found;
    }

    /** Removes and returns a random file, so that it is changed only once. The last file stays in the list. */
    private Path takeRandom(List<Path> files) {
        int index = random.nextInt(files.size());
        if (files.size() == 1) {
            return files.getFirst();
        }
        Path taken = files.get(index);
        files.set(index, files.getLast());
        files.removeLast();
        return taken;
    }

    private Path pickRandom(List<Path> paths) {
        return paths.get(random.nextInt(paths.size()));
    }

    private String newName(String kind) {
        return label + "-" + kind + "-" + ++nameCounter;
    }

    private void recordChange(Kind kind, Path path, String detail) {
        changes.add(new Change(kind, root.relativize(path), detail));
    }

    private byte[] randomBytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }

    private void edit(Path file) throws IOException {
        if (!Files.exists(file)) {
            return;
        }
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            long at = bytes.length() == 0 ? 0 : random.nextLong(bytes.length());
            int count = 1 + random.nextInt(4096);
            bytes.seek(at);
            bytes.write(randomBytes(count));
            recordChange(Kind.EDIT, file, count + " bytes at " + at);
        }
    }

    private void append(Path file) throws IOException {
        if (!Files.exists(file)) {
            return;
        }
        int count = 1 + random.nextInt(20_000);
        Files.write(file, randomBytes(count), java.nio.file.StandardOpenOption.APPEND);
        recordChange(Kind.APPEND, file, count + " bytes");
    }

    private void truncate(Path file) throws IOException {
        if (!Files.exists(file)) {
            return;
        }
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            long length = bytes.length() / 2;
            bytes.setLength(length);
            recordChange(Kind.TRUNCATE, file, "to " + length + " bytes");
        }
    }

    private void addFile(Path folder, int bytes) throws IOException {
        Path file = folder.resolve(newName("new") + " fülle.bin");
        Files.write(file, randomBytes(bytes));
        recordChange(Kind.ADD, file, bytes + " bytes");
    }

    private void delete(Path file) throws IOException {
        if (listWritable(true).size() > 3 && Files.deleteIfExists(file)) {
            recordChange(Kind.DELETE, file, "");
        }
    }

    private void rename(Path file) throws IOException {
        if (Files.exists(file)) {
            Path to = file.resolveSibling(newName("renamed"));
            Files.move(file, to);
            recordChange(Kind.RENAME, file, "to " + root.relativize(to));
        }
    }

    private void renameFolder(List<Path> folders) throws IOException {
        List<Path> below = folders.stream()
                .filter(f -> !f.equals(root) && Files.isWritable(f.resolveSibling("")))
                .toList();
        if (!below.isEmpty()) {
            Path folder = pickRandom(below);
            Path to = folder.resolveSibling(newName("folder"));
            Files.move(folder, to);
            recordChange(Kind.RENAME_FOLDER, folder, "to " + root.relativize(to));
        }
    }

    private void hardLink(Path file, Path folder) throws IOException {
        Path link = folder.resolve(newName("hard"));
        Files.createLink(link, file);
        recordChange(Kind.HARD_LINK, link, "to " + root.relativize(file));
    }

    private void symlink(Path folder, String target) throws IOException {
        Path link = folder.resolve(newName("symlink"));
        Files.createSymbolicLink(link, Path.of(target));
        recordChange(Kind.SYMLINK, link, "to " + target);
    }

    private void setXattr(Path file) throws IOException {
        UserDefinedFileAttributeView view = Files.getFileAttributeView(file, UserDefinedFileAttributeView.class);
        if (view != null && Files.getFileStore(file).supportsFileAttributeView("user")) {
            byte[] value = ("of " + label).getBytes(StandardCharsets.UTF_8);
            view.write("holdfast.drill", ByteBuffer.wrap(value));
            recordChange(Kind.XATTR, file, "user.holdfast.drill");
        }
    }

    private void toggleExecutable(Path file) throws IOException {
        Set<PosixFilePermission> mode = Files.getPosixFilePermissions(file);
        if (!mode.remove(PosixFilePermission.OWNER_EXECUTE)) {
            mode.add(PosixFilePermission.OWNER_EXECUTE);
        }
        Files.setPosixFilePermissions(file, mode);
        recordChange(Kind.MODE, file, "owner's x turned over");
    }

    private void touch(Path file) throws IOException {
        Instant time = Instant.ofEpochSecond(1_000_000_000L + random.nextInt(500_000_000), 7);
        Files.setLastModifiedTime(file, FileTime.from(time));
        recordChange(Kind.TOUCH, file, time.toString());
    }
}
