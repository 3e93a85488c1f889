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
import io.holdfast.standard.Site;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The state of retention: past and pending expiries, legal holds, and garbage collection runs. */
final class RetentionSection extends ClusterStateSection {
    PersistentMap<UUID, ExpiredPiece> expiries = PersistentMap.empty();
    PersistentMap<UUID, LegalHold> holds = PersistentMap.empty();
    PersistentMap<UUID, PendingExpiry> endings = PersistentMap.empty();
    List<GcRun> gcRuns = List.of();

    RetentionSection(StateSections all) {
        super(all);
    }

    @Override
    void write(State.Builder b) {
        expiries.values()
                .forEach(e ->
                        b.addExpiriesBuilder()
                                .setPiece(uuid(e.piece()))
                                .setHeader(ByteString.copyFrom(e.header().bytes()))
                                .setClient(uuid(e.client()))
                                .setJob(optionalUuid(e.job()))
                                .setTimeMicros(e.timeMicros())
                                .setWho(e.who())
                                .setReason(e.reason())
                                .setOnlyAt(optionalSite(e.onlyAt())));
        holds.values()
                .forEach(h ->
                        b.addHoldsBuilder()
                                .setId(uuid(h.id()))
                                .setPiece(optionalUuid(h.piece()))
                                .setClient(optionalUuid(h.client()))
                                .setTimeMicros(h.timeMicros())
                                .setWho(h.who())
                                .setReason(h.reason()));
        endings.values()
                .forEach(e -> {
                    var ending =
                            b.addEndingsBuilder()
                                    .setId(uuid(e.id()))
                                    .setTimeMicros(e.timeMicros())
                                    .setDueMicros(e.dueMicros())
                                    .setWho(e.who())
                                    .setReason(e.reason());
                    e.piece().ifPresent(piece -> ending.setPiece(StateValueCodec.expiring(piece)));
                });
        for (GcRun r : gcRuns) {
            b.addGcRunsBuilder()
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
    void read(State p) {
        for (var e : p.getExpiriesList()) {
            expiries =
                    expiries.with(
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
        for (var h : p.getHoldsList()) {
            holds =
                    holds.with(
                            uuid(h.getId()),
                            new LegalHold(
                                    uuid(h.getId()),
                                    optionalUuid(h.getPiece()),
                                    optionalUuid(h.getClient()),
                                    h.getTimeMicros(),
                                    h.getWho(),
                                    h.getReason()));
        }
        for (var e : p.getEndingsList()) {
            endings =
                    endings.with(
                            uuid(e.getId()),
                            new PendingExpiry(
                                    uuid(e.getId()),
                                    e.hasPiece()
                                            ? Optional.of(StateValueCodec.expiring(e.getPiece()))
                                            : Optional.empty(),
                                    e.getTimeMicros(),
                                    e.getDueMicros(),
                                    e.getWho(),
                                    e.getReason()));
        }
        gcRuns = p.getGcRunsList().stream().map(RetentionSection::gcRun).toList();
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

    CommandReply settled(StateCommand.ExpirySettled c) {
        c.pieces().forEach(piece -> expiries = expiries.without(piece));
        return new Done(0);
    }

    /**
     * Returns the piece's expiry after this command; empty if unchanged. The last copy expires only by a command for both
     * sites: a one-site command assumes that the other site still keeps the piece.
     */
    private Optional<ExpiredPiece> changed(
            StateCommand.Expire c, StateCommand.Expiring one, long now) {
        Optional<ExpiredPiece> old = expiries.get(one.piece());
        if (old.isPresent() && (old.get().isEverywhere() || c.onlyAt().isPresent())) {
            return Optional.empty();
        }
        return Optional.of(
                new ExpiredPiece(
                        one.piece(),
                        one.header(),
                        one.client(),
                        one.job(),
                        now,
                        c.who(),
                        one.reason(),
                        c.onlyAt()));
    }

    private Optional<CommandReply> held(StateCommand.Expiring one) {
        return holds.values()
                .filter(h -> h.holds(one.piece(), one.client()))
                .findFirst()
                .map(hold ->
                        refused(
                                Code.CONFLICT,
                                "Refused to expire piece "
                                        + one.piece()
                                        + ": hold "
                                        + hold.id()
                                        + " of "
                                        + hold.who()
                                        + " names it ("
                                        + hold.reason()
                                        + ").",
                                endings.get(hold.id())
                                        .map(e ->
                                                "It is released, and ends at "
                                                        + Instant.EPOCH.plus(
                                                                e.dueMicros(), ChronoUnit.MICROS)
                                                        + ": try again then.")
                                        .orElse(
                                                "Release it first: holdfast hold release "
                                                        + hold.id())));
    }

    CommandReply endLater(StateCommand.EndLater c, long now) {
        List<PendingExpiry> next = new ArrayList<>();
        for (StateCommand.Expiring one : c.pieces()) {
            Optional<CommandReply> held = held(one);
            if (held.isPresent()) {
                return held.get();
            }
            if (expiries.get(one.piece()).filter(ExpiredPiece::isEverywhere).isEmpty()) {
                next.add(
                        new PendingExpiry(
                                one.piece(),
                                Optional.of(one),
                                now,
                                c.dueMicros(),
                                c.who(),
                                c.reason()));
            }
        }
        if (c.hold().isPresent()) {
            if (!holds.containsKey(c.hold().get())) {
                return noHold(c.hold().get());
            }
            next.add(
                    new PendingExpiry(
                            c.hold().get(),
                            Optional.empty(),
                            now,
                            c.dueMicros(),
                            c.who(),
                            c.reason()));
        }
        next.removeIf(ending -> endings.containsKey(ending.id()));
        if (endings.size() + next.size() > ClusterState.MAX_ENDINGS) {
            return refused(
                    Code.CONFLICT,
                    "Refused: "
                            + ClusterState.MAX_ENDINGS
                            + " pieces and holds are about to end already.",
                    "Wait until some have ended; see: holdfast undelete");
        }
        for (PendingExpiry ending : next) {
            endings = endings.with(ending.id(), ending);
            note(
                    now,
                    c.who(),
                    (ending.piece().isPresent()
                                    ? "is to expire, and can be taken back: "
                                    : "is to be released, and can be taken back: ")
                            + c.reason(),
                    (ending.piece().isPresent() ? "piece " : "hold ") + ending.id());
        }
        return new Done(next.size());
    }

    CommandReply takeBack(StateCommand.TakeBack c, long now) {
        for (UUID id : c.ids()) {
            if (!endings.containsKey(id)) {
                boolean over = expiries.get(id).filter(ExpiredPiece::isEverywhere).isPresent();
                return refused(
                        Code.NOT_FOUND,
                        over
                                ? "Piece " + id + " has expired for good."
                                : "Neither a piece nor a hold " + id + " is about to end.",
                        "See what can be taken back: holdfast undelete");
            }
        }
        for (UUID id : c.ids()) {
            endings = endings.without(id);
            note(now, c.who(), "took back: " + c.reason(), "" + id);
        }
        return new Done(c.ids().size());
    }

    CommandReply expire(StateCommand.Expire c, long now) {
        int kept = 0;
        int known = 0;
        for (StateCommand.Expiring one : c.pieces()) {
            Optional<ExpiredPiece> next = changed(c, one, now);
            Optional<CommandReply> held = next.flatMap(_ -> held(one));
            if (held.isPresent()) {
                return held.get();
            }
            Optional<Site> keeper = next.flatMap(ExpiredPiece::keeper);
            if (keeper.isPresent() && keeper.equals(all.view().mbr().flatMap(Mbr::leaving))) {
                return refused(
                        Code.CONFLICT,
                        "Refused to leave piece "
                                + one.piece()
                                + " to a site that is being removed.",
                        "It stays at site local.");
            }
            if (keeper.isPresent()) {
                kept++;
                // A dropped job was protected before it was dropped.
                if (one.job().isEmpty()
                        || one.job()
                                .flatMap(all.jobs.byId::get)
                                .filter(j -> !j.isProtected())
                                .isPresent()) {
                    return refused(
                            Code.CONFLICT,
                            "Refused to expire piece "
                                    + one.piece()
                                    + " at site "
                                    + keeper.get().peer().word()
                                    + " alone: it is not DR_PROTECTED, so site "
                                    + keeper.get().word()
                                    + " may not have it.",
                            "Wait until it is; see: holdfast pieces");
                }
            } else if (next.isPresent() && expiries.containsKey(one.piece())) {
                known++;
            }
        }
        if (expiries.size() - known + c.pieces().size() > ClusterState.MAX_EXPIRIES) {
            return refused(
                    Code.CONFLICT,
                    "Refused to expire "
                            + c.pieces().size()
                            + " pieces: "
                            + expiries.size()
                            + " expired ones are not gone from both sites yet, at most "
                            + ClusterState.MAX_EXPIRIES
                            + " may wait.",
                    "See what holds up the collection: holdfast gc status");
        }
        if (kept > 0
                && kept + expiries.values().filter(e -> !e.isEverywhere()).count()
                        > ClusterState.MAX_KEPT_ELSEWHERE) {
            return refused(
                    Code.CONFLICT,
                    "Refused to expire "
                            + kept
                            + " pieces at one site: at most "
                            + ClusterState.MAX_KEPT_ELSEWHERE
                            + " may be kept by the other alone.",
                    "They stay at both sites until others end; see: holdfast retention show");
        }
        int count = 0;
        for (StateCommand.Expiring one : c.pieces()) {
            Optional<ExpiredPiece> next = changed(c, one, now);
            if (next.isPresent()) {
                expiries = expiries.with(one.piece(), next.get());
                endings = endings.without(one.piece());
                if (next.get().isEverywhere()) {
                    one.job()
                            .flatMap(all.jobs.byId::get)
                            .ifPresent(j -> all.jobs.put(j.expiredAt(now)));
                }
                count++;
            }
        }
        if (count > 0) {
            event(
                    "end pieces",
                    now,
                    c.who(),
                    "expired "
                            + count
                            + (count == 1 ? " data piece" : " data pieces")
                            + c.onlyAt().map(s -> " at " + s.word()).orElse("")
                            + ": "
                            + c.pieces().getFirst().reason(),
                    c.pieces().getFirst().piece().toString());
        }
        return new Done(count);
    }

    CommandReply holdAdd(StateCommand.HoldAdd c, long now) {
        Optional<LegalHold> before = holds.get(c.hold());
        if (before.isPresent()) {
            return new Done(0);
        }
        if (c.piece().flatMap(expiries::get).filter(ExpiredPiece::isEverywhere).isPresent()) {
            return refused(
                    Code.CONFLICT,
                    "Refused: piece " + c.piece().get() + " has expired.",
                    "An expiry is not taken back.");
        }
        if (holds.size() >= ClusterState.MAX_HOLDS) {
            return refused(
                    Code.CONFLICT,
                    "Refused: there are " + ClusterState.MAX_HOLDS + " holds, which is the bound.",
                    "Release some, or hold a client instead of its pieces.");
        }
        LegalHold hold = new LegalHold(c.hold(), c.piece(), c.client(), now, c.who(), c.reason());
        holds = holds.with(c.hold(), hold);
        note(now, c.who(), "hold: " + c.reason(), named(hold));
        return new Done(0);
    }

    private static String named(LegalHold hold) {
        return hold.piece()
                .map(p -> "piece " + p)
                .orElseGet(() -> "client " + hold.client().orElseThrow());
    }

    private CommandReply noHold(UUID id) {
        return refused(Code.NOT_FOUND, "There is no hold " + id + ".", "See: holdfast hold list");
    }

    CommandReply holdRelease(StateCommand.HoldRelease c, long now) {
        Optional<LegalHold> hold = holds.get(c.hold());
        if (hold.isEmpty()) {
            return noHold(c.hold());
        }
        holds = holds.without(c.hold());
        endings = endings.without(c.hold());
        event("end hold", now, c.who(), "released a hold: " + c.reason(), named(hold.get()));
        return new Done(0);
    }

    CommandReply gcBegin(StateCommand.GcBegin c, long now) {
        List<GcRun> next = new ArrayList<>();
        for (GcRun run : gcRuns) {
            if (run.id().equals(c.run())) {
                return new Done(0);
            }
            boolean over =
                    run.endedMicros() == 0
                            && run.storage().equals(c.storage())
                            && run.site() == c.site();
            next.add(
                    over
                            ? run.ended(
                                    new StateCommand.GcEnd(
                                            run.id(),
                                            "UNKNOWN",
                                            List.of("node " + c.node() + " took over"),
                                            0,
                                            0),
                                    now)
                            : run);
        }
        next.add(
                new GcRun(
                        c.run(),
                        c.storage(),
                        c.site(),
                        c.work(),
                        all.site.epoch,
                        c.node(),
                        now,
                        0,
                        "",
                        List.of(),
                        0,
                        0));
        gcRuns =
                List.copyOf(
                        next.subList(
                                Math.max(0, next.size() - ClusterState.MAX_GC_RUNS), next.size()));
        return new Done(0);
    }

    CommandReply gcEnd(StateCommand.GcEnd c, long now) {
        List<GcRun> next = new ArrayList<>(gcRuns);
        for (int i = 0; i < next.size(); i++) {
            if (next.get(i).id().equals(c.run()) && next.get(i).endedMicros() == 0) {
                next.set(i, next.get(i).ended(c, now));
                gcRuns = List.copyOf(next);
            }
        }
        return new Done(0);
    }
}
