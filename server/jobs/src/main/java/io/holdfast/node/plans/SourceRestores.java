package io.holdfast.node.plans;

import io.holdfast.node.api.PlanRun;
import io.holdfast.node.jobs.JobMachine;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.MachineFiles;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.standard.SourceKind;
import io.holdfast.standard.WalSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Builds the restores of a source to its own place, on either machine of its client. Pure. */
final class SourceRestores {

    private SourceRestores() {}

    /** Why a source is restored. */
    enum Purpose {
        /** Updates a warm copy, unless others have written to it. */
        WARM,
        /** Updates a warm copy, whatever is there. */
        WARM_OVERWRITE,
        /** Makes the machine ready for service. */
        RECOVER,
        /** The dry run of {@link #RECOVER}. */
        PREVIEW,
        /** Starts the data in a scratch server or an isolated guest, for a source that {@link #isTestable}. */
        TEST,
        /** Like {@link #RECOVER} in a test's copy of the machine, and like {@link #PREVIEW} for all else. */
        ISOLATED;

        /** The purpose of a run's restore. A test only previews what cannot be started in isolation. */
        static Purpose of(PlanRun run, PlanRun.Task task) {
            if (task.kind() == PlanRun.Kind.PREVIEW || run.request().dryRun()) {
                return PREVIEW;
            }
            if (run.changesClients()) {
                return RECOVER;
            }
            if (IsolationRules.isIsolated(run, task)) {
                return ISOLATED;
            }
            return isTestable(task.subject()) ? TEST : PREVIEW;
        }
    }

    /**
     * The sources that a plan or a warm stand-in restores one by one: none lies in another. A pattern stays if there is nothing
     * else, so that its client fails like any other that has no backup.
     */
    static List<String> sourcesOf(StateQueries queries, Client client) {
        List<String> listed = client.view().separateSources();
        List<String> expanded = FoundGuests.expand(queries.state(), client, listed);
        return expanded.isEmpty() ? listed : expanded;
    }

    private static Optional<SourceKind> kindOf(String source) {
        return Source.isNamed(source) ? SourceKind.of(Source.parse(source).method()) : Optional.empty();
    }

    /** Whether a backup of the client's present data is neither suspect nor bad. */
    static boolean isClean(ClusterState state, Client client) {
        return BackupMarks.of(state, client.id()).isCleanAt(Long.MAX_VALUE);
    }

    static boolean isGuest(String source) {
        return kindOf(source).equals(Optional.of(SourceKind.LIBVIRT));
    }

    static boolean isDisk(String source) {
        return kindOf(source).equals(Optional.of(SourceKind.DISK));
    }

    static boolean isWarmable(String source) {
        return (!Source.isNamed(source) && !MachineFiles.areIn(source))
                || WalSource.isBase(source)
                || isGuest(source)
                || isDisk(source);
    }

    static boolean isTestable(String source) {
        return kindOf(source).filter(SourceKind::hasLoadCheck).isPresent();
    }

    /** An untrusted SQLite file is only copied. */
    static boolean needsTrust(String source) {
        return isTestable(source) && !kindOf(source).equals(Optional.of(SourceKind.SQLITE));
    }

    /** A test's copy of a machine has neither its devices nor its network. */
    static boolean fitsIsolation(String source) {
        return !Source.isNamed(source)
                || (isTestable(source) && !isGuest(source))
                || kindOf(source).equals(Optional.of(SourceKind.EXEC));
    }

    /** How a source is written for a purpose. The caller adds what its operator has allowed. */
    static RestoreSpec spec(String source, Purpose purpose) {
        RestoreSpec place = RestoreSpec.to(source);
        boolean isFiles = place.writesFiles();
        RestoreSpec spec = place.with(Flag.IN_PLACE, isFiles);
        return switch (purpose) {
            // Turning on a warm stand-in counts as vouching for its dumps.
            case WARM, WARM_OVERWRITE ->
                spec.with(Flag.WARM)
                        .with(Flag.TRUSTED, !isFiles)
                        .withOverwrite(purpose == Purpose.WARM ? Overwrite.REFUSE : Overwrite.ALWAYS);
            case TEST -> spec.with(Flag.TEST);
            case RECOVER, PREVIEW, ISOLATED ->
                spec.withOverwrite(isFiles ? Overwrite.CHANGED : Overwrite.ALWAYS)
                        .with(Flag.DELETE, isFiles)
                        .with(Flag.START, isGuest(source))
                        .with(Flag.DRY_RUN, purpose != Purpose.RECOVER)
                        .with(Flag.NO_UNDO, purpose == Purpose.ISOLATED);
        };
    }

    /** Vouches for a dump. The method for files does not know the word. */
    static RestoreSpec trusted(RestoreSpec spec) {
        return spec.with(Flag.TRUSTED, !spec.writesFiles());
    }

    /** Spares the writes of others in a warm copy. A database or guest needs no guard, since its restore keeps such files. */
    static RestoreSpec guarded(RestoreSpec spec) {
        return spec.with(Flag.GUARDED, !Source.isNamed(spec.target()) || isDisk(spec.target()));
    }

    /** @param machine the site of the machine that receives it */
    static StateCommand.JobOpened open(
            StateQueries queries,
            Client client,
            Site machine,
            RecoveryPoint point,
            RestoreSpec spec,
            UUID id,
            List<Identifier.Param> inputParams) {
        CatalogRecord backup = point.backup();
        String source = point.source();
        String from = Continuous.isOf(backup)
                ? ""
                : Source.path(source).substring(backup.root().length()).replaceFirst("^/", "");
        Job job = JobPlanner.restore(
                backup, client, spec.withPaths(from, List.of()).withUntil(point.until()), id);
        job = JobPlanner.withInputParam(job, Identifier.keyValue(RestoreSpec.SOURCE_PARAM, source));
        List<Identifier.Param> params = new ArrayList<>(inputParams);
        point.checkpoint()
                .ifPresent(header -> params.add(Identifier.keyValue(RestoreSpec.CHECKPOINT_PARAM, header.toString())));
        if (spec.has(Flag.WARM) && Continuous.isOf(backup)) {
            params.add(Identifier.keyValue(RestoreSpec.AS_OF_PARAM, Long.toString(point.micros() / 1_000_000)));
        }
        for (Identifier.Param param : params) {
            job = JobPlanner.withInputParam(job, param);
        }
        if (machine != MachinesInService.addressedMachine(client.view(), queries.activeSite())) {
            job = JobMachine.restoreOnOtherMachine(job);
        }
        String level = spec.has(Flag.WARM) ? Flag.WARM.word() : spec.has(Flag.TEST) ? Flag.TEST.word() : "";
        return new StateCommand.JobOpened(job, "restore", client.id(), level);
    }

    /** Whether a job updates a warm copy of this source. */
    static boolean isWarmUpdateOf(JobRecord job, String source) {
        if (!job.isRestore() || !job.level().equals(Flag.WARM.word())) {
            return false;
        }
        return job.input().param(RestoreSpec.SOURCE_PARAM).equals(Optional.of(source));
    }
}
