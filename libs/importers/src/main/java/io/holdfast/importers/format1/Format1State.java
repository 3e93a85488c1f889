package io.holdfast.importers.format1;

import com.google.common.base.Enums;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.holdfast.importers.format1.Format1Cluster.Hold;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The part of the old state machine that an import needs. The log also holds the commands that were refused, so their checks are
 * repeated here.
 */
final class Format1State {
    private static final int DEDUP_WINDOW_ENTRIES = 10_000;
    private static final long ANY_VERSION = -1;

    final Map<UUID, Resource> resources = new TreeMap<>();
    final Map<UUID, Hold> holds = new TreeMap<>();
    final Set<UUID> jobs = new HashSet<>();
    final Map<UUID, Format1Piece> piecesByJob = new HashMap<>();

    /** The pieces that have expired at both sites. */
    final Set<UUID> expired = new HashSet<>();

    /** Passphrase slots in base64, by domain and key epoch; also replaced ones, which older backups need. */
    final Map<String, String> keySlots = new TreeMap<>();

    private final Map<UUID, Long> versions = new HashMap<>();
    private final Map<UUID, Long> indexByOperation = new HashMap<>();
    private final Set<UUID> openJobs = new HashSet<>();
    private final List<ByteString> seedChunks = new ArrayList<>();
    private Format1Message seed = new Format1Message(UnknownFieldSet.getDefaultInstance());
    private ByteString lineage = ByteString.EMPTY;
    private long epoch;
    private boolean droppedJobs;

    /** The number of the epoch times 256, plus its site. */
    long epoch() {
        return epoch;
    }

    boolean isSeeded() {
        return epoch >> 8 > 0;
    }

    /** Whether the cluster had more than 20,000 jobs, so that the backups of the oldest are only in the stores. */
    boolean hasDroppedJobs() {
        return droppedJobs;
    }

    /** Loads a State: a snapshot, or a seed that ended at the given index. */
    void load(ByteString bytes, OptionalLong seededAt) throws IOException {
        Format1Message state = Format1Message.parseVersioned(bytes);
        epoch = state.number(2);
        for (Format1Message versioned : state.messages(4)) {
            put(resource(versioned.message(1)), versioned.number(2));
        }
        for (Format1Message job : state.messages(5)) {
            putJob(job);
            if (job.number(16) != 0) {
                job.message(9).optionalUuid(1).ifPresent(expired::add);
            }
        }
        for (Format1Message begun : state.messages(7)) {
            lineage = begun.message(1).bytes(2);
        }
        for (Format1Message operation : state.messages(11)) {
            indexByOperation.put(operation.uuid(1), seededAt.orElse(operation.number(2)));
        }
        beginSeed(state.message(12));
        droppedJobs = state.number(14) > 0;
        for (Format1Message expiry : state.messages(50)) {
            if (expiry.text(8).isEmpty()) {
                expired.add(expiry.uuid(1));
            }
        }
        for (Format1Message hold : state.messages(51)) {
            putHold(hold, hold.text(5), hold.text(6));
        }
    }

    /** Applies a log entry, unless it is a duplicate or was refused. */
    void apply(Format1Message entry, long index) throws IOException {
        Long first = indexByOperation.get(entry.uuid(2));
        if (first != null && index - first <= DEDUP_WINDOW_ENTRIES) {
            return;
        }
        indexByOperation.put(entry.uuid(2), index);
        int kind = Collections.max(entry.fields().asMap().keySet());
        boolean changesEpoch = kind >= 17 && kind <= 20;
        if (changesEpoch ? entry.number(3) < epoch : !isSeeded() || entry.number(3) != epoch) {
            return;
        }
        Format1Message command = entry.message(kind);
        switch (kind) {
            case 11 -> putResource(resource(command.message(1)), command.number(2));
            case 12 -> deleteResource(command.uuid(1), command.number(2));
            case 13 -> openJob(command.message(1).uuid(1));
            case 14 -> endJob(command);
            case 17 -> changeEpoch(command);
            case 18 -> beginSeed(command);
            case 19 -> addSeedChunk(command);
            case 20 -> endSeed(command, index);
            case 22 -> putJob(command.message(1)); // recovered from a site that returned
            case 50 -> expire(command);
            case 52 -> addHold(command);
            case 53 -> holds.remove(command.uuid(1));
            default -> {}
        }
    }

    private static Resource resource(Format1Message fields) throws IOException {
        Resource.Type type = Enums.getIfPresent(Resource.Type.class, fields.text(5))
                .toJavaUtil()
                .orElseThrow(() -> new IOException("a resource has an unknown type"));
        return new Resource(
                fields.uuid(1),
                fields.text(2),
                fields.text(3),
                fields.text(4),
                type,
                fields.texts(6),
                fields.has(7) ? Optional.of(fields.text(7)) : Optional.empty(),
                fields.texts(8));
    }

    void put(Resource resource, long version) {
        resources.put(resource.id(), resource);
        versions.put(resource.id(), version);
        Map<String, String> info = resource.info();
        String slot = info.get("slot.passphrase");
        if (slot != null) {
            keySlots.put("domain " + info.get("domain") + ", epoch " + info.get("keyEpoch"), slot);
        }
    }

    private void putResource(Resource resource, long expected) {
        long version = versions.getOrDefault(resource.id(), 0L);
        boolean conflicts = resources.values().stream()
                .anyMatch(old -> old.id().equals(resource.id())
                        ? old.type() != resource.type()
                        : old.type() == resource.type() && old.name().equals(resource.name()));
        if (!conflicts && (expected == ANY_VERSION || expected == version)) {
            put(resource, version + 1);
        }
    }

    private void deleteResource(UUID id, long expected) {
        if (expected == ANY_VERSION || expected == versions.getOrDefault(id, 0L)) {
            resources.remove(id);
            versions.remove(id);
        }
    }

    private void openJob(UUID id) {
        if (jobs.add(id)) {
            openJobs.add(id);
        }
    }

    private void endJob(Format1Message end) throws IOException {
        if (openJobs.remove(end.uuid(1)) && end.text(2).startsWith("COMPLETE") && end.has(3)) {
            piecesByJob.putIfAbsent(end.uuid(1), Format1Piece.ofRow(end.message(3), end.bytes(4)));
        }
    }

    private void putJob(Format1Message job) throws IOException {
        UUID id = job.message(1).uuid(1);
        jobs.add(id);
        if (job.text(7).equals("OPEN")) {
            openJobs.add(id);
        } else if (job.text(7).startsWith("COMPLETE") && job.has(9)) {
            piecesByJob.putIfAbsent(id, Format1Piece.ofRow(job.message(9), job.bytes(10)));
        }
    }

    /** Ignores a move to another lineage: either it was refused, or that lineage's own log goes on from here. */
    private void changeEpoch(Format1Message change) {
        if (change.number(1) > epoch && (!isSeeded() || change.bytes(2).equals(lineage))) {
            beginEpoch(change);
        }
    }

    private void beginEpoch(Format1Message change) {
        epoch = change.number(1);
        lineage = change.bytes(2);
        openJobs.clear();
    }

    /** Starts a seed from a SeedBegin message, or resumes one from a snapshot's Seeding, which includes the chunks so far. */
    private void beginSeed(Format1Message begin) {
        seed = begin;
        seedChunks.clear();
        seedChunks.addAll(begin.fields().getField(4).getLengthDelimitedList());
    }

    private void addSeedChunk(Format1Message chunk) {
        if (chunk.bytes(1).equals(seed.bytes(1)) && chunk.number(2) == seedChunks.size()) {
            seedChunks.add(chunk.bytes(3));
        }
    }

    private void endSeed(Format1Message end, long index) throws IOException {
        ByteString bytes = ByteString.copyFrom(seedChunks);
        if (!isSeeded()
                && end.bytes(1).equals(seed.bytes(1))
                && Format1Files.sha256(bytes).equals(seed.bytes(3))
                && end.message(2).number(1) >= Format1Message.parse(bytes).number(2)) {
            load(bytes, OptionalLong.of(index));
            beginEpoch(end.message(2));
        }
    }

    private void expire(Format1Message command) throws IOException {
        if (!command.text(3).isEmpty()) {
            return; // at one site only: the other keeps the pieces
        }
        List<UUID> pieces = new ArrayList<>();
        for (Format1Message one : command.messages(1)) {
            Optional<UUID> piece = Optional.of(one.uuid(1));
            Optional<UUID> client = Optional.of(one.uuid(3));
            if (!expired.contains(piece.get())
                    && holds.values().stream()
                            .anyMatch(hold ->
                                    hold.piece().equals(piece) || hold.client().equals(client))) {
                return; // all or none
            }
            pieces.add(piece.get());
        }
        expired.addAll(pieces);
    }

    private void addHold(Format1Message hold) throws IOException {
        if (hold.optionalUuid(2).filter(expired::contains).isEmpty()) {
            putHold(hold, hold.text(4), hold.text(5));
        }
    }

    private void putHold(Format1Message hold, String who, String reason) throws IOException {
        holds.putIfAbsent(
                hold.uuid(1), new Hold(hold.uuid(1), hold.optionalUuid(2), hold.optionalUuid(3), who, reason));
    }
}
