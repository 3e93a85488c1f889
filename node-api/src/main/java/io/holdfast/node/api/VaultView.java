package io.holdfast.node.api;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A vault, as the active site's leader knows it.
 *
 * @param keep its retention
 * @param groups whose clients it takes; empty for all
 * @param locks whether object lock protects it; absent until a bucket has answered
 * @param waiting how many backups have yet to be copied
 * @param waitingSince the time of the oldest of those
 * @param sentBytes what this leader has sent to it
 * @param problem why it is not fed, or what is wrong with its content
 * @param disks what this leader has seen at its location, the last written first. Only a removable vault has several
 * @param rescued absent unless it has backups that were lost with a site
 */
public record VaultView(
        String name,
        String location,
        String keep,
        List<String> groups,
        boolean removable,
        State state,
        @Nullable Boolean locks,
        int waiting,
        @Nullable Moment waitingSince,
        long sentBytes,
        @Nullable String problem,
        List<Disk> disks,
        @Nullable Rescued rescued) {
    public VaultView {
        groups = List.copyOf(groups);
        disks = List.copyOf(disks);
    }

    /** Whether it takes the backups of a group's clients. */
    public boolean takes(String group) {
        return groups.isEmpty() || groups.contains(group);
    }

    /** When a backup was last added to a disk that this leader has seen. */
    public Optional<Moment> lastWritten() {
        return newest(Disk::written);
    }

    /** When such a disk was last found intact. */
    public Optional<Moment> lastChecked() {
        return newest(Disk::checked);
    }

    private Optional<Moment> newest(Function<Disk, @Nullable Moment> time) {
        return disks.stream()
                .flatMap(disk -> Stream.ofNullable(time.apply(disk)))
                .max(Comparator.comparingLong(Moment::micros));
    }

    /**
     * The backups that a vault has from a lost site, and that the cluster does not list.
     *
     * @param newest the id of the last of them
     * @param time of that one
     */
    public record Rescued(int backups, UUID newest, Moment time) {}

    /** What a vault's feeder is doing. */
    public enum State {
        /** The leader has not looked at it yet. */
        UNKNOWN,
        /** It is being written or checked. */
        BUSY,
        /** It has every backup that it should. A removable disk can be pulled. */
        CURRENT,
        /** No disk of a removable vault is mounted. */
        AWAY,
        /** See its problem. */
        FAILING
    }

    /**
     * A bucket, a folder or one removable disk.
     *
     * @param id the identity in its file VAULT
     * @param present whether it is at the location now
     * @param backups how many it keeps
     * @param bytes the size of its packs
     * @param written when a backup was last added
     * @param checked when its backups were last found complete, and its samples intact; absent while a fault is known
     */
    public record Disk(
            UUID id,
            boolean present,
            int backups,
            long bytes,
            @Nullable Moment written,
            @Nullable Moment checked) {}
}
