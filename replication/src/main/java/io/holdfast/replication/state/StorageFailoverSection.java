package io.holdfast.replication.state;

import static io.holdfast.replication.state.StateValueCodec.endpoint;
import static io.holdfast.replication.state.StateValueCodec.uuids;

import io.holdfast.replication.proto.cluster.v1.State;
import io.holdfast.replication.state.CommandReply.Code;
import io.holdfast.replication.state.CommandReply.Done;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The state of storage services that were lost while their site stayed up. */
final class StorageFailoverSection extends ClusterStateSection {
    /** Includes the storages that have since been repaired. */
    PersistentMap<String, FailedOverStorage> moves = PersistentMap.empty();

    StorageFailoverSection(StateSections all) {
        super(all);
    }

    @Override
    void write(State.Builder b) {
        moves.values()
                .forEach(m ->
                        b.addStorageMovesBuilder()
                                .setStorage(endpoint(m.storage()))
                                .setServedAt(m.servedAt().word())
                                .setSinceMicros(m.sinceMicros())
                                .setWho(m.who())
                                .setReason(m.reason())
                                .addAllLost(m.lost().stream().map(StateValueCodec::uuid).toList())
                                .setOverMicros(m.overMicros()));
    }

    @Override
    void read(State p) {
        for (var m : p.getStorageMovesList()) {
            Endpoint storage = endpoint(m.getStorage());
            moves =
                    moves.with(
                            storage.toString(),
                            new FailedOverStorage(
                                    storage,
                                    Site.ofWord(m.getServedAt()),
                                    m.getSinceMicros(),
                                    m.getWho(),
                                    m.getReason(),
                                    uuids(m.getLostList()),
                                    m.getOverMicros()));
        }
    }

    CommandReply failover(StateCommand.StorageFailover c, long now) {
        String key = c.storage().toString();
        Optional<FailedOverStorage> before = moves.get(key);
        if (before.filter(FailedOverStorage::isActive).isPresent()) {
            return before.get().servedAt() == c.servedAt()
                    ? new Done(0)
                    : refused(
                            Code.CONFLICT,
                            "Refused: storage "
                                    + c.storage()
                                    + " is served at site "
                                    + before.get().servedAt().word()
                                    + " already.",
                            "Bring it home first: holdfast storage failback " + c.storage());
        }
        List<UUID> lost = new ArrayList<>(before.map(FailedOverStorage::lost).orElse(List.of()));
        c.lost().stream().filter(id -> !lost.contains(id)).forEach(lost::add);
        moves =
                moves.with(
                        key,
                        new FailedOverStorage(
                                c.storage(), c.servedAt(), now, c.who(), c.reason(), lost, 0));
        note(
                now,
                c.who(),
                "storage lost, served at site "
                        + c.servedAt().word()
                        + ", "
                        + c.lost().size()
                        + " pieces lost: "
                        + c.reason(),
                key);
        return new Done(0);
    }

    CommandReply failback(StateCommand.StorageFailback c, long now) {
        String key = c.storage().toString();
        Optional<FailedOverStorage> before = moves.get(key);
        if (before.isEmpty()) {
            return refused(
                    Code.NOT_FOUND,
                    "Storage " + c.storage() + " is served at its own site.",
                    "Nothing needs to be done.");
        }
        FailedOverStorage move = before.get();
        if (!move.isActive()) {
            return new Done(0);
        }
        moves =
                moves.with(
                        key,
                        new FailedOverStorage(
                                move.storage(),
                                move.servedAt(),
                                move.sinceMicros(),
                                move.who(),
                                move.reason(),
                                move.lost().stream().filter(id -> !c.found().contains(id)).toList(),
                                now));
        note(now, c.who(), "storage is home again", key);
        return new Done(0);
    }
}
