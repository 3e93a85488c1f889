package io.holdfast.agent.service;

import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.MethodRegistry;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.agent.stream.UndoFolder;
import io.holdfast.chunk.Omission;
import io.holdfast.common.PathEscaper;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Json;
import io.holdfast.standard.Source;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Saves what a restore would replace or remove. It fails where an ordinary backup would warn of an omission, since the restore
 * would then destroy what is omitted.
 */
record UndoCopyBackup(Method.Transfer transfer) implements Method.Transfer {
    /** The only stream of a copy whose data stays on the machine. */
    private static final String ASIDE_STREAM = "kept-on-the-machine.json";

    /** @param backup its input is the restore's target, so it may have parameters that only a target has */
    static UndoCopyBackup of(Method.Backup backup, MethodRegistry methods, Path home) {
        Identifier target = backup.input();
        Method method = methods.findByName(Source.of(target).map(Source::word).orElse(Source.FILES))
                .orElseGet(() -> methods.forSource(target));
        Identifier input = target.withParams(target.params().stream()
                .filter(param -> method.sourceParameters().takes(param)
                        || !method.targetParameters().takes(param))
                .toList());
        Method.Backup reading =
                new Method.Backup(input, backup.piece(), backup.keys(), false, backup.epoch(), backup.order());
        UndoFolder folder = UndoFolder.of(home, WireCodec.uuid(backup.order().getUndoOf(), "job id"));
        return new UndoCopyBackup((storage, monitor) -> {
            Optional<byte[]> aside =
                    folder.aside().map(fields -> Json.strings(fields).print().getBytes(StandardCharsets.UTF_8));
            return (aside.isPresent()
                            ? StreamMethod.transfer(reading, dump -> dump.add(ASIDE_STREAM, aside.get()))
                            : methods.forSource(input).source(reading))
                    .run(storage, monitor);
        });
    }

    @Override
    public Outcome.Builder run(JobStorage storage, JobMonitor monitor) throws IOException {
        Outcome.Builder outcome = transfer.run(storage, monitor);
        List<Omission> omissions = monitor.omissions().list();
        if (!omissions.isEmpty()) {
            Omission first = omissions.getFirst();
            throw new JobFailed((first.path().isEmpty()
                            ? ""
                            : PathEscaper.of(first.path().getBytes(StandardCharsets.ISO_8859_1)) + ": ")
                    + first.reason());
        }
        return outcome;
    }
}
