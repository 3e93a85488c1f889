package io.holdfast.agent.database;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.DumpCheck;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Source;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Adds the flag {@link Flag#TEST} to a database method's targets. Such a restore loads the dump into a scratch server, and
 * never reaches the target. The sandbox confines the dump, so it need not be trusted.
 *
 * @param home the agent's folder
 */
record ScratchTestMethod(StreamMethod method, Path home) implements StreamMethod {
    @Override
    public String name() {
        return method.name();
    }

    @Override
    public String version() {
        return method.version();
    }

    @Override
    public Parameters sourceParameters() {
        return method.sourceParameters();
    }

    @Override
    public Parameters targetParameters() {
        return method.targetParameters().and(List.of(Flag.TEST.word()), List.of());
    }

    @Override
    public Dumper dump(Identifier input) {
        return method.dump(input);
    }

    @Override
    public Loader load(Identifier output) {
        return method.load(output);
    }

    @Override
    public void discardAside(Map<String, String> aside, JobMonitor monitor) throws IOException {
        method.discardAside(aside, monitor);
    }

    @Override
    public Transfer source(Backup backup) {
        return method.source(backup);
    }

    @Override
    public Transfer follow(Backup backup) {
        return method.follow(backup);
    }

    @Override
    public Transfer target(Restore restore) {
        Transfer real = method.target(restore); // also validates the order of a test
        if (!Flag.TEST.isIn(restore.output())) {
            return real;
        }
        return (storage, monitor) -> {
            monitor.phase("load into a scratch server");
            try (PieceReader piece =
                    PieceReader.open(storage, restore.key(), restore.header(), monitor::checkCancelled)) {
                String message = test(restore, piece, monitor);
                return Outcome.newBuilder()
                        .setState(
                                monitor.warnings() > 0
                                        ? Outcome.State.COMPLETED_WITH_WARNINGS
                                        : Outcome.State.COMPLETED)
                        .setMessage(message)
                        .setWarnings(monitor.warnings());
            }
        };
    }

    private String test(Restore restore, PieceReader piece, JobMonitor monitor) throws IOException {
        Source target = Source.of(restore.output()).orElseThrow();
        String subject = "The backup for %s://%s".formatted(target.method(), target.what());
        String path = restore.order().getFrom();
        // A missing dump or moment is the order's fault, and not this machine's.
        var _ = PitrLogs.baseDump(
                StoredDump.forScratchServer(piece, path, monitor), PitrLogs.targetTime(restore.output()));
        if (restore.order().getDryRun()) {
            return subject + " would be loaded into a scratch server";
        }
        DumpCheck.Builder check;
        try {
            check = new DumpLoadCheck(home).loadIntoScratchServer(piece, target, path, monitor);
        } catch (JobFailed noServer) {
            return warn(subject + " was not tested. " + noServer.getMessage(), monitor);
        }
        return switch (check.getResult()) {
            case LOADED -> subject + " was " + check.getText();
            case LOADED_IN_PART -> warn(subject + " was " + check.getText(), monitor);
            default -> throw new JobFailed(subject + " " + check.getText());
        };
    }

    private static String warn(String message, JobMonitor monitor) {
        monitor.warn(message);
        return message;
    }
}
