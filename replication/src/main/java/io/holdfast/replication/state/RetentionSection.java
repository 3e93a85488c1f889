package io.holdfast.replication.state;

import static io.holdfast.replication.state.StateValueCodec.endpoint;
import static io.holdfast.replication.state.StateValueCodec.epoch;
import static io.holdfast.replication.state.StateValueCodec.optionalSite;
import static io.holdfast.replication.state.StateValueCodec.optionalUuid;
import static io.holdfast.replication.state.StateValueCodec.uuid;

import com.google.protobuf.ByteString;
import io.holdfast.chunk.ChunkId;
import io.holdfast.replication.proto.cluster.v1.State;
import io.holdfast.replication.state.CommandReply.Code;
import io.holdfast.replication.state.CommandReply.Done;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The state of retention: past and pending expiries, legal holds, and garbage collection runs. */
final class RetentionSection extends ClusterStateSection {
    PersistentMap<UUID, ExpiredPiece> expiries = PersistentMap.empty();
    PersistentMap<UUID, LegalHold> holds = PersistentMap.empty();
    PersistentMap<UUID, PendingExpiry> pendingExpiries = PersistentMap.empty();
    List<GcRun> gcRuns = List.of();

    RetentionSection(StateSections sections) {
        super(sections);
    }

    @Override
    void write(State.Builder builder) {
        for (ExpiredPiece e : expiries.valueList()) {
            builder.addExpiriesBuilder()
                    .setPiece(uuid(e.piece()))
                    .setHeader(ByteString.copyFrom(e.header().bytes()))
                    .setClient(uuid(e.client()))
                    .setJob(optionalUuid(e.job()))
                    .setTimeMicros(e.timeMicros())
                    .setWho(e.who())
                    .setReason(e.reason())
                    .setOnlyAt(optionalSite(e.onlyAt()));
        }
        for (LegalHold h : holds.valueList()) {
            builder.addHoldsBuilder()
                    .setId(uuid(h.id()))
                    .setPiece(optionalUuid(h.piece()))
                    .setClient(optionalUuid(h.client()))
                    .setTimeMicros(h.timeMicros())
                    .setWho(h.who())
                    .setReason(h.reason());
        }
        for (PendingExpiry e : pendingExpiries.valueList()) {
            var ending = builder.addEndingsBuilder()
                    .setId(uuid(e.id()))
                    .setTimeMicros(e.timeMicros())
                    .setDueMicros(e.dueMicros())
                    .setWho(e.who())
                    .setReason(e.reason());
            e.piece().ifPresent(piece -> ending.setPiece(StateValueCodec.expiring(piece)));
        }
        for (GcRun r : gcRuns) {
            builder.addGcRunsBuilder()
                    .setId(uuid(r.id()))
                    .setStorage(endpoint(r.storage()))
                    .setSite(r.site().word())
                    .setWork(r.work().name())
                    .setEpoch(epoch(r.epoch()))
                    .setNode(r.node())
                    .setBeganMicros(r.beganMicros())
                    .setEndedMicros(r.endedMicros())
                    .setOutcome(r.outcome())
                    .addAllReasons(r.reasons())
                    .setFrames(r.frames())
                    .setBytes(r.bytes());
        }
    }

    @Override
    void read(State proto) {
        for (var e : proto.getExpiriesList()) {
            expiries = expiries.with(
                    uuid(e.getPiece()),
                    new ExpiredPiece(
                            uuid(e.getPiece()),
                            ChunkId.of(e.getHeader().toByteArray()),
                            uuid(e.getClient()),
                            optionalUuid(e.getJob()),
                            e.getTimeMicros(),
                            e.getWho(),
                            e.getReason(),
                            optionalSite(e.getOnlyAt())));
        }
        for (var h : proto.getHoldsList()) {
            holds = holds.with(
                    uuid(h.getId()),
                    new LegalHold(
                            uuid(h.getId()),
                            optionalUuid(h.getPiece()),
                            optionalUuid(h.getClient()),
                            h.getTimeMicros(),
                            h.getWho(),
                            h.getReason()));
        }
        for (var e : proto.getEndingsList()) {
            pendingExpiries = pendingExpiries.with(
                    uuid(e.getId()),
                    new PendingExpiry(
                            uuid(e.getId()),
                            e.hasPiece() ? Optional.of(StateValueCodec.expiring(e.getPiece())) : Optional.empty(),
                            e.getTimeMicros(),
                            e.getDueMicros(),
                            e.getWho(),
                            e.getReason()));
        }
        gcRuns = proto.getGcRunsList().stream().map(RetentionSection::gcRun).toList();
    }

    private static GcRun gcRun(io.holdfast.replication.proto.cluster.v1.GcRun r) {
        return new GcRun(
                uuid(r.getId()),
                endpoint(r.getStorage()),
                Site.ofWord(r.getSite()),
                GcRun.Work.ofWord(r.getWork()),
                epoch(r.getEpoch()),
                r.getNode(),
                r.getBeganMicros(),
                r.getEndedMicros(),
                r.getOutcome(),
                r.getReasonsList(),
                r.getFrames(),
                r.getBytes());
    }

    CommandReply removeSettled(StateCommand.ExpirySettled command) {
        command.pieces().forEach(piece -> expiries = expiries.without(piece));
        return new Done(0);
    }

    /**
     * Returns the piece's expiry after this command; empty if unchanged. The last copy expires only by a command for both
     * sites: a one-site command assumes that the other site still keeps the piece.
     */
    private Optional<ExpiredPiece> nextExpiry(
            StateCommand.Expire command, StateCommand.Expiring expiring, long nowMicros) {
        Optional<ExpiredPiece> old = expiries.get(expiring.piece());
        if (old.isPresent()
                && (old.get().isExpiredEverywhere() || command.onlyAt().isPresent())) {
            return Optional.empty();
        }
        return Optional.of(new ExpiredPiece(
                expiring.piece(),
                expiring.header(),
                expiring.client(),
                expiring.job(),
                nowMicros,
                command.who(),
                expiring.reason(),
                command.onlyAt()));
    }

    private Optional<CommandReply> refuseIfHeld(StateCommand.Expiring expiring) {
        return holds.values()
                .filter(h -> h.covers(expiring.piece(), expiring.client()))
                .findFirst()
                .map(hold -> refuseHeld(expiring.piece(), hold));
    }

    private CommandReply refuseHeld(UUID piece, LegalHold hold) {
        return refused(
                Code.CONFLICT,
                "Refused to expire piece %s: hold %s of %s names it (%s)."
                        .formatted(piece, hold.id(), hold.who(), hold.reason()),
                pendingExpiries
                        .get(hold.id())
                        .map(release -> Micros.toInstant(release.dueMicros()))
                        .map(due -> "It is released, and ends at " + due + ": try again then.")
                        .orElse("Release it first: holdfast hold release " + hold.id()));
    }

    CommandReply scheduleExpiry(StateCommand.EndLater command, long nowMicros) {
        List<PendingExpiry> next = new ArrayList<>();
        for (StateCommand.Expiring expiring : command.pieces()) {
            Optional<CommandReply> held = refuseIfHeld(expiring);
            if (held.isPresent()) {
                return held.get();
            }
            if (expiries.get(expiring.piece())
                    .filter(ExpiredPiece::isExpiredEverywhere)
                    .isEmpty()) {
                next.add(pending(command, expiring.piece(), Optional.of(expiring), nowMicros));
            }
        }
        if (command.hold().isPresent()) {
            if (!holds.containsKey(command.hold().get())) {
                return refuseUnknownHold(command.hold().get());
            }
            next.add(pending(command, command.hold().get(), Optional.empty(), nowMicros));
        }
        next.removeIf(ending -> pendingExpiries.containsKey(ending.id()));
        if (pendingExpiries.size() + next.size() > ClusterState.MAX_PENDING_EXPIRIES) {
            return refused(
                    Code.CONFLICT,
                    "Refused: %s pieces and holds are about to end already."
                            .formatted(ClusterState.MAX_PENDING_EXPIRIES),
                    "Wait until some have ended; see: holdfast undelete");
        }
        for (PendingExpiry ending : next) {
            pendingExpiries = pendingExpiries.with(ending.id(), ending);
            recordNote(
                    nowMicros,
                    command.who(),
                    (ending.piece().isPresent()
                                    ? "is to expire, and can be taken back: "
                                    : "is to be released, and can be taken back: ")
                            + command.reason(),
                    (ending.piece().isPresent() ? "piece " : "hold ") + ending.id());
        }
        return new Done(next.size());
    }

    private static PendingExpiry pending(
            StateCommand.EndLater command, UUID id, Optional<StateCommand.Expiring> piece, long nowMicros) {
        return new PendingExpiry(id, piece, nowMicros, command.dueMicros(), command.who(), command.reason());
    }

    CommandReply cancelPending(StateCommand.TakeBack command, long nowMicros) {
        for (UUID id : command.ids()) {
            if (!pendingExpiries.containsKey(id)) {
                boolean over = expiries.get(id)
                        .filter(ExpiredPiece::isExpiredEverywhere)
                        .isPresent();
                return refused(
                        Code.NOT_FOUND,
                        over
                                ? "Piece " + id + " has expired for good."
                                : "Neither a piece nor a hold " + id + " is about to end.",
                        "See what can be taken back: holdfast undelete");
            }
        }
        for (UUID id : command.ids()) {
            pendingExpiries = pendingExpiries.without(id);
            recordNote(nowMicros, command.who(), "took back: " + command.reason(), "" + id);
        }
        return new Done(command.ids().size());
    }

    CommandReply expire(StateCommand.Expire command, long nowMicros) {
        int kept = 0;
        int known = 0;
        for (StateCommand.Expiring expiring : command.pieces()) {
            Optional<ExpiredPiece> next = nextExpiry(command, expiring, nowMicros);
            Optional<CommandReply> held = next.flatMap(_ -> refuseIfHeld(expiring));
            if (held.isPresent()) {
                return held.get();
            }
            Optional<Site> keeper = next.flatMap(ExpiredPiece::soleKeepingSite);
            if (keeper.isPresent() && keeper.equals(sections.view().mbr().flatMap(Mbr::leaving))) {
                return refused(
                        Code.CONFLICT,
                        "Refused to leave piece %s to a site that is being removed.".formatted(expiring.piece()),
                        "It stays at site local.");
            }
            if (keeper.isPresent()) {
                kept++;
                // A dropped job was protected before it was dropped.
                if (expiring.job().isEmpty()
                        || expiring.job()
                                .flatMap(sections.jobs.byId::get)
                                .filter(j -> !j.isProtected())
                                .isPresent()) {
                    return refused(
                            Code.CONFLICT,
                            "Refused to expire piece %s at site %s alone: it is not DR_PROTECTED, so site %s may not have it."
                                    .formatted(
                                            expiring.piece(),
                                            keeper.get().peer().word(),
                                            keeper.get().word()),
                            "Wait until it is; see: holdfast backups");
                }
            } else if (next.isPresent() && expiries.containsKey(expiring.piece())) {
                known++;
            }
        }
        if (expiries.size() - known + command.pieces().size() > ClusterState.MAX_EXPIRIES) {
            return refused(
                    Code.CONFLICT,
                    "Refused to expire %s pieces: %s expired ones are not gone from both sites yet, at most %s may wait."
                            .formatted(command.pieces().size(), expiries.size(), ClusterState.MAX_EXPIRIES),
                    "See what holds up the collection: holdfast gc status");
        }
        if (kept > 0
                && kept
                                + expiries.values()
                                        .filter(e -> !e.isExpiredEverywhere())
                                        .count()
                        > ClusterState.MAX_KEPT_ELSEWHERE) {
            return refused(
                    Code.CONFLICT,
                    "Refused to expire %s pieces at one site: at most %s may be kept by the other alone."
                            .formatted(kept, ClusterState.MAX_KEPT_ELSEWHERE),
                    "They stay at both sites until others end; see: holdfast retention show");
        }
        int count = 0;
        for (StateCommand.Expiring expiring : command.pieces()) {
            Optional<ExpiredPiece> next = nextExpiry(command, expiring, nowMicros);
            if (next.isPresent()) {
                expiries = expiries.with(expiring.piece(), next.get());
                pendingExpiries = pendingExpiries.without(expiring.piece());
                if (next.get().isExpiredEverywhere()) {
                    expiring.job()
                            .flatMap(sections.jobs.byId::get)
                            .ifPresent(j -> sections.jobs.put(j.withExpiredTime(nowMicros)));
                }
                count++;
            }
        }
        if (count > 0) {
            recordEvent(
                    "end pieces",
                    nowMicros,
                    command.who(),
                    "expired "
                            + count
                            + (count == 1 ? " data piece" : " data pieces")
                            + command.onlyAt().map(s -> " at " + s.word()).orElse("")
                            + ": "
                            + command.pieces().getFirst().reason(),
                    command.pieces().getFirst().piece().toString());
        }
        return new Done(count);
    }

    CommandReply addHold(StateCommand.HoldAdd command, long nowMicros) {
        Optional<LegalHold> before = holds.get(command.hold());
        if (before.isPresent()) {
            return new Done(0);
        }
        if (command.piece()
                .flatMap(expiries::get)
                .filter(ExpiredPiece::isExpiredEverywhere)
                .isPresent()) {
            return refused(
                    Code.CONFLICT,
                    "Refused: piece " + command.piece().get() + " has expired.",
                    "An expiry is not taken back.");
        }
        if (holds.size() >= ClusterState.MAX_HOLDS) {
            return refused(
                    Code.CONFLICT,
                    "Refused: there are " + ClusterState.MAX_HOLDS + " holds, which is the bound.",
                    "Release some, or hold a client instead of its pieces.");
        }
        LegalHold hold = new LegalHold(
                command.hold(), command.piece(), command.client(), nowMicros, command.who(), command.reason());
        holds = holds.with(command.hold(), hold);
        recordNote(nowMicros, command.who(), "hold: " + command.reason(), describeTarget(hold));
        return new Done(0);
    }

    private static String describeTarget(LegalHold hold) {
        return hold.piece()
                .map(p -> "piece " + p)
                .orElseGet(() -> "client " + hold.client().orElseThrow());
    }

    private CommandReply refuseUnknownHold(UUID id) {
        return refused(Code.NOT_FOUND, "There is no hold " + id + ".", "See: holdfast hold list");
    }

    CommandReply releaseHold(StateCommand.HoldRelease command, long nowMicros) {
        Optional<LegalHold> hold = holds.get(command.hold());
        if (hold.isEmpty()) {
            return refuseUnknownHold(command.hold());
        }
        holds = holds.without(command.hold());
        pendingExpiries = pendingExpiries.without(command.hold());
        recordEvent(
                "end hold",
                nowMicros,
                command.who(),
                "released a hold: " + command.reason(),
                describeTarget(hold.get()));
        return new Done(0);
    }

    CommandReply beginGcRun(StateCommand.GcBegin command, long nowMicros) {
        List<GcRun> next = new ArrayList<>();
        for (GcRun run : gcRuns) {
            if (run.id().equals(command.run())) {
                return new Done(0);
            }
            boolean over =
                    run.endedMicros() == 0 && run.storage().equals(command.storage()) && run.site() == command.site();
            next.add(
                    over
                            ? run.withEnd(
                                    new StateCommand.GcEnd(
                                            run.id(),
                                            "UNKNOWN",
                                            List.of("node " + command.node() + " took over"),
                                            0,
                                            0),
                                    nowMicros)
                            : run);
        }
        next.add(new GcRun(
                command.run(),
                command.storage(),
                command.site(),
                command.work(),
                sections.site.epoch,
                command.node(),
                nowMicros,
                0,
                "",
                List.of(),
                0,
                0));
        gcRuns = List.copyOf(next.subList(Math.max(0, next.size() - ClusterState.MAX_GC_RUNS), next.size()));
        return new Done(0);
    }

    CommandReply endGcRun(StateCommand.GcEnd command, long nowMicros) {
        List<GcRun> next = new ArrayList<>(gcRuns);
        for (int i = 0; i < next.size(); i++) {
            if (next.get(i).id().equals(command.run()) && next.get(i).endedMicros() == 0) {
                next.set(i, next.get(i).withEnd(command, nowMicros));
                gcRuns = List.copyOf(next);
            }
        }
        return new Done(0);
    }
}
