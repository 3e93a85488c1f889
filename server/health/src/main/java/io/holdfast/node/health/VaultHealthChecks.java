package io.holdfast.node.health;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Copies;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.VaultView;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.schedule.BackupStartTimes;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.node.view.BackupCopies;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Micros;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** The {@link HealthChecks} for vaults, and for the number of copies. Only the active site's leader knows their facts. Pure. */
public final class VaultHealthChecks {

    /** A backup should have all its copies after this time. */
    private static final Duration MAX_LAG = Duration.ofHours(6);

    /** A weekly change of disks may be a day late. */
    private static final Duration MAX_UNWRITTEN = Duration.ofDays(8);

    /** A shorter silence of the other site is an outage, which {@link Fact.AtRisk} reports. */
    private static final Duration SITE_LOST_AFTER = Duration.ofHours(1);

    private VaultHealthChecks() {}

    /** @param isProtected whether a job's backup may be shown as DR_PROTECTED */
    public static List<Fact> facts(BackupCopies copies, Predicate<JobRecord> isProtected, long nowMicros) {
        StateQueries queries = copies.queries();
        List<Fact> facts = new ArrayList<>();
        for (VaultView vault : copies.vaults()) {
            queries.state()
                    .resource(Resource.Type.VAULT, vault.name())
                    .map(stored ->
                            BackupStartTimes.addedMicros(stored.resource().id()))
                    .flatMap(added -> failing(vault).or(() -> behind(vault, added, nowMicros)))
                    .ifPresent(facts::add);
        }
        oneCopy(copies, nowMicros).ifPresent(facts::add);
        boolean isAsked = queries.state().resources(Resource.Type.POLICY).stream()
                .anyMatch(policy -> policy.resource().info().containsKey(PolicyResource.COPIES));
        if (isAsked) {
            queries.clients()
                    .forEach(client ->
                            fewCopies(copies, client, isProtected, nowMicros).ifPresent(facts::add));
        }
        return facts;
    }

    /** A failing vault is BUSY during each new try, and keeps its problem until one succeeds. */
    private static Optional<Fact> failing(VaultView vault) {
        return vault.problem() == null
                ? Optional.empty()
                : Optional.of(Fact.stated(
                        "vault-fails",
                        "vault " + vault.name(),
                        "Vault %s is failing: %s"
                                .formatted(
                                        vault.name(),
                                        String.valueOf(vault.problem()).replaceFirst("\\.$", "")),
                        "holdfast vault show " + vault.name()));
    }

    private static Optional<Fact> behind(VaultView vault, long addedMicros, long nowMicros) {
        Moment oldest = vault.waitingSince();
        if (oldest == null || vault.state() == VaultView.State.UNKNOWN) {
            return Optional.empty();
        }
        // A new vault finds old backups waiting.
        Optional<Long> written = vault.lastWritten().map(Moment::micros);
        long since = Math.max(addedMicros, vault.removable() ? written.orElse(0L) : oldest.micros());
        if (nowMicros - since <= Micros.of(vault.removable() ? MAX_UNWRITTEN : MAX_LAG)) {
            return Optional.empty();
        }
        String how = !vault.removable()
                ? "is " + HealthChecks.formatDuration(nowMicros - oldest.micros()) + " behind"
                : written.map(at -> "has not been written since " + HealthChecks.formatTime(at))
                        .orElse("was last written at a time unknown to this leader");
        return Optional.of(Fact.stated(
                "vault-behind",
                "vault " + vault.name(),
                "Vault %s %s, and %s%s"
                        .formatted(
                                vault.name(),
                                how,
                                Counts.of(vault.waiting(), "backup waits", "backups wait"),
                                vault.state() == VaultView.State.AWAY ? ". Mount a disk at " + vault.location() : ""),
                "holdfast vault show " + vault.name()));
    }

    /** A cluster of one site has chosen that, and has a note in its status instead. */
    private static Optional<Fact> oneCopy(BackupCopies copies, long nowMicros) {
        StateQueries queries = copies.queries();
        ClusterState state = queries.state();
        Site other = queries.activeSite().peer();
        boolean isLost = state.isAbandoned(other)
                || nowMicros - copies.silentSinceMicros().getOrDefault(other, nowMicros) > Micros.of(SITE_LOST_AFTER);
        if (state.hasOneSite() || !isLost) {
            return Optional.empty();
        }
        List<VaultView> current = copies.vaults().stream()
                .filter(vault -> mayBeCurrent(vault, nowMicros))
                .toList();
        long exposed = queries.clients().stream()
                .filter(client -> state.lastGoodBackupMicros(client.id()).isPresent())
                .filter(client -> current.stream()
                        .noneMatch(vault -> vault.takes(client.view().group())))
                .count();
        return exposed == 0
                ? Optional.empty()
                : Optional.of(Fact.stated(
                        "one-copy",
                        "cluster",
                        "Backups of %s have one copy: site %s is lost, and no vault of theirs is current"
                                .formatted(Counts.of(exposed, "client"), other.word()),
                        copies.vaults().isEmpty() ? "holdfast vault add --help" : "holdfast vault list"));
    }

    /** A vault is UNKNOWN only for a moment after a change of leader, which must raise no alert. */
    private static boolean mayBeCurrent(VaultView vault, long nowMicros) {
        Moment oldest = vault.waitingSince();
        return switch (vault.state()) {
            case CURRENT, UNKNOWN -> true;
            case FAILING -> false;
            case BUSY, AWAY ->
                vault.disks().stream().anyMatch(disk -> disk.backups() > 0)
                        && (oldest == null || nowMicros - oldest.micros() <= Micros.of(MAX_LAG));
        };
    }

    /** A copy that is unknown may exist, so it raises no alert here: a silent site and a vault that is behind have their own. */
    private static Optional<Fact> fewCopies(
            BackupCopies copies, Client client, Predicate<JobRecord> isProtected, long nowMicros) {
        ClusterState state = copies.queries().state();
        int wanted;
        try {
            wanted = copies.queries().policy(client).copies().orElse(0);
        } catch (ApiException _) {
            return Optional.empty(); // its group or policy is gone, which is reported elsewhere
        }
        if (wanted == 0 || client.view().retired()) {
            return Optional.empty();
        }
        return state.jobsOf(client.id()).stream()
                .filter(job -> job.isLiveBackup() && job.isGoodBackup() && !job.isExpired())
                .filter(job -> nowMicros - job.endedMicros() > Micros.of(MAX_LAG))
                .findFirst()
                .flatMap(job -> {
                    CatalogRecord row = job.row().orElseThrow();
                    Copies found = copies.of(row, BackupFactsReader.of(state, row), isProtected.test(job));
                    return found.known().size() + found.unknown().size() >= wanted
                            ? Optional.empty()
                            : Optional.of(Fact.stated(
                                    "few-copies",
                                    "client " + client.name(),
                                    "The backup of client %s from %s has %d of the %d copies that its policy asks for: %s"
                                            .formatted(
                                                    client.name(),
                                                    HealthChecks.formatTime(job.openedMicros()),
                                                    found.known().size(),
                                                    wanted,
                                                    found.words()),
                                    "holdfast vault list"));
                });
    }
}
