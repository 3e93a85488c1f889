package io.holdfast.agent.database;

import io.holdfast.agent.disk.LibvirtMethod;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.DumpCheck;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.common.ErrorText;
import io.holdfast.common.LogSanitizer;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Source;
import io.holdfast.standard.SourceKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * Verifies, for a rehearsal or restore test, that a backup's dumps load into a scratch server. If none can be started on this
 * machine, the result says that only the bytes were verified, and why.
 *
 * @param home the agent's folder
 */
public record DumpLoadCheck(Path home) {
    private static final List<String> CHECKABLE_METHODS = Stream.of(SourceKind.values())
            .filter(SourceKind::hasLoadCheck)
            .map(SourceKind::method)
            .toList();
    private static final Duration WATCH_INTERVAL = Duration.ofMillis(200);
    private static final int MAX_MESSAGE_CHARS = 600;

    /**
     * Checks each dump of a backup.
     *
     * @param restored the folder where the whole backup was restored and verified
     * @param fromOtherClient such a backup's manifests are not read in this process (ADR 40)
     */
    public List<DumpCheck> run(PieceReader piece, Path restored, boolean fromOtherClient, JobMonitor job)
            throws IOException {
        List<DumpCheck> checks = new ArrayList<>();
        String root = piece.header().record().dataPiece();
        for (String source :
                Source.isNamed(root) ? List.of(root) : root.equals("/") ? sourcesIn(restored) : List.<String>of()) {
            if (CHECKABLE_METHODS.stream().anyMatch(method -> source.startsWith(method + "://"))) {
                DumpCheck.Builder check = fromOtherClient
                        ? bytesOnlyResult("It is another client's backup")
                        : check(piece, Source.parse(source), source.equals(root) ? "" : Source.path(source), job);
                checks.add(check.setSource(source).build());
            }
        }
        return checks;
    }

    private static List<String> sourcesIn(Path restored) throws IOException {
        List<String> sources = new ArrayList<>();
        for (String method : CHECKABLE_METHODS) {
            Path folder = restored.resolve(method + ":");
            if (Files.isDirectory(folder, LinkOption.NOFOLLOW_LINKS)) {
                try (Stream<Path> dumps = Files.list(folder)) {
                    dumps.limit(ClientResource.MOST_SOURCES)
                            .sorted()
                            .forEach(dump ->
                                    Source.at("/" + restored.relativize(dump)).ifPresent(sources::add));
                }
            }
        }
        return sources;
    }

    private DumpCheck.Builder check(PieceReader piece, Source source, String path, JobMonitor job) {
        JobMonitor monitor = new JobMonitor((_, _, _) -> {});
        if (source.method().equals("libvirt")) {
            return checkGuest(piece, path, monitor);
        }
        try {
            return loadIntoScratchServer(piece, source, path, job);
        } catch (IOException e) {
            return bytesOnlyResult(ErrorText.of(e));
        }
    }

    /**
     * Loads one dump, and discards it.
     *
     * @throws JobFailed if this machine cannot run a scratch server for it, which says nothing about the dump
     */
    DumpCheck.Builder loadIntoScratchServer(PieceReader piece, Source source, String path, JobMonitor job)
            throws IOException {
        // A separate monitor keeps the scratch server's warnings, such as missing roles, out of the
        // job.
        JobMonitor monitor = new JobMonitor((_, _, _) -> {});
        AtomicReference<String> stopReason = new AtomicReference<>("");
        try {
            DatabaseConnectionConfig server = settings(source);
            if (!server.allowsScratchServer()) {
                throw new JobFailed("Scratch servers are switched off in " + server.file());
            }
            if (DatabaseConnectionConfig.userIfRoot("root").isEmpty()) {
                throw new JobFailed("Only an agent that runs as root can confine a scratch server");
            }
            StoredDump stored = StoredDump.forScratchServer(piece, path, monitor);
            try (ScratchFolder folder = new ScratchFolder(server, ExternalProgram.of("sh"), monitor);
                    ScratchSandbox sandbox = new ScratchSandbox(server, folder, monitor)) {
                Thread watch = Thread.ofVirtual()
                        .name("scratch-watch")
                        .start(() -> watchLoad(folder, job, monitor, stopReason));
                try {
                    return load(ScratchServerLauncher.start(sandbox, source, stored));
                } finally {
                    watch.interrupt();
                }
            }
        } catch (CancellationException e) {
            job.checkCancelled();
            throw new JobFailed(String.valueOf(stopReason.get()));
        }
    }

    /** The VM is not started: it would need the original's memory, and could take over its work. */
    private DumpCheck.Builder checkGuest(PieceReader piece, String path, JobMonitor monitor) {
        String reason;
        try {
            List<String> missing =
                    LibvirtMethod.missingRequirements(home, StoredDump.forScratchServer(piece, path, monitor));
            if (missing.isEmpty()) {
                return result(
                        DumpCheck.Result.HOST_FITS,
                        "the disks were read, and this host has what the guest needs. It was not started");
            }
            reason = "it lacks " + String.join(", ", missing);
        } catch (IOException e) {
            reason = ErrorText.of(e);
        }
        return result(
                DumpCheck.Result.BYTES_ONLY, "the disks were read, but this host could not start the guest: " + reason);
    }

    /** Returns the settings of the source's server, or else of the default server, which may be all that a stand-in has. */
    private DatabaseConnectionConfig settings(Source source) throws IOException {
        boolean isBase = source.method().matches("pgbase|pgwal");
        String kind = isBase ? PgClientRunner.KIND : source.method();
        try {
            return isBase
                    ? DatabaseConnectionConfig.forServer(home, kind, source.what())
                    : DatabaseConnectionConfig.of(home, kind, source.identifier(Endpoint.of("localhost", 1), "READ"));
        } catch (JobFailed unknown) {
            return DatabaseConnectionConfig.forServer(home, kind, DatabaseConnectionConfig.DEFAULT_SERVER);
        }
    }

    /** Stops a load when its job is cancelled, and before it fills the disk. */
    private static void watchLoad(
            ScratchFolder folder, JobMonitor job, JobMonitor load, AtomicReference<String> stopReason) {
        try {
            while (!job.isCancelled()) {
                folder.requireSpace();
                Thread.sleep(WATCH_INTERVAL);
            }
        } catch (IOException e) {
            stopReason.set(ErrorText.of(e));
        } catch (InterruptedException e) {
            // The load has ended.
        }
        load.cancel();
    }

    /** An object may fail only because it needs what the real server has, such as another database. */
    private static DumpCheck.Builder load(ScratchServerLauncher.Loader loader) throws IOException {
        try {
            try {
                loader.load(false);
                return result(DumpCheck.Result.LOADED, "loaded into a scratch server");
            } catch (ObjectFailed e) {
                loader.load(true);
                return result(
                        DumpCheck.Result.LOADED_IN_PART,
                        "loaded into a scratch server only with skip-failed. Without it: " + e.getMessage());
            }
        } catch (JobFailed e) {
            return result(DumpCheck.Result.FAILED, "does not load into a scratch server. " + e.getMessage());
        }
    }

    private static DumpCheck.Builder bytesOnlyResult(String reason) {
        return result(DumpCheck.Result.BYTES_ONLY, "the dump was read, but it was not loaded into a server. " + reason);
    }

    private static DumpCheck.Builder result(DumpCheck.Result result, String text) {
        return DumpCheck.newBuilder().setResult(result).setText(LogSanitizer.of(text, MAX_MESSAGE_CHARS));
    }
}
