package io.holdfast.agent.service;

import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.common.PathBytes;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Source;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Keeps an agent's keys out of its backups. Whoever could read one backup would otherwise read all, also after a key rotation. */
final class IdentityExclusion {
    private IdentityExclusion() {}

    /** Returns the order with an exclude for each of its folders that contains {@code identity}. */
    static BackupOrder addTo(BackupOrder order, Identifier input, Path identity) {
        BackupOrder.Builder safe = order.toBuilder();
        try {
            Path keys = identity.toRealPath();
            for (String folder : folders(input)) {
                Path source = PathBytes.path(folder.getBytes(StandardCharsets.UTF_8));
                if (!Files.exists(source)) {
                    continue;
                }
                Path real = source.toRealPath();
                if (real.startsWith(keys)) {
                    throw RpcErrors.refused(
                            "Refused source " + folder + ": this agent's keys are in no backup",
                            "Remove it from the client's sources. A replaced machine is enrolled again");
                }
                if (keys.startsWith(real)) {
                    safe.addExclude(BackupRules.literalPattern(
                            source.resolve(real.relativize(keys)).toString()));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return safe.build();
    }

    private static List<String> folders(Identifier input) {
        List<String> several = Source.several(input);
        return (several.isEmpty() ? List.of(Source.place(input)) : several)
                .stream().filter(source -> source.startsWith("/")).toList();
    }
}
