package io.holdfast.node.cli.imports;

import io.holdfast.chunk.ClientKeys;
import io.holdfast.common.ErrorText;
import io.holdfast.importers.ForeignBackup;
import io.holdfast.importers.foreign.TarArchive;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.cli.enrolment.AgentEnroller;
import io.holdfast.node.cli.selection.BackupSelection;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.PagedPieceFetcher;
import io.holdfast.node.init.EscrowedClientSecrets;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Imports the foreign backups that the cluster lacks, and prints a summary. A failure does not stop the other imports. Not
 * thread-safe.
 */
final class BackupImporter {
    /** The outcome of importing one backup. */
    enum State {
        IMPORTED,
        IMPORTED_IN_PART,
        ALREADY_THERE,
        FAILED
    }

    /** @param backup the backup's id in this cluster; null if the import failed */
    record Imported(
            String origin,
            String name,
            String client,
            Moment time,
            State state,
            @Nullable UUID backup,
            @Nullable String problem) {}

    record Summary(List<Imported> backups, List<String> warnings) {}

    private final ClusterClient cluster;
    private final CommandOutput output;
    private final char[] passphrase;
    private final Map<UUID, ClientKeys> keysByClient = new HashMap<>();
    private final Map<UUID, Map<String, UUID>> importedByClient = new HashMap<>();
    private final List<Imported> results = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();

    /** @param passphrase wiped by the caller */
    BackupImporter(ClusterClient cluster, CommandOutput output, char[] passphrase) {
        this.cluster = cluster;
        this.output = output;
        this.passphrase = passphrase;
    }

    /**
     * Imports one backup, unless it was imported before.
     *
     * @param keep how long from now the backup is exempt from expiry
     * @return the backup's id in this cluster; empty if the import failed
     */
    Optional<UUID> importBackup(Resource client, ForeignBackup backup, Duration keep, @Nullable Long expiryMicros)
            throws IOException, InterruptedException {
        Map<String, UUID> byOrigin = importedByClient.computeIfAbsent(client.id(), this::fetchImported);
        UUID known = byOrigin.get(backup.origin());
        if (known != null) {
            if (TarArchive.isIdentifiedByTimeOnly(backup)) {
                warn(
                        "An archive with this --time was imported from standard input before, so this one was not read. If it is another archive, give another time.");
            }
            return recordResult(client, backup, State.ALREADY_THERE, known, "already there as " + known);
        }
        JobView job;
        try {
            job = new ImportJobDriver(cluster, output, backup)
                    .run(keysOf(client), Micros.of(Instant.now().plus(keep)), expiryMicros);
        } catch (ApiException e) {
            if (e.kind() != ApiException.Kind.USAGE) {
                throw e;
            }
            return recordResult(client, backup, State.FAILED, null, ErrorText.of(e));
        }
        if (job.state() == JobView.State.CANCELLED) {
            throw CliException.failed(
                    "The import of " + backup.name() + " has ended early: " + job.message() + ".",
                    "Run this command again; it skips what is imported.");
        }
        if (!job.state().succeeded()) {
            return recordResult(client, backup, State.FAILED, null, String.valueOf(job.message()));
        }
        boolean whole = job.state() == JobView.State.COMPLETE;
        // Report the sources: relative paths are placed under the root, which the original tool's
        // listing may not show.
        UUID id = Objects.requireNonNull(job.piece());
        byOrigin.put(backup.origin(), id);
        String sources = String.join(", ", cluster.read(api -> api.piece(id)).sources());
        return recordResult(
                client,
                backup,
                whole ? State.IMPORTED : State.IMPORTED_IN_PART,
                id,
                sources + " imported " + (whole ? "" : "in part ") + "as " + id);
    }

    /** Returns the ids of a client's backups by origin. Every catalog must answer, or a backup could be imported twice. */
    private Map<String, UUID> fetchImported(UUID client) {
        return PagedPieceFetcher.stream(client.toString(), filter -> {
                    var complete = new Requests.PieceFilter(filter.client(), filter.limit(), false, filter.until());
                    return cluster.read(api -> api.pieces(complete));
                })
                .filter(BackupSelection::exists)
                .collect(Collectors.toMap(
                        backup -> backup.optional().getOrDefault(CatalogRecord.IMPORTED, ""),
                        PieceView::piece,
                        (newer, _) -> newer,
                        HashMap::new));
    }

    private ClientKeys keysOf(Resource client) throws IOException {
        ClientKeys own = keysByClient.get(client.id());
        if (own == null) {
            if (EscrowedClientSecrets.secretFields(client).isEmpty()) {
                throw CliException.failed(
                        "Client " + client.name() + " has no keys yet.",
                        "Enrol it first: holdfast client enrol " + client.name());
            }
            own = AgentEnroller.unlockKeys(cluster, client, passphrase, false, "nothing was imported");
            keysByClient.put(client.id(), own);
        }
        return own;
    }

    private Optional<UUID> recordResult(
            Resource client, ForeignBackup backup, State state, @Nullable UUID id, String message) {
        Moment time = Moment.at(backup.time());
        results.add(new Imported(
                backup.origin(), backup.name(), client.name(), time, state, id, id == null ? message : null));
        output.note("%s  %s  %s: %s%s"
                .formatted(CliFormat.time(time), client.name(), backup.name(), id == null ? "FAILED. " : "", message));
        return Optional.ofNullable(id);
    }

    /** Reports something that could not be imported. */
    void warn(String message) {
        warnings.add(message);
        output.note(message);
    }

    /** Prints the result, with the advice if anything was imported. @return the exit code */
    int finish(String advice) {
        long imported = count(State.IMPORTED) + count(State.IMPORTED_IN_PART);
        String inPartNote =
                count(State.IMPORTED_IN_PART) == 0 ? "" : " (" + count(State.IMPORTED_IN_PART) + " in part)";
        String adviceLine = imported == 0 ? "" : "\n" + advice;
        output.result(
                new Summary(results, warnings),
                "%s imported%s, %s already there, %s failed.%s"
                        .formatted(
                                Counts.of(imported, "backup"),
                                inPartNote,
                                count(State.ALREADY_THERE),
                                count(State.FAILED),
                                adviceLine));
        if (count(State.FAILED) > 0) {
            return ExitCode.FAILED;
        }
        return count(State.IMPORTED_IN_PART) > 0 || !warnings.isEmpty() ? ExitCode.INCOMPLETE : ExitCode.DONE;
    }

    private long count(State state) {
        return results.stream().filter(one -> one.state() == state).count();
    }
}
