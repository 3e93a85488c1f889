package io.holdfast.node.audit;

import io.holdfast.common.DurableFile;
import io.holdfast.replication.state.AuditChain;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.EpochRecord;
import io.holdfast.standard.AuditEntry;
import io.holdfast.standard.NotedDeed;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * This node's copy of the full audit log: one file per part, named by its first entry. Content is trusted only if it matches the
 * hashes in the cluster state. A mismatching file is copied to {@code aside} before it is replaced. Single writer.
 */
final class AuditArchive {
    private static final int MAX_PART_BYTES = AuditEntry.PART * NotedDeed.MOST_CHARS;

    /** Suffix of a set-aside file whose entries have not yet been added to the chain. */
    private static final String CARRY_OVER_SUFFIX = ".to-carry";

    private final Path folder;

    AuditArchive(Path folder) {
        this.folder = folder;
    }

    Path file(long part) {
        return folder.resolve(String.format(Locale.ROOT, "%012d.jsonl", part * AuditEntry.PART + 1));
    }

    /** Returns the complete lines in the first {@code maxBytes} of a file, or none if the file is missing. */
    static List<String> readLines(Path file, int maxBytes) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            List<String> lines = List.of(new String(in.readNBytes(maxBytes), StandardCharsets.UTF_8).split("\n", -1));
            return lines.subList(0, lines.size() - 1);
        } catch (NoSuchFileException e) {
            return List.of();
        }
    }

    List<String> read(long part) throws IOException {
        return readLines(file(part), MAX_PART_BYTES);
    }

    /** Whether the part's file ends with this hash. A cheap check that does not verify the contents. */
    boolean endsWith(long part, String hash) throws IOException {
        byte[] end = bytes(List.of(AuditEntry.end(hash)));
        try (InputStream in = Files.newInputStream(file(part))) {
            in.skipNBytes(Files.size(file(part)) - end.length);
            return Arrays.equals(in.readNBytes(end.length), end);
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    /**
     * Durably writes a part's verified lines. Extra lines at the end of the newest part are kept, because the cluster state
     * lags while it is loaded or catches up.
     *
     * @return whether the file was damaged, meaning it had lines that no failover explains
     */
    boolean write(long part, List<String> verified, ClusterState state) throws IOException {
        List<String> found = read(part);
        int same = 0;
        while (same < Math.min(found.size(), verified.size()) && found.get(same).equals(verified.get(same))) {
            same++;
        }
        if (same == verified.size() && found.size() <= AuditEntry.PART) {
            return false;
        }
        if (same > 0 && same == found.size() && Files.size(file(part)) == bytes(found).length) {
            Files.write(
                    file(part),
                    bytes(verified.subList(same, verified.size())),
                    StandardOpenOption.APPEND,
                    StandardOpenOption.DSYNC);
            return false;
        }
        boolean damaged = false;
        if (same < found.size()) {
            damaged = !isFromForkedEpoch(found.subList(same, found.size()), state);
            if (!damaged && part == state.auditChain().newestPart()) {
                setAsideAfter(part);
            }
            setAside(
                    part,
                    damaged ? ".damaged" : CARRY_OVER_SUFFIX,
                    damaged ? found : found.subList(same, found.size()));
        }
        Files.createDirectories(folder);
        DurableFile.writePrivate(file(part), bytes(verified));
        return damaged;
    }

    /** Whether the lines are valid entries of an epoch that a failover has branched off from. */
    private static boolean isFromForkedEpoch(List<String> lines, ClusterState state) {
        List<AuditEntry> entries =
                lines.stream().flatMap(l -> AuditEntry.read(l).stream()).toList();
        Set<String> known = new HashSet<>();
        Set<String> forked = new HashSet<>();
        for (EpochRecord epoch : state.epochs()) {
            if (state.isFork(epoch.change().epoch())) {
                forked.addAll(known);
            }
            known.add(epoch.change().epoch().toString());
        }
        return entries.size() == lines.size()
                && entries.stream().allMatch(e -> forked.contains(e.epoch()) || !known.contains(e.epoch()));
    }

    /** Sets aside all later parts, last first, so that the remaining ones are still found after a crash. */
    private void setAsideAfter(long part) throws IOException {
        long last = part;
        while (Files.exists(file(last + 1))) {
            last++;
        }
        for (; last > part; last--) {
            setAside(last, CARRY_OVER_SUFFIX, read(last));
            Files.delete(file(last));
        }
    }

    private void setAside(long part, String suffix, List<String> lines) throws IOException {
        Path aside = Files.createDirectories(folder.resolve("aside"));
        DurableFile.syncParent(aside);
        byte[] bytes = bytes(lines);
        DurableFile.writePrivate(
                aside.resolve(file(part).getFileName() + "." + UUID.nameUUIDFromBytes(bytes) + suffix), bytes);
    }

    /** Returns the oldest events that a failover left behind and that the chain still lacks. */
    List<NotedDeed> eventsToCarryOver(AuditChain chain, int limit) throws IOException {
        List<Path> files;
        try (Stream<Path> all = Files.list(folder.resolve("aside"))) {
            files = all.filter(f -> f.toString().endsWith(CARRY_OVER_SUFFIX))
                    .sorted()
                    .toList();
        } catch (NoSuchFileException e) {
            return List.of();
        }
        for (Path file : files) {
            List<NotedDeed> lacking = readLines(file, MAX_PART_BYTES).stream()
                    .flatMap(l -> AuditEntry.read(l).stream())
                    .map(AuditEntry::noted)
                    .filter(n -> !chain.contains(n, true))
                    .limit(limit)
                    .toList();
            if (!lacking.isEmpty()) {
                return lacking;
            }
            Files.move(
                    file,
                    file.resolveSibling(file.getFileName().toString().replace(CARRY_OVER_SUFFIX, ".carried")),
                    StandardCopyOption.ATOMIC_MOVE);
        }
        return List.of();
    }

    private static byte[] bytes(List<String> lines) {
        return (String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8);
    }
}
