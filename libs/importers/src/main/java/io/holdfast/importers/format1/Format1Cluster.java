package io.holdfast.importers.format1;

import static com.google.common.io.Files.simplifyPath;

import com.google.protobuf.ByteString;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.importers.ForeignBackup;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.GroupResource;
import io.holdfast.standard.Json;
import io.holdfast.standard.Micros;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ResourceFormat;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.transport.pki.Pem;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A stopped cluster of format 1: the newest state of any node, and the frames of all nodes. Read-only. Not thread-safe. */
public final class Format1Cluster implements Closeable {
    private static final Pattern DATA_FOLDER_PATTERN = Pattern.compile("(?m)^data: +(['\"]?)(.+?)\\1( +#.*| *)$");

    /** A legal hold on one piece, or on all pieces of a client. */
    public record Hold(UUID id, Optional<UUID> piece, Optional<UUID> client, String who, String reason) {}

    /** A finished backup; {@code expiryMicros} is {@link Long#MAX_VALUE} for never, and may have passed. */
    public record Backup(UUID piece, UUID client, String clientName, long expiryMicros, ForeignBackup content) {}

    private final Set<String> warnings = new LinkedHashSet<>();
    private final Format1Packs packs = new Format1Packs(warnings::add);
    private final Format1Keys keys = new Format1Keys();
    private final Format1State state;

    private Format1Cluster(List<Path> nodes) throws IOException {
        for (Path node : nodes) {
            // Without packs, only the root certificate reveals the format: later formats allow two
            // levels of issuers.
            Path root = node.resolve("identity/ca.pem");
            if (Files.isReadable(root) && Pem.readCertificates(root).getFirst().getBasicConstraints() == 2) {
                throw Format1Files.wrongFormatError(node);
            }
            packs.addStore(dataFolder(node).resolve("store"));
        }
        state = newestState(nodes, warnings::add);
    }

    /** Opens a cluster's folder (with {@code nodes/}), the folder above it, or one node's folder. */
    public static Format1Cluster open(Path folder) throws IOException {
        if (isNode(folder)) {
            return new Format1Cluster(List.of(folder));
        }
        List<Path> clusters = isCluster(folder)
                ? List.of(folder)
                : Format1Files.list(folder, ".*").stream()
                        .filter(Format1Cluster::isCluster)
                        .toList();
        if (clusters.size() > 1) {
            throw new IOException(folder + " holds several clusters. Name one of " + clusters + ".");
        }
        List<Path> nodes = clusters.isEmpty()
                ? List.of()
                : Format1Files.list(clusters.getFirst().resolve("nodes"), ".*").stream()
                        .filter(Files::isDirectory)
                        .toList();
        if (nodes.stream().noneMatch(Format1Cluster::isNode)) {
            throw new IOException("Found no cluster of format 1 in "
                    + folder
                    + ". Name the folder with nodes/, or a node's folder with node.yml, as a user who may read it.");
        }
        return new Format1Cluster(nodes);
    }

    private static boolean isCluster(Path folder) {
        return Files.isDirectory(folder.resolve("nodes"));
    }

    private static boolean isNode(Path folder) {
        return Files.exists(folder.resolve("node.yml")) || Files.exists(folder.resolve("data/raft"));
    }

    private static Path dataFolder(Path node) throws IOException {
        Path config = node.resolve("node.yml");
        Matcher data = DATA_FOLDER_PATTERN.matcher(Files.exists(config) ? Files.readString(config) : "");
        return node.resolve(data.find() ? data.group(2) : "data");
    }

    private static Format1State newestState(List<Path> nodes, Consumer<String> warn) throws IOException {
        for (String folder : List.of("raft/lineages", "raft/archive")) {
            List<Format1Log> logs = new ArrayList<>();
            for (Path node : nodes) {
                for (Path lineage : Format1Files.list(dataFolder(node).resolve(folder), "[-0-9a-f]{36}.*")) {
                    logs.add(new Format1Log(lineage, warn));
                }
            }
            logs.removeIf(log -> !log.state.isSeeded());
            if (!logs.isEmpty()) {
                return Collections.max(logs, Format1Log.OLDEST_FIRST).state;
            }
            warn.accept(
                    "No node has a current log, so an older state was read. Check the clients, policies and holds.");
        }
        for (Path node : nodes) {
            Path file = node.resolve("resources.json");
            if (Files.exists(file)) {
                Format1State initial = new Format1State();
                try {
                    Json.parse(Files.readString(file))
                            .view()
                            .list("resources")
                            .forEach(json -> initial.put(ResourceFormat.fromJson(json), 1));
                } catch (FormatException e) {
                    throw new IOException(file + " is damaged: " + e.getMessage(), e);
                }
                return initial;
            }
        }
        throw new IOException(
                "Found neither a readable log nor resources.json in %s. Add the folder of a backup server."
                        .formatted(nodes));
    }

    /** Returns the clients, groups, policies and schedules. Skips those that are no longer valid, with a warning. */
    public List<Resource> resources() {
        List<Resource> valid = new ArrayList<>();
        for (Resource old : state.resources.values()) {
            Map<String, String> info = new TreeMap<>(old.info());
            info.computeIfPresent("sourcePath", (_, path) -> simplifyPath(path));
            Resource resource = old.withInfo(info);
            try {
                switch (resource.type()) {
                    case CLIENT -> ClientResource.of(resource);
                    case GROUP -> GroupResource.of(resource);
                    case POLICY -> PolicyResource.of(resource);
                    case SCHEDULE -> ScheduleResource.of(resource);
                    default -> {
                        continue;
                    }
                }
                valid.add(resource);
            } catch (FormatException e) {
                warnings.add("The %s %s was skipped: %s".formatted(old.type().word(), old.name(), e.getMessage()));
            }
        }
        return valid;
    }

    /** The holds that were not released. */
    public List<Hold> holds() {
        return List.copyOf(state.holds.values());
    }

    /**
     * The finished backups that the cluster had not expired at both sites, oldest first. They can be read until {@link #close}.
     *
     * @throws WrongPassphrase when it opens none of the keys
     */
    public List<Backup> backups(char[] passphrase) throws IOException, WrongPassphrase {
        Map<String, String> locked = new TreeMap<>(state.keySlots);
        if (!locked.values().removeIf(slot -> keys.unlock(slot, passphrase)) && !locked.isEmpty()) {
            throw new WrongPassphrase(
                    "The passphrase opens no key of the format 1 cluster. Give the one with which that cluster was made.");
        }
        for (String key : locked.keySet()) {
            warnings.add("The passphrase does not open the key of %s. Import again with its own.".formatted(key));
        }
        return pieces().stream()
                .filter(piece -> !state.expired.contains(piece.id()))
                .sorted(Comparator.comparingLong(Format1Piece::timeMicros).thenComparing(Format1Piece::id))
                .map(this::backup)
                .toList();
    }

    /** Returns the backups in the log, plus those in the stores whose jobs are not in the log. */
    private Collection<Format1Piece> pieces() {
        Map<UUID, Format1Piece> pieces = new HashMap<>();
        Set<ByteString> others = new LinkedHashSet<>(packs.pieceHeaders);
        for (Format1Piece piece : state.piecesByJob.values()) {
            pieces.put(piece.id(), piece);
            others.remove(piece.header());
        }
        for (ByteString header : others) {
            try {
                Format1Message body = packs.readPieceBody(header);
                Format1Piece piece = Format1Piece.ofBody(body, header);
                if (pieces.containsKey(piece.id()) || state.expired.contains(piece.id())) {
                    continue;
                }
                String name = "Backup " + piece.id() + " of " + piece.clientName();
                if (state.jobs.contains(body.uuid(3))) {
                    warnings.add(name + " was skipped: its job did not finish.");
                    continue;
                }
                pieces.put(piece.id(), piece);
                if (!state.hasDroppedJobs()) {
                    warnings.add(name + " is not in the log; it was found in a store.");
                }
            } catch (IOException e) {
                warnings.add("The header of a backup was skipped: " + e.getMessage() + ".");
            }
        }
        return pieces.values();
    }

    private Backup backup(Format1Piece piece) {
        String source = simplifyPath("/" + piece.source());
        ForeignBackup content = new ForeignBackup(
                "holdfast-1/" + piece.id(),
                piece.id().toString(),
                piece.clientName(),
                Micros.toInstant(piece.timeMicros()),
                List.of(source),
                sink -> new Format1Manifest(packs, keys::decode, sink).walk(piece.header(), source));
        return new Backup(piece.id(), piece.client(), piece.clientName(), piece.expiryMicros(), content);
    }

    /** Returns the messages so far about damaged or skipped data. Listing and reading backups may add more. */
    public List<String> warnings() {
        return List.copyOf(warnings);
    }

    @Override
    public void close() {
        keys.wipe();
    }
}
