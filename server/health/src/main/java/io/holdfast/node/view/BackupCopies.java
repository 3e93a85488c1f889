package io.holdfast.node.view;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.Copies;
import io.holdfast.node.api.VaultView;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.FailedOverStorage;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Finds where backups have copies. Pure.
 *
 * @param silentSinceMicros the sites of which no node answers
 * @param vaultsKeeping the names of the vaults that are known to keep a backup
 */
public record BackupCopies(
        StateQueries queries,
        Map<Site, Long> silentSinceMicros,
        List<VaultView> vaults,
        Function<UUID, List<String>> vaultsKeeping) {

    /** @param shownProtected whether the backup may be shown as DR_PROTECTED */
    public Copies of(CatalogRecord backup, BackupFacts facts, boolean shownProtected) {
        List<String> known = new ArrayList<>();
        List<String> unknown = new ArrayList<>();
        if (!facts.isGone()) {
            sites(backup, shownProtected)
                    .forEach(site -> (silentSinceMicros.containsKey(site) ? unknown : known).add(site.word()));
        }
        List<String> keeping = vaults.isEmpty() ? List.of() : vaultsKeeping.apply(backup.piece());
        for (VaultView vault : vaults) {
            if (keeping.contains(vault.name())) {
                known.add(vault.name());
            } else if ((vault.state() == VaultView.State.UNKNOWN
                            || vault.disks().isEmpty())
                    && queries.client(backup.client())
                            .map(client -> vault.takes(client.view().group()))
                            .orElse(true)) {
                unknown.add(vault.name());
            }
        }
        return new Copies(known, unknown);
    }

    private Stream<Site> sites(CatalogRecord backup, boolean shownProtected) {
        ClusterState state = queries.state();
        Optional<Site> only = state.failedOverStorages().stream()
                .filter(lost -> lost.isActive()
                        && lost.storage()
                                .equals(Identifier.parse(backup.location()).endpoint()))
                .map(FailedOverStorage::servedAt)
                .findFirst()
                .or(() -> shownProtected ? Optional.empty() : Optional.of(siteOfUnprotected(backup)));
        return Stream.of(Site.LOCAL, Site.DR)
                .filter(site -> only.orElse(site) == site)
                .filter(site -> !state.isAbandoned(site) && (site == Site.LOCAL || !state.hasOneSite()))
                .filter(site -> state.expiry(backup.piece())
                        .filter(expiry -> expiry.isExpiredAt(site))
                        .isEmpty());
    }

    /** It is at the active site, unless a failover has left it behind or one site alone keeps it. */
    private Site siteOfUnprotected(CatalogRecord backup) {
        ClusterState state = queries.state();
        return StateQueries.jobIdOf(backup)
                .flatMap(state::job)
                .filter(job -> job.isUnprotectedPiece() && !state.isOtherSiteLost())
                .filter(job -> job.recovered()
                        || state.lossLedger().stream()
                                .anyMatch(loss -> loss.job().equals(job.id())))
                .map(job -> job.epoch().site())
                .or(() -> queries.onlySiteKeeping(backup.piece()))
                .orElse(queries.activeSite());
    }
}
