package io.holdfast.node.vaults;

import io.holdfast.chunk.folder.VaultBackup;
import io.holdfast.chunk.folder.VaultContents;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.VaultView;
import io.holdfast.standard.VaultResource;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * What a feeder knows of its vault. Pure.
 *
 * @param present the disk that is at the vault's location
 * @param waitingSince the time of the oldest backup that has yet to be copied
 */
record VaultStatus(
        VaultView.State state,
        Optional<String> problem,
        Optional<Boolean> locks,
        List<VaultContents> disks,
        Optional<UUID> present,
        int waiting,
        Optional<Instant> waitingSince) {
    static final VaultStatus UNKNOWN = new VaultStatus(
            VaultView.State.UNKNOWN,
            Optional.empty(),
            Optional.empty(),
            List.of(),
            Optional.empty(),
            0,
            Optional.empty());

    /** The problem stays while the work is tried again. */
    VaultStatus with(VaultView.State next) {
        return new VaultStatus(next, problem, locks, disks, present, waiting, waitingSince);
    }

    VaultStatus with(VaultView.State next, Optional<String> why) {
        return new VaultStatus(next, why, locks, disks, present, waiting, waitingSince);
    }

    VaultStatus failing(String why) {
        return with(VaultView.State.FAILING, Optional.of(why));
    }

    VaultStatus withDisks(List<VaultContents> all) {
        return new VaultStatus(state, problem, locks, all, present, waiting, waitingSince);
    }

    List<VaultContents> disksBut(UUID id) {
        return disks.stream().filter(disk -> !disk.id().equals(id)).toList();
    }

    /** Only a removable vault has other disks than the present one. */
    VaultStatus present(VaultResource vault, VaultContents contents, boolean hasLocks) {
        List<VaultContents> others = vault.removable() ? disksBut(contents.id()) : List.of();
        return new VaultStatus(
                state,
                problem,
                Optional.of(hasLocks),
                Stream.concat(Stream.of(contents), others.stream()).toList(),
                Optional.of(contents.id()),
                waiting,
                waitingSince);
    }

    /** The location has no marker. */
    VaultStatus absent(VaultResource vault) {
        VaultStatus none = new VaultStatus(
                VaultView.State.AWAY, Optional.empty(), locks, disks, Optional.empty(), waiting, waitingSince);
        return vault.removable()
                ? none
                : none.withDisks(List.of())
                        .failing(
                                "There is no vault at %s. Mount it; or, to begin a new one there: holdfast vault prepare %s"
                                        .formatted(vault.location(), vault.name()));
    }

    VaultStatus waitingFor(List<VaultBackup> backups) {
        return new VaultStatus(
                state,
                problem,
                locks,
                disks,
                present,
                backups.size(),
                backups.stream().map(VaultBackup::time).min(Comparator.naturalOrder()));
    }

    /** The status after a round that has ended without an error. */
    VaultStatus settled(int uncopied) {
        VaultContents disk = disks.getFirst();
        Set<UUID> incomplete = disk.incomplete();
        if (!incomplete.isEmpty()) {
            return failing("%s in it lack chunks that this site does not have either, such as %s"
                    .formatted(Counts.of(incomplete.size(), "backup"), Collections.min(incomplete)));
        }
        if (disk.unreadablePacks() > 0) {
            return failing("The headers of backups in %s cannot be read, so no space is freed"
                    .formatted(Counts.of(disk.unreadablePacks(), "pack")));
        }
        if (disk.vanishedPacks() > 0) {
            return failing(
                    "The backups in %s have vanished from it. It has those again that the cluster still lists. The next check ends this message"
                            .formatted(Counts.of(disk.vanishedPacks(), "pack")));
        }
        return uncopied == 0
                ? with(VaultView.State.CURRENT, Optional.empty())
                : failing("This site's stores do not give all chunks of %s. See: holdfast verify --heal"
                        .formatted(Counts.of(uncopied, "backup")));
    }

    boolean keeps(UUID backup) {
        return disks.stream().anyMatch(disk -> disk.backups().containsKey(backup));
    }

    /** A disk that this leader does not have before it may have been cleared by the other site, once a backup's date has passed. */
    boolean surelyKeeps(UUID backup, Instant now) {
        return disks.stream()
                .anyMatch(disk -> disk.backups().containsKey(backup)
                        && (present.equals(Optional.of(disk.id()))
                                || disk.backups().getOrDefault(backup, now).isAfter(now)));
    }

    VaultView view(VaultResource vault, long sentBytes, Optional<VaultView.Rescued> rescued) {
        return new VaultView(
                vault.name(),
                vault.location(),
                vault.keep().toString(),
                vault.groups(),
                vault.removable(),
                state,
                vault.bucket().isEmpty() ? Boolean.FALSE : locks.orElse(null),
                waiting,
                waitingSince.map(Moment::at).orElse(null),
                sentBytes,
                problem.orElse(null),
                disks.stream()
                        .sorted(Comparator.comparing(
                                        (VaultContents disk) -> disk.written().orElse(Instant.EPOCH))
                                .reversed())
                        .map(disk -> new VaultView.Disk(
                                disk.id(),
                                present.equals(Optional.of(disk.id())),
                                disk.backups().size(),
                                disk.bytes(),
                                disk.written().map(Moment::at).orElse(null),
                                disk.checked()
                                        .filter(_ -> disk.isIntact())
                                        .map(Moment::at)
                                        .orElse(null)))
                        .toList(),
                rescued.orElse(null));
    }
}
