package io.holdfast.node.api;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Describes vaults alike for the command line, the console and reports. Pure. */
public final class VaultText {

    private VaultText() {}

    /** How far a vault is, as in {@code 4 min behind} or {@code last written 6 days ago}. */
    public static String progress(VaultView vault, Instant now) {
        Optional<String> behind = Optional.ofNullable(vault.waitingSince()).map(since -> age(since, now) + " behind");
        return switch (vault.state()) {
            case UNKNOWN -> "unknown";
            case FAILING -> "FAILING";
            case BUSY -> behind.orElse("busy");
            case CURRENT -> vault.removable() ? "current, can be pulled" : "current";
            case AWAY ->
                vault.disks().isEmpty()
                        ? "away, last written unknown"
                        : vault.lastWritten()
                                .map(at -> "last written " + age(at, now) + " ago")
                                .orElse("away, never written");
        };
    }

    /** Points to the backups that were lost with a site, and that a vault still has. */
    public static Optional<String> rescued(VaultView vault) {
        return Optional.ofNullable(vault.rescued())
                .map(rescued ->
                        "Vault %s has %s that this site lacks, the newest of %s. Next: holdfast extract %s --store %s"
                                .formatted(
                                        vault.name(),
                                        Counts.of(rescued.backups(), "backup"),
                                        rescued.time().iso(),
                                        rescued.newest(),
                                        vault.location()));
    }

    /** Whether object lock protects a vault. */
    public static String lock(VaultView vault) {
        Boolean locks = vault.locks();
        return locks == null ? "lock unknown" : locks ? "locked" : "cannot lock";
    }

    /** Progress and lock, as in {@code 4 min behind, locked}. */
    public static String summary(VaultView vault, Instant now) {
        return progress(vault, now) + ", " + lock(vault);
    }

    /** Returns a line like {@code local, dr, offsite (4 min behind); shelf last written 6 days ago (cannot lock)}. */
    public static String copies(StatusView status, Instant now) {
        List<String> present = new ArrayList<>(Stream.of("local", "dr")
                .filter(site ->
                        status.members().stream().anyMatch(node -> node.site().equals(site)))
                .map(site -> site + siteRemark(status, site))
                .toList());
        StringBuilder away = new StringBuilder();
        for (VaultView vault : Objects.requireNonNullElse(status.vaults(), List.<VaultView>of())) {
            List<String> remarks = new ArrayList<>();
            boolean isAway = vault.state() == VaultView.State.AWAY;
            if (!isAway && (vault.state() != VaultView.State.CURRENT || vault.removable())) {
                remarks.add(progress(vault, now));
            }
            if (!vault.groups().isEmpty()) {
                remarks.add("only " + String.join(" and ", vault.groups()));
            }
            if (!Objects.equals(vault.locks(), true)) {
                remarks.add(lock(vault));
            }
            String suffix = remarks.isEmpty() ? "" : " (" + String.join(", ", remarks) + ")";
            if (isAway) {
                away.append("; %s %s%s".formatted(vault.name(), progress(vault, now), suffix));
            } else {
                present.add(vault.name() + suffix);
            }
        }
        return String.join(", ", present) + away;
    }

    private static String siteRemark(StatusView status, String site) {
        if (status.stores().stream().noneMatch(store -> store.site().equals(site) && store.reachable())) {
            return " (no answer)";
        }
        return site.equals(status.activeSite()) || status.unprotectedPieces() == 0
                ? ""
                : " (" + Counts.of(status.unprotectedPieces(), "backup") + " behind)";
    }

    private static String age(Moment since, Instant now) {
        Duration age = Duration.between(since.toInstant(), now);
        return age.toDays() > 1
                ? age.toDays() + " days"
                : age.toHours() > 1 ? age.toHours() + " hours" : Math.max(1, age.toMinutes()) + " min";
    }
}
