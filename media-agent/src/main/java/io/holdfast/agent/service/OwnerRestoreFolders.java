package io.holdfast.agent.service;

import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.agent.child.ChildProcessJobRunner;
import io.holdfast.agent.database.DumpLoadCheck;
import io.holdfast.agent.disk.LibvirtMethod;
import io.holdfast.agent.files.RestoreSpaceBudget;
import io.holdfast.agent.files.RestoreVerifier;
import io.holdfast.agent.files.TreeRemoval;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.DumpCheck;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.stream.HookRunner;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Source;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the folders of restores that data owners request (output {@code copy:test} or {@code copy:files}). A copy never fills its
 * disk, and is deleted when another is created a week or more later; a test is deleted by the client's next test. Only folders that
 * this agent created and recorded are deleted.
 *
 * <p>A test is read back and compared with its piece, its databases are loaded, and its guests are booted. If its output has {@code program:NAME}, the
 * {@link HookRunner} runs that hook for each step, named in {@code HOLDFAST_STEP}: {@code prepare} before anything is written,
 * {@code start} after a successful comparison, and {@code remove} before deletion. Thread-safe.
 */
final class OwnerRestoreFolders {
    static final Duration RETENTION = Duration.ofDays(7);

    private static final Logger log = LoggerFactory.getLogger(OwnerRestoreFolders.class);
    private static final Duration HOOK_TIMEOUT = Duration.ofHours(1);
    private static final String TEST_KIND = "test";

    private final Path home;
    private final Path recordsDir;
    private final HookRunner hooks;
    private final DumpLoadCheck dumpLoadCheck;
    private final ChildProcessJobRunner childRunner;
    private final Supplier<ClientKeys> keys;
    private final InstantSource clock;

    /** Serializes restores, since each relies on the free space that it measured at its start. */
    private final Semaphore restorePermit = new Semaphore(1, true);

    /**
     * A restored folder.
     *
     * @param source the storage location of the client's pieces, which is the same for all tests of a client
     * @param program the test hook; may be empty
     * @param parentInode identifies the parent folder, in case its path is later redirected
     */
    private record Copy(
            UUID job,
            String kind,
            String source,
            String target,
            String program,
            long createdMillis,
            String parentInode) {
        static Copy parse(String text) {
            JsonView json = Json.parse(text).view();
            return new Copy(
                    json.uuid("job"),
                    json.string("kind"),
                    json.string("of"),
                    json.string("target"),
                    json.string("program"),
                    Long.parseLong(json.string("made")),
                    json.string("inode"));
        }

        byte[] encode() {
            return Json.strings(Map.of(
                            "job",
                            job.toString(),
                            "kind",
                            kind,
                            "of",
                            source,
                            "target",
                            target,
                            "program",
                            program,
                            "made",
                            Long.toString(createdMillis),
                            "inode",
                            parentInode))
                    .print()
                    .getBytes(StandardCharsets.UTF_8);
        }

        boolean isTest() {
            return kind.equals(TEST_KIND);
        }
    }

    OwnerRestoreFolders(MediaAgentService.Options options, ChildProcessJobRunner childRunner) {
        this.childRunner = childRunner;
        this.home = options.dataDir();
        this.dumpLoadCheck = new DumpLoadCheck(options.dataDir());
        this.recordsDir = options.dataDir().resolve("copies");
        this.hooks = new HookRunner(options.dataDir().resolve("hooks"), "agent", "owner's test program");
        this.keys = options.keys();
        this.clock = options.clock();
    }

    /** Adds folder management and verification to an owner's restore. Returns any other restore unchanged. */
    Method.Transfer wrap(Identifier input, Method.Restore restore, Method.Transfer transfer) {
        Optional<String> kind = restore.output().param("copy");
        if (kind.isEmpty()) {
            return transfer;
        }
        if (restore.order().getDryRun()) {
            return (storage, monitor) -> {
                checkPreconditions(restore.output());
                return transfer.run(storage, monitor);
            };
        }
        return (storage, monitor) -> {
            acquirePermit(monitor);
            try {
                long startNanos = System.nanoTime();
                Copy copy = registerCopy(kind.get(), input, restore, monitor);
                return restoreAndVerify(copy, restore, transfer, storage, monitor, startNanos);
            } finally {
                restorePermit.release();
            }
        };
    }

    private void acquirePermit(JobMonitor monitor) {
        while (!Uninterruptibles.tryAcquireUninterruptibly(restorePermit, Duration.ofMillis(200))) {
            monitor.checkCancelled();
        }
    }

    /** Refuses the restore, even in a dry run, if the target exists or its parent folder or hook is missing. */
    private void checkPreconditions(Identifier output) throws IOException {
        Path target = Path.of(output.location());
        Path parent = Objects.requireNonNullElse(target.getParent(), target);
        if (!Files.isDirectory(parent)) {
            throw JobFailed.refusal("The folder for copies, " + parent + ", does not exist; nothing was restored");
        }
        if (!Files.notExists(target, LinkOption.NOFOLLOW_LINKS)) {
            throw JobFailed.refusal(
                    "A copy needs a new folder, and %s already exists; nothing was restored".formatted(target));
        }
        Optional<String> program = output.param("program");
        if (program.isPresent()) {
            hooks.requireAllowed(program.get());
        }
    }

    /** Deletes obsolete copies, and records the new folder before it is created. */
    private Copy registerCopy(String kind, Identifier input, Method.Restore restore, JobMonitor monitor)
            throws IOException {
        checkPreconditions(restore.output());
        Path target = Path.of(restore.output().location());
        Path parent = Objects.requireNonNullElse(target.getParent(), target);
        Copy copy = new Copy(
                restore.job(),
                kind,
                input.location(),
                target.toString(),
                restore.output().param("program").orElse(""),
                clock.millis(),
                inode(parent));

        for (Copy old : listCopies()) {
            if (copy.createdMillis() - old.createdMillis() > RETENTION.toMillis()
                    || (copy.isTest() && old.isTest() && old.source().equals(copy.source()))) {
                remove(old, monitor);
            }
        }
        DurableFile.write(recordFile(copy), copy.encode());
        return copy;
    }

    private Outcome.Builder restoreAndVerify(
            Copy copy,
            Method.Restore restore,
            Method.Transfer transfer,
            JobStorage storage,
            JobMonitor monitor,
            long startNanos)
            throws IOException {
        Path target = Path.of(copy.target());
        Outcome.Builder outcome;
        long worked;
        try {
            runHook(copy, "prepare", monitor);
            // The program may have mounted a disk there.
            Path disk = Files.isDirectory(target) ? target : Objects.requireNonNull(target.getParent());
            monitor.allowRoom(RestoreSpaceBudget.of(disk).bytes(), RestoreSpaceBudget.reserveCheck(disk));
            long from = System.nanoTime();
            outcome = transfer.run(storage, monitor);
            worked = System.nanoTime() - from;
        } catch (IOException | RuntimeException e) {
            remove(copy, monitor);
            throw e;
        }
        if (copy.isTest() && outcome.getState() != Outcome.State.FAILED) {
            monitor.phase("compare");
            int before = monitor.errors();
            if (restore.order().hasGrant()) {
                childRunner.compare(keys.get(), restore, target, storage, monitor);
            } else {
                RestoreVerifier.logDifferences(keys.get(), restore.key(), restore.header(), target, storage, monitor);
            }
            if (monitor.errors() > before) {
                return outcome.setState(Outcome.State.FAILED)
                        .setMessage("What was restored differs from the backup; the job's log names each path");
            }
            loadDumps(restore, target, storage, monitor, outcome);
            monitor.phase("program");
            runHook(copy, "start", monitor);
        }
        return outcome.setAsideMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos - worked));
    }

    /** Test-loads each database dump and logs the result. A dump that does not load fails the test. */
    private void loadDumps(
            Method.Restore restore, Path target, JobStorage storage, JobMonitor monitor, Outcome.Builder outcome)
            throws IOException {
        monitor.phase("load");
        int warningsBefore = monitor.warnings();
        try (PieceReader piece = PieceReader.open(storage, restore.key(), restore.header())) {
            for (DumpCheck dump :
                    dumpLoadCheck.run(piece, target, restore.order().hasGrant(), monitor)) {
                switch (dump.getResult()) {
                    case FAILED -> throw new JobFailed(dump.getSource() + " " + dump.getText());
                    case LOADED_IN_PART -> monitor.warn(dump.getSource() + " " + dump.getText());
                    case HOST_FITS -> bootGuest(piece, dump.getSource(), restore, target, monitor);
                    default -> monitor.say(dump.getSource(), dump.getText());
                }
            }
        }
        if (monitor.warnings() > warningsBefore) {
            outcome.setState(Outcome.State.COMPLETED_WITH_WARNINGS).setWarnings(monitor.warnings());
        }
    }

    /** Boots a guest in isolation, and leaves its screen in the test's folder. A guest that does not boot fails the test. */
    private void bootGuest(PieceReader piece, String source, Method.Restore restore, Path target, JobMonitor monitor)
            throws IOException {
        String path = source.equals(piece.header().record().dataPiece()) ? "" : Source.path(source);
        String name = Source.parse(source).what();
        StoredDump stored = StoredDump.forCheck(piece, path, monitor, restore.order());
        try {
            monitor.say(source, LibvirtMethod.bootTest(home, stored, name));
        } catch (JobFailed e) {
            if (e.reason() != EndReason.REFUSED) {
                throw e;
            }
            monitor.warn(source + " was compared, but not booted. " + e.getMessage());
        } finally {
            if (stored.screen().isPresent()) {
                DurableFile.write(
                        target.resolve(name.replace('/', '_') + "-screen.png"),
                        stored.screen().get());
            }
        }
    }

    private void runHook(Copy copy, String step, JobMonitor monitor) throws IOException {
        if (!copy.program().isEmpty()) {
            hooks.run(
                    copy.program(),
                    HOOK_TIMEOUT,
                    Map.of(
                            "HOLDFAST_STEP",
                            step,
                            "HOLDFAST_JOB",
                            copy.job().toString(),
                            "HOLDFAST_TARGET",
                            copy.target()),
                    monitor,
                    !step.equals("remove"));
        }
    }

    /** Deletes a copy, unless its {@code remove} hook fails: something may still be mounted in the folder. */
    private void remove(Copy copy, JobMonitor monitor) {
        try {
            // Keep the hook's output out of the job's log: an earlier test may be another owner's.
            runHook(copy, "remove", new JobMonitor((_, who, what) -> log.info("{}: {}", who, what)));
            Path target = Path.of(copy.target());
            Path parent = Objects.requireNonNull(target.getParent());
            if (Files.isDirectory(parent) && inode(parent).equals(copy.parentInode())) {
                TreeRemoval.remove(target);
            }
            Files.delete(recordFile(copy));
        } catch (IOException e) {
            log.warn("Cannot delete the copy in {}: {}", copy.target(), e.getMessage());
            monitor.warn("The copy in %s could not be removed; the agent's own log says why".formatted(copy.target()));
        }
    }

    private static String inode(Path folder) throws IOException {
        return Files.getAttribute(folder, "unix:ino") + " " + folder.toRealPath();
    }

    private Path recordFile(Copy copy) {
        return recordsDir.resolve(copy.job() + ".json");
    }

    private List<Copy> listCopies() throws IOException {
        List<Copy> all = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(Files.createDirectories(recordsDir), "*.json")) {
            for (Path file : files) {
                try {
                    all.add(Copy.parse(Files.readString(file)));
                } catch (FormatException | NumberFormatException e) {
                    log.warn("{} cannot be read, so its copy is not deleted: {}", file, e.getMessage());
                }
            }
        }
        return all;
    }
}
