package io.holdfast.node.api;

import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Source;
import java.util.List;

/** A client that receives a part of another client's backup gets the key to all of it, which needs the user's acceptance. Pure. */
public final class BackupSharing {
    private BackupSharing() {}

    /**
     * Whether a restore leaves out anything of the backup.
     *
     * @param from the folder to restore, relative to the backup's root; empty for the root
     * @param include the paths to restore, absolute or relative to that root; empty for all of {@code from}
     */
    public static boolean isPart(PieceView backup, String from, List<String> include) {
        List<String> chosen = (include.isEmpty() ? List.of(from) : include)
                .stream().map(path -> absolute(backup.root(), path)).toList();
        return !chosen.contains(backup.root())
                && !backup.facts().sources().stream()
                        .map(Source::path)
                        .allMatch(source -> chosen.stream().anyMatch(path -> ClientResource.isIn(source, path)));
    }

    private static String absolute(String root, String path) {
        return path.isEmpty() ? root : path.startsWith("/") ? path : root.replaceFirst("/$", "") + "/" + path;
    }

    /** @param acceptance the option or field that accepts it */
    public static ApiException refusal(String receiver, String acceptance) {
        return ApiException.refused(
                "Client %s would get the key to all of this backup, not only to the part that you chose; nothing was restored."
                        .formatted(receiver),
                "Restore it to its own client, and copy it. Or accept that with %s.".formatted(acceptance));
    }
}
