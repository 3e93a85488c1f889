package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} that compares and downloads backups. Their client's agent decrypts them. */
public interface BrowseApi {
    /** Lists what differs between two backups of one client. */
    @Route(value = "GET /pieces/{id}/changes?since&path=&skip=0", idOf = "backup", patience = Route.Patience.LONG)
    @AllowNodes("forwards reads to the leader")
    @AllowOwners
    ChangeList changes(Comparison request);

    /** Whether an administrator has turned downloads on for a backup's client. */
    @Route(value = "GET /pieces/{id}/downloadable", idOf = "backup")
    @AllowOwners
    Downloadable downloadable(UUID id);

    /** Begins the download of a file, or of a folder as zip. The request must be signed: it is the agent's permit. */
    @Route("POST /downloads")
    @AllowOwners
    Download startDownload(DownloadRequest request);

    /** Returns the next bytes of a download. One that is not read for two minutes ends. */
    @Route(value = "GET /downloads/{id}?offset=0", idOf = "download", patience = Route.Patience.LONG)
    @AllowNodes("relays a download that it started for a user, which is how it knows the id")
    @AllowOwners
    Block readDownload(BlockRequest request);

    /**
     * Two backups to compare.
     *
     * @param since the older backup
     * @param path absolute; empty for the root of the newer one
     * @param skip how many changes were on earlier pages
     */
    record Comparison(UUID piece, UUID since, String path, int skip) {}

    /**
     * One page of changes, and the totals of all.
     *
     * @param changes in order of paths, without those of metadata alone
     * @param totals for each kind that occurs
     */
    record ChangeList(List<PathChange> changes, boolean more, List<ChangeTotal> totals) {
        /** The maximum number of changes per page. */
        public static final int MOST = 200;

        public ChangeList {
            changes = List.copyOf(changes);
            totals = List.copyOf(totals);
        }
    }

    /**
     * One entry that differs.
     *
     * @param kind {@code added}, {@code removed}, {@code changed}, or {@code damaged} for a folder that cannot be read
     * @param path absolute
     * @param bytes in the older backup if it was removed, else in the newer
     */
    record PathChange(String kind, String path, boolean folder, long bytes) {}

    /** All changes of one kind, which may also be {@code metadata}. */
    record ChangeTotal(String kind, long count, long bytes) {}

    /** Whether a backup can be downloaded. */
    record Downloadable(boolean allowed) {}

    /**
     * What to download.
     *
     * @param path below the backup's root; empty for all of it
     */
    record DownloadRequest(UUID piece, String path) {}

    /**
     * A download that has begun.
     *
     * @param name to save it under
     * @param size absent for a zip
     */
    record Download(UUID id, String name, @Nullable Long size) {}

    /**
     * The next part of a download.
     *
     * @param offset how many bytes the caller has
     */
    record BlockRequest(UUID download, long offset) {}

    /**
     * About a megabyte of a download.
     *
     * @param data in base64
     */
    record Block(String data, boolean last) {}
}
