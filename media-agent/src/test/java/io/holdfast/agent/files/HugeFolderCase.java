package io.holdfast.agent.files;

import static io.holdfast.agent.files.SizeBenchmark.check;
import static io.holdfast.agent.files.SizeBenchmark.count;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.holdfast.agent.proto.v1.ChangeCounts;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.common.PathBytes;
import io.holdfast.standard.Chunking;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** A folder of 10,000,000 generated names. Four of ten are files; the others are named pipes, which take no time to read. */
final class HugeFolderCase extends SizeBenchmark.Checkpoints implements SizeBenchmark.Case {
    private static final int REAL_FILES = 64;

    /** A prime: its multiples give each name once, out of order. */
    private static final long SHUFFLE = 1_000_000_007;

    private final byte[][] realPaths = new byte[REAL_FILES][];
    private final FileScanner.Stat[] realStats = new FileScanner.Stat[REAL_FILES];
    private FileScanner.Stat pipe;

    /** The names are those from {@code from} to {@code from + names}. */
    private int from;

    private int names;
    private BackupJob.Result first;
    private BackupJob.Result changed;

    @Override
    public void run(SizeBenchmark bench) throws Exception {
        names = 100_000 * bench.percent;
        Path source = bench.folder.resolve("source");
        Files.createDirectories(source.resolve("mail"));
        for (int i = 0; i < REAL_FILES; i++) {
            realPaths[i] = PathBytes.of(Files.writeString(bench.folder.resolve("real" + i), content(i)));
            realStats[i] = Posix.stat(Posix.AT_FDCWD, realPaths[i]);
        }
        byte[] pipePath = PathBytes.of(bench.folder.resolve("pipe"));
        Posix.mknodat(Posix.AT_FDCWD, pipePath, Posix.S_IFIFO | 0600, 0);
        pipe = Posix.stat(Posix.AT_FDCWD, pipePath);
        bench.step("interrupted", () -> {
            bench.interrupt(source, Chunking.DEFAULT, names / 200, this);
            return count(names / 200, "frames sent");
        });
        bench.step("resumed", () -> {
            first = backup(bench, source);
            check(first.unchanged() > 0, "nothing of the interrupted backup was used");
            return count(first.files(), "names, ") + count(first.unchanged(), "files not read again");
        });
        from = 3;
        bench.step("changed", () -> {
            changed = backup(bench, source);
            check(changed.unchanged() > names / 10 * 4 - 20_000, "unchanged files were read again");
            return "3 names gone, 3 new; " + count(changed.unchanged(), "files not read again");
        });
        bench.step("diff", () -> {
            ChangeCounts counts = bench.changes(first.pieceHeader(), changed.pieceHeader());
            check(
                    counts.getAdded() + counts.getRenamed() == 3
                            && counts.getDeleted() + counts.getRenamed() == 3
                            && counts.getChanged() == 0
                            && !counts.getPartial(),
                    "the diff: " + counts);
            return "finds those";
        });
        bench.step("list", () -> {
            int[] next = {from};
            try (LocalStorage storage = new LocalStorage(bench.store, changed.pieceHeader())) {
                new PieceListingJob(bench.key, storage, entry -> {
                            byte[] name = name(next[0]++);
                            check(
                                    Arrays.equals(
                                                    RestoreFolderManager.fileName(
                                                            entry.getPath().toByteArray()),
                                                    name)
                                            && entry.getSize() == statOf(name).size(),
                                    "an entry of the listing");
                        })
                        .run(changed.pieceHeader(), "mail", true);
            }
            check(next[0] == from + names, "the listing is not complete");
            return count(names, "names and sizes equal the source's");
        });
        bench.step("restore", () -> {
            List<byte[]> some = IntStream.of(from, names / 2, from + names - 1)
                    .mapToObj(HugeFolderCase::name)
                    .toList();
            Path target = bench.folder.resolve("target");
            bench.restore(
                    changed.pieceHeader(),
                    target,
                    some.stream().map(HugeFolderCase::path).toList());
            for (byte[] name : some) {
                check(Files.readString(target.resolve(path(name))).equals(content(real(name))), path(name));
            }
            return "walks all entries; the first, the middle and the last file are equal";
        });
    }

    private BackupJob.Result backup(SizeBenchmark bench, Path source) throws IOException {
        BackupJob.Result result =
                bench.backup(source, Chunking.DEFAULT, new LocalStorage(bench.store), bench.monitor(), this);
        check(result.files() == names, "the backup has " + result.files() + " files");
        return result;
    }

    private static byte[] name(int number) {
        return ("message-" + (1_000_000_000 + number) + ".eml").getBytes(US_ASCII);
    }

    private static String path(byte[] name) {
        return "mail/" + new String(name, US_ASCII);
    }

    private FileScanner.Stat statOf(byte[] name) {
        return name[name.length - ".eml".length() - 1] < '4' ? realStats[real(name)] : pipe;
    }

    private static int real(byte[] name) {
        return (int) (ManifestWriter.hash(name) >>> 58);
    }

    private static String content(int real) {
        return "Subject: " + real * real + "\n";
    }

    @Override
    public FileScanner scanner(FileScanner.Rules rules) {
        return new FileScanner(rules) {
            @Override
            void list(int folder, byte[] path, Predicate<byte[]> goesOn) throws IOException {
                if (path.length == 0) {
                    super.list(folder, path, goesOn);
                    return;
                }
                var _ = IntStream.range(0, names).allMatch(i -> goesOn.test(name(from + (int) (i * SHUFFLE % names))));
            }

            @Override
            Stat stat(int folder, byte[] name) throws IOException {
                return isGenerated(name) ? statOf(name) : super.stat(folder, name);
            }

            @Override
            FileAttributes attributes(int folder, byte[] name, Stat stat, int flags, SortedMap<String, byte[]> xattrs) {
                // The owner's name is looked up by a file that exists.
                return super.attributes(folder, isGenerated(name) ? new byte[] {'.'} : name, stat, flags, xattrs);
            }

            @Override
            SortedMap<String, byte[]> xattrs(int folder, byte[] name) throws IOException {
                return isGenerated(name) ? Collections.emptySortedMap() : super.xattrs(folder, name);
            }

            @Override
            OpenFile openFile(int folder, byte[] name) throws IOException {
                return super.openFile(Posix.AT_FDCWD, realPaths[real(name)]);
            }
        };
    }

    private static boolean isGenerated(byte[] name) {
        return name.length > 4 && name[0] == 'm';
    }
}
