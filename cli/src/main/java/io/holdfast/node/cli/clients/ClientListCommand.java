package io.holdfast.node.cli.clients;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.standard.Resource;
import io.holdfast.standard.WalSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** Lists clients. */
@Command(
        name = "list",
        description = "List the clients with their last good and next scheduled backup.",
        footer = {"", "Example: holdfast client list --json"})
public final class ClientListCommand extends ApiCommand {
    /**
     * One row of the listing: a client's resource and backup status.
     *
     * @param idle why no backup is scheduled
     */
    private record Listed(
            @JsonUnwrapped ResourceView client,
            @Nullable Moment lastBackup,
            @Nullable Moment nextBackup,
            @Nullable String idle,
            ClientView.@Nullable Rpo rpo,
            ClientView.@Nullable Rto rto,
            ClientView.@Nullable Quota quota,
            boolean revoked,
            @Nullable Boolean connected,
            @Nullable List<ClientView.Wal> wal,
            @Nullable String refused) {
        static Listed of(ResourceView client, Optional<ClientView> backups) {
            return new Listed(
                    client,
                    backups.map(ClientView::lastBackup).orElse(null),
                    backups.map(ClientView::nextBackup).orElse(null),
                    backups.map(ClientView::idle).orElse(null),
                    backups.map(ClientView::rpo).orElse(null),
                    backups.map(ClientView::rto).orElse(null),
                    backups.map(ClientView::quota).orElse(null),
                    backups.map(ClientView::facts)
                            .filter(ClientView.Facts::revoked)
                            .isPresent(),
                    backups.map(ClientView::connected).orElse(null),
                    backups.map(ClientView::wal).orElse(null),
                    backups.map(ClientView::refused).orElse(null));
        }
    }

    /** Formats the RPO target and the current exposure: {@code 3h, now 25 m}. */
    public static String formatRpo(ClientView.Rpo rpo) {
        return rpo.target()
                + (rpo.held() ? ", now " : " MISSED, now ")
                + CliFormat.seconds(rpo.seconds())
                + (rpo.problem() == null ? "" : ": " + rpo.problem());
    }

    /** Formats the RTO target and the measured restore time: {@code 1h, takes 12 m}. */
    public static String formatRto(ClientView.Rto rto) {
        return rto.target()
                + (rto.seconds() == null
                        ? ", not measured"
                        : (Boolean.TRUE.equals(rto.held()) ? ", takes " : " MISSED, takes ")
                                + CliFormat.seconds(rto.seconds()));
    }

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        List<ClientView> all = cluster.read(api -> api.clients());
        if (!output.isJson()) {
            output.result(all, formatTable(all));
            return ExitCode.DONE;
        }
        Map<UUID, ClientView> backups = new HashMap<>();
        all.forEach(c -> backups.put(c.id(), c));
        List<Listed> clients = cluster.resources(Resource.Type.CLIENT).stream()
                .map(r -> Listed.of(r, Optional.ofNullable(backups.get(r.id()))))
                .toList();
        output.result(clients, "");
        return ExitCode.DONE;
    }

    private static String rpoCell(ClientView client) {
        String cell = Stream.concat(
                        Stream.ofNullable(client.rpo()).map(ClientListCommand::formatRpo),
                        client.continuous().stream()
                                .map(wal ->
                                        (WalSource.isBase(wal.source()) ? "WAL" : wal.source()) + " " + wal.brief()))
                .collect(Collectors.joining("; "));
        return cell.isEmpty() ? "-" : cell;
    }

    private static String formatTable(List<ClientView> clients) {
        CliFormat.Table table = new CliFormat.Table(
                "CLIENT",
                "LAST BACKUP",
                "NEXT BACKUP",
                "RPO",
                "RTO",
                "GROUP",
                "SOURCE",
                "ADDRESS",
                "DR ADDRESS",
                "CATEGORY",
                "OWNER");
        for (ClientView listed : clients) {
            ClientView.Facts client = listed.facts();
            table.row(
                    listed.name() + (client.revoked() ? " (revoked)" : ""),
                    listed.lastBackup() == null ? "never" : CliFormat.time(listed.lastBackup()),
                    listed.nextBackup() == null ? "none" : CliFormat.time(listed.nextBackup()),
                    rpoCell(listed),
                    listed.rto() == null ? "-" : formatRto(listed.rto()),
                    client.group(),
                    client.sources(),
                    listed.connected() == null ? client.address() : listed.roamingWords(),
                    Objects.requireNonNullElse(client.drAddress(), "-"),
                    client.critical() ? "critical" : "non-critical",
                    client.owner());
        }
        return table.toStringOr("No clients yet. Add one: holdfast client add --help");
    }
}
