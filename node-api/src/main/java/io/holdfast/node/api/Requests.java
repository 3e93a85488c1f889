package io.holdfast.node.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The request types of {@link NodeApi}. An {@code operation} is a caller-chosen idempotency key: repeating a request with the same
 * id returns the first result and has no further effect.
 */
public final class Requests {
    private Requests() {}

    /**
     * A batch of configuration changes.
     *
     * @param put resources to write, each after those that it references; at most {@link #MOST_CHANGES}
     * @param delete ids of resources to delete afterwards, each before those that it references; at most as many
     */
    public record Changes(
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<ResourceView> put,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<UUID> delete) {
        public Changes {
            put = List.copyOf(put);
            delete = List.copyOf(delete);
        }
    }

    /** The maximum number of changes per request; more would occupy the leader for seconds. */
    public static final int MOST_CHANGES = 20_000;

    /**
     * A backup to be started.
     *
     * @param client name or id of a client resource
     * @param source path to back up, or a named source as {@code postgres://orders}; absent: the client's
     * @param level {@code full} or {@code incremental}
     * @param operation becomes the job's id when it is a UUIDv7 that is not taken; absent: a new one
     * @param snapshot whether to read from a snapshot even if the client is not configured to
     * @param output an identifier: the backup is refused unless it writes there; absent: wherever its client's backups go
     * @param acceptMissing whether a source that has shrunk or lost a disk is meant to be so from now on
     */
    public record Backup(
            String client,
            @Nullable String source,
            String level,
            @Nullable UUID operation,
            boolean snapshot,
            @Nullable String output,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean acceptMissing) {

        public Backup(String client, @Nullable String source, String level, @Nullable UUID operation) {
            this(client, source, level, operation, false, null, false);
        }
    }

    /**
     * A restore to be started.
     *
     * @param piece the backup to restore
     * @param targetClient name or id of the client whose agent writes it
     * @param targetPath folder there; the piece's paths are created below it. Or what a method is to make of a named
     *     source, as {@code postgres://copy}: of several, {@code from} names its folder, as {@code postgres:/orders}
     * @param from path below the piece's root: names in the target count from there; absent: the root
     * @param include paths below the piece's root; empty: everything
     * @param overwrite how to treat files that exist: {@code refuse} (a whole piece needs an empty target, chosen paths need their
     *     names at its top to be free; the default, also {@code false}), {@code never}, {@code older}, {@code changed} or
     *     {@code always} (also {@code true})
     * @param dryRun whether to only report what would be done
     * @param numericOwners whether users and groups keep the numbers of the backup; absent: they go by name
     * @param operation as in {@link Backup}
     * @param grant lets the target's agent read another client's piece ({@code ReadGrantCrypto}), in base64url; absent
     *     when the piece is its own
     * @param delete whether to remove from the target what the backup does not have
     * @param noUndo whether what is replaced or removed is given up, instead of being saved first
     * @param stateMicros which state of a continuous backup of files or of a guest is restored; absent for its last
     */
    public record Restore(
            UUID piece,
            String targetClient,
            String targetPath,
            @Nullable String from,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<String> include,
            @Nullable String overwrite,
            boolean dryRun,
            boolean numericOwners,
            @Nullable UUID operation,
            @Nullable String grant,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean delete,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean noUndo,
            @Nullable Long stateMicros) {
        public Restore {
            include = List.copyOf(include);
        }

        /** A restore that removes nothing. */
        public Restore(
                UUID piece,
                String targetClient,
                String targetPath,
                @Nullable String from,
                List<String> include,
                @Nullable String overwrite,
                boolean dryRun,
                boolean numericOwners,
                @Nullable UUID operation,
                @Nullable String grant) {
            this(
                    piece,
                    targetClient,
                    targetPath,
                    from,
                    include,
                    overwrite,
                    dryRun,
                    numericOwners,
                    operation,
                    grant,
                    false,
                    false,
                    null);
        }
    }

    /**
     * A job filter.
     *
     * @param client name or id; absent: all
     * @param state absent: all
     * @param limit maximum number of jobs, newest first
     */
    public record JobFilter(@Nullable String client, JobView.@Nullable State state, int limit) {}

    /**
     * A filter for backups.
     *
     * @param client name or id; absent: all
     * @param limit maximum number of backups, newest first
     * @param partial whether the catalogs that answer are enough; otherwise a silent one is an error
     * @param until only those that were backed up then or before, epoch microseconds; absent: all
     */
    public record PieceFilter(
            @Nullable String client,
            int limit,
            boolean partial,
            @Nullable Long until) {
        /** The maximum in one response. For more, repeat the call with {@code until} set to the oldest received. */
        public static final int MOST = 20_000;

        public PieceFilter(@Nullable String client, int limit) {
            this(client, limit, false, null);
        }
    }

    /**
     * A request to list the files of a backup.
     *
     * @param piece the backup's id
     * @param path below its root; empty: the root
     * @param recursive everything below, or one level
     * @param via name or id of the client whose agent opens it; absent: the piece's own client
     * @param grant as in {@link Restore}
     */
    public record Listing(
            UUID piece,
            String path,
            boolean recursive,
            @Nullable String via,
            @Nullable String grant) {}

    /**
     * A failover to be done at this node's site.
     *
     * @param force proceed although the active site was seen alive
     * @param operator taken from the certificate
     * @param reason why, for the audit
     * @param operation the idempotency key
     */
    public record Failover(
            boolean force,
            @FromCertificate String operator,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String reason,
            @Nullable UUID operation) {}

    /**
     * A planned switchover.
     *
     * @param to {@code local} or {@code dr}
     * @param operator taken from the certificate
     * @param reason why, for the audit
     * @param operation the idempotency key
     * @param drainSeconds how long running jobs are waited for before they are checkpointed, 0 to
     *     {@value #MAX_DRAIN_SECONDS}; absent: 60
     * @param barrierSeconds how long the other site may take to catch up, 1 to {@value #MAX_BARRIER_SECONDS}; absent: 90
     */
    public record Switchover(
            String to,
            @FromCertificate String operator,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String reason,
            @Nullable UUID operation,
            @Nullable Integer drainSeconds,
            @Nullable Integer barrierSeconds) {
        public Switchover {
            requireInRange("drain", drainSeconds, 0, MAX_DRAIN_SECONDS);
            requireInRange("barrier", barrierSeconds, 1, MAX_BARRIER_SECONDS);
        }

        private static void requireInRange(String what, @Nullable Integer seconds, int min, int max) {
            if (seconds != null && (seconds < min || seconds > max)) {
                throw ApiException.usage(
                        "A %s of %s is %s than %s, the %s that a switchover accepts; nothing was started"
                                .formatted(
                                        what,
                                        formatSeconds(seconds),
                                        seconds > max ? "longer" : "shorter",
                                        formatSeconds(seconds > max ? max : min),
                                        seconds > max ? "longest" : "shortest"),
                        "See: holdfast switchover --help");
            }
        }

        private static String formatSeconds(int seconds) {
            return seconds >= 60 && seconds % 60 == 0 ? seconds / 60 + " min" : seconds + " s";
        }
    }

    /** Longest time that a switchover waits for running jobs. */
    public static final int MAX_DRAIN_SECONDS = 900;

    /** Longest time that a switchover waits for the other site. */
    public static final int MAX_BARRIER_SECONDS = 600;

    /**
     * A request to enable or disable automatic failover.
     *
     * @param on whether to enable it
     * @param requires {@code metadata} or {@code protected-backups}; absent: as before
     * @param operator taken from the certificate
     * @param reason why, for the audit
     */
    public record AutoFailover(
            boolean on,
            @Nullable String requires,
            @FromCertificate String operator,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String reason) {}

    /**
     * A request to set the policy for writes that cannot be PROTECTED.
     *
     * @param policy {@code availability} or {@code protection}
     * @param operator taken from the certificate
     * @param reason why, for the audit
     */
    public record ChooseAckPolicy(
            String policy,
            @FromCertificate String operator,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String reason) {}

    /**
     * A rehearsal.
     *
     * @param pieces how many protected data pieces are sampled, 0 to {@value #MAX_SAMPLES}
     * @param operation becomes the report's id when it is a UUIDv7; absent: a new one
     */
    public record Rehearsal(int pieces, @Nullable UUID operation) {
        public Rehearsal {
            if (pieces < 0 || pieces > MAX_SAMPLES) {
                throw ApiException.usage(
                        "A rehearsal of " + pieces + " backups; expected 0 to " + MAX_SAMPLES,
                        "See: holdfast rehearse --help");
            }
        }
    }

    /** The maximum number of backups that one rehearsal samples. */
    public static final int MAX_SAMPLES = 100;

    /**
     * A request to apply one of a returned site's changes here.
     *
     * @param item id of the resource
     * @param oursVersion version of the resource here as it was seen; 0 when there was none
     * @param operator taken from the certificate
     */
    public record Reapply(
            UUID item,
            long oursVersion,
            @FromCertificate @Nullable String operator) {}

    /**
     * A request to sign off a reconciliation report.
     *
     * @param operator taken from the certificate
     * @param reason why, for the audit
     * @param dropRevocations true to sign although revocations of the returned site are not in force here
     */
    public record Sign(
            @FromCertificate @Nullable String operator,
            @JsonSetter(nulls = Nulls.AS_EMPTY) @Nullable String reason,
            @Nullable Boolean dropRevocations) {}

    /**
     * A request to fail a storage service over or back.
     *
     * @param device name or address of the storage's device
     * @param force proceed although its own store answers
     * @param operator taken from the certificate
     * @param reason why, for the audit
     */
    public record StorageMove(
            String device,
            boolean force,
            @FromCertificate @Nullable String operator,
            @JsonSetter(nulls = Nulls.AS_EMPTY) @Nullable String reason) {}

    /**
     * A request to verify the stores.
     *
     * @param run the verification's id; repeat the request with it to get the progress
     * @param piece the data piece that is read alone, at every store that should have it; absent: whole stores
     * @param heal whether to repair damaged or missing data from the other site
     */
    public record Verify(UUID run, @Nullable UUID piece, boolean heal) {}

    /**
     * A request to expire backups manually.
     *
     * @param pieces at most {@value #MAX_EXPIRING}
     * @param operator taken from the certificate
     * @param reason why, for the audit
     * @param unlistedOf a client whose stored but uncatalogued backups also expire
     */
    public record Expire(
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<UUID> pieces,
            @FromCertificate @Nullable String operator,
            @JsonSetter(nulls = Nulls.AS_EMPTY) @Nullable String reason,
            @Nullable String unlistedOf) {

        public Expire {
            pieces = List.copyOf(pieces);
            if (pieces.isEmpty() && unlistedOf == null || pieces.size() > MAX_EXPIRING) {
                throw ApiException.usage(
                        "An expiry of " + pieces.size() + " backups; expected 1 to " + MAX_EXPIRING,
                        "See: holdfast expire --help");
            }
        }
    }

    /** The maximum number of backups that one request expires. */
    public static final int MAX_EXPIRING = 1_000;

    /**
     * A legal hold.
     *
     * @param piece the data piece that it names; absent when it names a client
     * @param client name or id of the client whose pieces it names; absent when it names a piece
     * @param operator taken from the certificate
     * @param reason why, for the audit
     * @param operation becomes the hold's id; absent: a new one
     */
    public record Hold(
            @Nullable UUID piece,
            @Nullable String client,
            @FromCertificate @Nullable String operator,
            @JsonSetter(nulls = Nulls.AS_EMPTY) @Nullable String reason,
            @Nullable UUID operation) {}

    /**
     * A request to cancel pending expiries or hold releases.
     *
     * @param ids at most 1,000
     * @param operator who; taken from the certificate
     * @param reason for the audit
     */
    public record TakeBack(
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<UUID> ids,
            @FromCertificate @Nullable String operator,
            @JsonSetter(nulls = Nulls.AS_EMPTY) @Nullable String reason) {
        public TakeBack {
            ids = List.copyOf(ids);
            if (ids.isEmpty() || ids.size() > MAX_EXPIRING) {
                throw ApiException.usage(
                        ids.size() + " items to undelete; expected 1 to " + MAX_EXPIRING,
                        "See: holdfast undelete --help");
            }
        }
    }

    /**
     * A request to release a legal hold.
     *
     * @param hold its id
     * @param operator taken from the certificate
     * @param reason why, for the audit
     */
    public record Release(
            UUID hold,
            @FromCertificate @Nullable String operator,
            @JsonSetter(nulls = Nulls.AS_EMPTY) @Nullable String reason) {}

    /**
     * A request to declare the other site lost.
     *
     * @param site {@code local} or {@code dr}
     * @param operator taken from the certificate
     * @param reason why, for the audit
     */
    public record Abandon(
            String site,
            @FromCertificate @Nullable String operator,
            @JsonSetter(nulls = Nulls.AS_EMPTY) @Nullable String reason) {}
}
