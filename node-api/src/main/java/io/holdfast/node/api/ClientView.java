package io.holdfast.node.api;

import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.WalSource;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The backup status of a client.
 *
 * @param id of its resource
 * @param name of its resource
 * @param lastBackup when the newest good backup began; absent: there never was one
 * @param nextBackup when its schedule starts the next one; absent: none will be started
 * @param idle why its schedule starts none while this site is active; absent when it does
 * @param rpo its compliance with the RPO of its policy; absent without one
 * @param rto its compliance with the RTO of its policy; absent without one
 * @param quota its compliance with its quota; absent without one
 * @param facts a summary of its resource, for lists
 * @param connected whether a roaming client's agent has a connection to the leader; absent for other clients
 * @param wal of each source that is protected continuously; absent if there is none
 * @param refused why the leader refuses a roaming client's agent; absent if it does not
 */
public record ClientView(
        UUID id,
        String name,
        @Nullable Moment lastBackup,
        @Nullable Moment nextBackup,
        @Nullable String idle,
        @Nullable Rpo rpo,
        @Nullable Rto rto,
        @Nullable Quota quota,
        Facts facts,
        @Nullable Boolean connected,
        @Nullable List<Wal> wal,
        @Nullable String refused) {

    public ClientView withConnected(boolean isConnected) {
        return new ClientView(id, name, lastBackup, nextBackup, idle, rpo, rto, quota, facts, isConnected, wal, null);
    }

    /** Returns a copy for a roaming client whose agent is refused for the given reason. */
    public ClientView withRefused(String reason) {
        return new ClientView(id, name, lastBackup, nextBackup, idle, rpo, rto, quota, facts, false, wal, reason);
    }

    public ClientView withWal(List<Wal> shipped) {
        return new ClientView(
                id, name, lastBackup, nextBackup, idle, rpo, rto, quota, facts, connected, shipped, refused);
    }

    /** Returns {@link #wal}, or an empty list if it is absent. */
    public List<Wal> continuous() {
        return wal == null ? List.of() : wal;
    }

    /** {@link #connected}, for display. */
    public String roamingWords() {
        if (refused != null) {
            return "roaming, refused";
        }
        return Boolean.TRUE.equals(connected) ? "roaming, connected" : "roaming, away";
    }

    /**
     * How far the continuous protection of one source is behind.
     *
     * @param source as {@code pgbase://main} or {@code /srv/www}
     * @param storedSeconds the age of the newest moment that can be restored at the active site; absent: there is none
     * @param protectedSeconds the same at the other site; absent: none is known there
     * @param problem why nothing is stored now; absent while it is
     * @param listing whether the last checkpoint of an interrupted job has yet to be listed as a backup; absent unless the leader answers
     */
    public record Wal(
            String source,
            @Nullable Double storedSeconds,
            @Nullable Double protectedSeconds,
            @Nullable String problem,
            @Nullable Boolean listing) {

        /** A site that is further behind may be gone for good. */
        private static final int MAX_USUAL_DELAY_SECONDS = 15;

        /** Names the source in a list of a client's settings. */
        public String title() {
            return (WalSource.isBase(source) ? "WAL of " : "Changes of ") + source;
        }

        /** Formats the lag for a table cell, such as {@code 4 s}. */
        public String brief() {
            if (storedSeconds == null) {
                return "not shipped";
            }
            return (problem == null ? "" : "STOPPED, ")
                    + (protectedSeconds == null
                            ? formatSeconds(storedSeconds) + " at one site"
                            : formatSeconds(protectedSeconds));
        }

        /** Describes the lag and any problem in a sentence. */
        public String words() {
            return lagWords()
                    + (listing == null && problem == null ? ". Only the leader knows whether it is still shipped" : "");
        }

        private String lagWords() {
            if (storedSeconds == null) {
                return "none is stored" + (problem == null ? " yet" : ": " + problem);
            }
            return "losing the machine would cost at most "
                    + formatSeconds(storedSeconds)
                    + (protectedSeconds == null
                            ? "; none is known to be at another site"
                            : ", and losing the site " + formatSeconds(protectedSeconds))
                    + (protectedSeconds != null && protectedSeconds > storedSeconds + MAX_USUAL_DELAY_SECONDS
                            ? ", or all if the other site is lost too"
                            : "")
                    + (problem == null ? "" : ". Stopped: " + problem);
        }

        private static String formatSeconds(double seconds) {
            long whole = (long) Math.ceil(seconds);
            return whole < 120 ? whole + " s" : whole < 7200 ? whole / 60 + " min" : whole / 3600 + " h";
        }
    }

    /**
     * A client's upload quota for 30 days.
     *
     * @param bytes the limit
     * @param sent the bytes uploaded by finished backups
     * @param since the start of the counted period
     */
    public record Quota(long bytes, long sent, Moment since) {
        /** For display: {@code 120 GB of 500 GB}. */
        public String words() {
            return Sizes.of(sent) + " of " + Sizes.of(bytes);
        }
    }

    /**
     * A summary of a client's resource, without its keys; about a tenth of the size.
     *
     * @param sources with commas between them; {@code retired} for a client that is no longer backed up
     * @param drAddress absent when it has none
     * @param revoked whether it was revoked, and none of its agents has joined since
     */
    public record Facts(
            String group,
            String sources,
            String address,
            @Nullable String drAddress,
            boolean critical,
            String owner,
            boolean revoked) {
        public static Facts of(ClientResource client, boolean revoked) {
            return new Facts(
                    client.group(),
                    client.retired() ? "retired" : client.sourcesText(),
                    client.address().toString(),
                    client.drAddress().map(Endpoint::toString).orElse(null),
                    client.critical(),
                    client.owner(),
                    revoked);
        }
    }

    /**
     * Compliance with the recovery point objective.
     *
     * @param target the objective, such as {@code 3h}
     * @param seconds the period whose changes would be lost now
     * @param held whether the target is met
     * @param takes the duration of recent backups, in seconds; 0 if unknown
     * @param problem why the target cannot be met; absent when it can
     */
    public record Rpo(
            String target,
            double seconds,
            boolean held,
            double takes,
            @Nullable String problem) {}

    /**
     * Compliance with the recovery time objective. All but the target is absent until a restore has been measured.
     *
     * @param target the objective, such as {@code 1h}
     * @param seconds the estimated duration of restoring the newest good backup
     * @param measured when the measured restore began
     * @param held whether the target is met
     */
    public record Rto(
            String target,
            @Nullable Double seconds,
            @Nullable Moment measured,
            @Nullable Boolean held) {}
}
