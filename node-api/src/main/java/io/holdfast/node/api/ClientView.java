package io.holdfast.node.api;

import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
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
 * @param facts a summary of its resource, for lists; absent from an older node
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
        @Nullable Facts facts) {
    /** One without facts. */
    public ClientView(
            UUID id,
            String name,
            @Nullable Moment lastBackup,
            @Nullable Moment nextBackup,
            @Nullable String idle,
            @Nullable Rpo rpo,
            @Nullable Rto rto,
            @Nullable Quota quota) {
        this(id, name, lastBackup, nextBackup, idle, rpo, rto, quota, null);
    }

    /**
     * A client's upload quota for 30 days.
     *
     * @param bytes that it may send
     * @param sent by its backups that have ended
     * @param since from when that is counted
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
     * @param sources with commas between them; {@code retired} for a client that is backed up no more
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
        /** Those of a client. */
        public static Facts of(ClientResource client, boolean revoked) {
            return new Facts(
                    client.group(),
                    client.retired() ? "retired" : String.join(", ", client.sources()),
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
     * @param target as people write it: {@code 3h}
     * @param seconds the period whose changes would be lost now
     * @param held whether that is no more than the target
     * @param takes seconds that its backups took lately; 0 when none is known
     * @param problem why the target cannot be met; absent when it can
     */
    public record Rpo(
            String target, double seconds, boolean held, double takes, @Nullable String problem) {}

    /**
     * Compliance with the recovery time objective.
     *
     * @param target as people write it: {@code 1h}
     * @param seconds that a restore of the newest good backup would take, as a restore has measured it; absent: none has
     * @param measured when that one began
     * @param held whether it takes no longer than the target; absent where nothing was measured
     */
    public record Rto(
            String target,
            @Nullable Double seconds,
            @Nullable Moment measured,
            @Nullable Boolean held) {}
}
