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
    PersistentMap<String, FailedOverStorage> failoversByAddress = PersistentMap.empty();

    StorageFailoverSection(StateSections sections) {
        super(sections);
    }

    @Override
    void write(State.Builder builder) {
        for (FailedOverStorage m : failoversByAddress.valueList()) {
            builder.addStorageMovesBuilder()
                    .setStorage(endpoint(m.storage()))
                    .setServedAt(m.servedAt().word())
                    .setSinceMicros(m.sinceMicros())
                    .setWho(m.who())
                    .setReason(m.reason())
                    .addAllLost(m.lost().stream().map(StateValueCodec::uuid).toList())
                    .setOverMicros(m.overMicros());
        }
    }

    @Override
    void read(State proto) {
        for (var m : proto.getStorageMovesList()) {
            Endpoint storage = endpoint(m.getStorage());
            failoversByAddress = failoversByAddress.with(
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

    CommandReply failover(StateCommand.StorageFailover command, long nowMicros) {
        String key = command.storage().toString();
        Optional<FailedOverStorage> before = failoversByAddress.get(key);
        if (before.filter(FailedOverStorage::isActive).isPresent()) {
            return before.get().servedAt() == command.servedAt()
                    ? new Done(0)
                    : refused(
                            Code.CONFLICT,
                            "Refused: storage %s is served at site %s already."
                                    .formatted(
                                            command.storage(),
                                            before.get().servedAt().word()),
                            "Bring it home first: holdfast storage failback " + command.storage());
        }
        List<UUID> lost = new ArrayList<>(before.map(FailedOverStorage::lost).orElse(List.of()));
        command.lost().stream().filter(id -> !lost.contains(id)).forEach(lost::add);
        failoversByAddress = failoversByAddress.with(
                key,
                new FailedOverStorage(
                        command.storage(), command.servedAt(), nowMicros, command.who(), command.reason(), lost, 0));
        recordNote(
                nowMicros,
                command.who(),
                "storage lost, served at site %s, %s pieces lost: %s"
                        .formatted(command.servedAt().word(), command.lost().size(), command.reason()),
                key);
        return new Done(0);
    }

    CommandReply failback(StateCommand.StorageFailback command, long nowMicros) {
        String key = command.storage().toString();
        Optional<FailedOverStorage> before = failoversByAddress.get(key);
        if (before.isEmpty()) {
            return refused(
                    Code.NOT_FOUND,
                    "Storage " + command.storage() + " is served at its own site.",
                    "Nothing needs to be done.");
        }
        FailedOverStorage move = before.get();
        if (!move.isActive()) {
            return new Done(0);
        }
        failoversByAddress = failoversByAddress.with(
                key,
                new FailedOverStorage(
                        move.storage(),
                        move.servedAt(),
                        move.sinceMicros(),
                        move.who(),
                        move.reason(),
                        move.lost().stream()
                                .filter(id -> !command.found().contains(id))
                                .toList(),
                        nowMicros));
        recordNote(nowMicros, command.who(), "storage is home again", key);
        return new Done(0);
    }
}
