package io.holdfast.agent.disk;

import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.piece.StateSeries;
import io.holdfast.agent.stream.StreamBackup;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.common.ErrorText;
import io.holdfast.standard.ClientResource;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The states of one guest, for one continuous job. A moment at which the guest cannot be read as it is gets none. */
final class GuestFollower implements StateSeries.Follower, AutoCloseable {
    /** A state that was taken later would have writes from long after its moment. */
    private static final Duration MAX_LOCK_WAIT = Duration.ofSeconds(3);

    private final Path home;
    private final String name;
    private final Set<String> skipped;
    private final Method.Backup backup;
    private final JobStorage storage;
    private final JobMonitor log;

    private @Nullable FollowedGuest followed;

    /** Held until the state is stored, so that a backup that has waited can build on it. */
    private Optional<GuestLock> lock = Optional.empty();

    private boolean storageLacksChunks;
    private String lastGap = "";

    GuestFollower(
            Path home, String name, Set<String> skipped, Method.Backup backup, JobStorage storage, JobMonitor log) {
        this.home = home;
        this.name = name;
        this.skipped = skipped;
        this.backup = backup;
        this.storage = storage;
        this.log = log;
    }

    @Override
    public Optional<StateSeries.State> read(Instant moment, PieceWriter writer) throws IOException {
        LibvirtHost host = new LibvirtHost(home);
        String uuid = host.requireGuestUuid(name);
        FollowedGuest guest = new FollowedGuest(home, uuid);
        followed = guest;
        guest.touch();
        String run = host.virsh("domid", uuid);
        try {
            boolean isOff = !run.matches("\\d+");
            if (!isOff) {
                awaitTurn(host, uuid, writer.monitor());
            }
            List<ChunkId> bases = bases(guest);
            PieceWriter.Tree tree = StreamBackup.sendState(
                    backup,
                    dump -> new GuestState(host, home, uuid, dump, bases, log).add(skipped, isOff),
                    writer,
                    storage);
            requireSameRun(host, uuid, run);
            lastGap = "";
            return Optional.of(new StateSeries.State(tree, Map.of()));
        } catch (IOException e) {
            close();
            if (!(e instanceof GuestState.Unknown) && host.virsh("domid", uuid).equals(run)) {
                throw e;
            }
            String gap = e instanceof GuestState.Unknown ? ErrorText.of(e) : GuestState.STARTED_OR_STOPPED;
            if (!gap.equals(lastGap)) {
                log.say("libvirt", "no state is taken, because " + gap);
            }
            lastGap = gap;
            return Optional.empty();
        }
    }

    private void awaitTurn(LibvirtHost host, String uuid, JobMonitor monitor) throws IOException {
        if (GuestPower.isBooting(host, uuid)) {
            throw new GuestState.Unknown("the guest is booting");
        }
        lock = GuestLock.tryAcquire(uuid, MAX_LOCK_WAIT, monitor);
        if (lock.isEmpty()) {
            throw new GuestState.Unknown("a backup is reading the guest");
        }
    }

    /** libvirt gives a guest a new id at each start. */
    private static void requireSameRun(LibvirtHost host, String uuid, String run) throws IOException {
        if (!host.virsh("domid", uuid).equals(run)) {
            throw new GuestState.Unknown(GuestState.STARTED_OR_STOPPED);
        }
    }

    /** The pieces that a state may build on, with the newest state first. */
    private List<ChunkId> bases(FollowedGuest guest) throws IOException {
        List<ChunkId> ordered = WireCodec.chunkIds(backup.order().getBefore(), ClientResource.MOST_SOURCES);
        return storageLacksChunks
                ? List.of()
                : Stream.concat(guest.newestPiece().stream(), ordered.stream())
                        .distinct()
                        .toList();
    }

    @Override
    public void onStored(PieceHeader piece) {
        storageLacksChunks = false;
        try {
            Objects.requireNonNull(followed).setNewestPiece(piece.id());
        } catch (IOException e) {
            throw new UncheckedIOException(e); // every later state would be read in full
        } finally {
            close();
        }
    }

    @Override
    public void onLacking(PieceWriter.Lacking lost) {
        log.warn("The storage lacks chunks, so the next state builds on no earlier one");
        storageLacksChunks = true;
        close();
    }

    /** Ends this job's turn, if it has one. */
    @Override
    public void close() {
        lock.ifPresent(GuestLock::close);
        lock = Optional.empty();
    }
}
