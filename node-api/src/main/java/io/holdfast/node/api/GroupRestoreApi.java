package io.holdfast.node.api;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.holdfast.standard.TagRule;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link NodeApi} that restores reference devices' settings to a whole group as one job. The job is in the cluster
 * state, so the next leader resumes it, at either site.
 */
public interface GroupRestoreApi {
    /** Stores the job as PREPARED, without contacting any device. Idempotent by id. */
    @Route(value = "POST /group-restores", patience = Route.Patience.LONG)
    Saved<GroupRestore> prepareGroupRestore(GroupPlan plan);

    /** Starts a job that the caller has prepared. Except for a dry run, it is subject to two-person approval. */
    @Route("POST /group-restores/start")
    Saved<GroupRestore> startGroupRestore(GroupStart start);

    /** Cancels a group restore. Devices that already have the new settings keep them. */
    @Route(value = "POST /group-restores/{id}/cancel", idOf = "group restore")
    Saved<GroupRestore> cancelGroupRestore(UUID id);

    /** Lists group restores, newest first, without their devices. */
    @Route("GET /group-restores")
    List<GroupRestore> groupRestores();

    /** Returns one group restore, with each device's result. */
    @Route(value = "GET /group-restores/{id}", idOf = "group restore")
    GroupRestore groupRestore(UUID id);

    /**
     * The plan of a group restore.
     *
     * @param id of the job, UUIDv7
     * @param referenceGroup name of the group whose backups are restored
     * @param to name of the group whose devices get them
     * @param pieces one backup of each reference device
     * @param chosen whether the operator has named the time of these backups. Only then may one be of a device that was revoked since
     * @param rules the first one that fits a device's tag names its backup, by its place in {@code pieces}
     * @param retrySeconds how long devices that do not answer are tried again
     * @param order what the operator has signed, a {@code GroupOrder} of {@code settings.proto} in base64; absent for
     *     a dry run
     * @param keys for each device its client's id, 16 bytes, and then its pads; in base64
     * @param noUndo whether the devices' present settings are given up
     */
    record GroupPlan(
            UUID id,
            String referenceGroup,
            String to,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<UUID> pieces,
            boolean chosen,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<GroupRule> rules,
            long retrySeconds,
            @Nullable String order,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<String> keys,
            boolean noUndo) {
        /** How many clients the group may have. */
        public static final int MOST_DEVICES = 10_000;

        public GroupPlan {
            pieces = List.copyOf(pieces);
            rules = List.copyOf(rules);
            keys = List.copyOf(keys);
        }
    }

    /** The unvalidated wire form of a {@link TagRule}. */
    record GroupRule(String tag, boolean pattern, int reference) {
        public static GroupRule of(TagRule rule) {
            return new GroupRule(rule.tag(), rule.pattern(), rule.reference());
        }

        /**
         * Validates and converts the rule.
         *
         * @throws io.holdfast.standard.FormatException if it is invalid
         */
        public TagRule checked() {
            return new TagRule(Objects.toString(tag, ""), pattern, reference);
        }
    }

    /**
     * A request to start a prepared group restore.
     *
     * @param reason the justification, for the audit log and the approver
     */
    record GroupStart(UUID id, @Nullable String reason) {}

    /**
     * A backup whose settings are restored.
     *
     * @param revoked whether its device was revoked between the backup and this job
     */
    record ReferenceBackup(UUID piece, String client, String tag, Moment backupTime, boolean revoked) {}

    /** The state of a group restore. */
    enum GroupState {
        /** Not started yet; perhaps it waits for a second person. */
        PREPARED,
        RUNNING,
        /** Waiting for running calls to end. */
        CANCELLING,
        /** Every device has its settings; in a dry run, would get them. */
        COMPLETE,
        /** Ended without restoring every device. */
        INCOMPLETE,
        CANCELLED;

        /** Whether this state is final. */
        public boolean hasEnded() {
            return this == COMPLETE || this == INCOMPLETE || this == CANCELLED;
        }
    }

    /** The result for one device. */
    enum DeviceResult {
        /** The device has applied the settings. */
        RESTORED,
        /** The device already had these settings. */
        UNCHANGED,
        /** In a dry run: a rule fits its tag. */
        WOULD_RESTORE,
        /** No rule fits its tag; it was sent nothing. */
        NO_MATCH,
        /** A rule matches the reported tag, but no tag is configured for the device; nothing was sent. */
        UNCONFIRMED,
        /** The restore was rejected by or for the device; the message says why. */
        FAILED,
        /** The device is unreachable; nothing was sent. */
        SILENT,
        /** The device stopped responding and may have applied the settings. */
        UNKNOWN,
        /** The device was not contacted; the message says why. */
        SKIPPED,
        /** Its turn has not come yet. */
        WAITING;

        /** Whether this result counts as a success. */
        public boolean isGood() {
            return this == RESTORED || this == UNCHANGED || this == WOULD_RESTORE;
        }

        /** Whether a running job tries the device again. */
        public boolean isOpen() {
            return this == SILENT || this == UNKNOWN || this == WAITING;
        }
    }

    /**
     * One device of a group restore.
     *
     * @param tag the tag that the device reported; empty until it responds
     * @param reference name of the reference device whose settings fit that; else empty
     */
    record GroupDevice(
            UUID client, String name, DeviceResult result, String tag, String reference, int tries, String message) {}

    /**
     * A group restore.
     *
     * @param by who has prepared it
     * @param counts how many devices have each result
     * @param devices empty in a list of jobs
     */
    record GroupRestore(
            UUID id,
            GroupState state,
            boolean dryRun,
            String referenceGroup,
            String to,
            String by,
            Moment prepared,
            @Nullable Moment ended,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<ReferenceBackup> references,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<GroupRule> rules,
            @JsonSetter(nulls = Nulls.AS_EMPTY) Map<DeviceResult, Integer> counts,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<GroupDevice> devices) {
        public GroupRestore {
            references = List.copyOf(references);
            rules = List.copyOf(rules);
            counts = Collections.unmodifiableSortedMap(new TreeMap<>(counts));
            devices = List.copyOf(devices);
        }

        /** How many devices it has. */
        public int size() {
            return counts.values().stream().mapToInt(Integer::intValue).sum();
        }

        /** Formats the result counts, as in {@code 4998 RESTORED, 2 SILENT}. */
        public String summary() {
            return counts.entrySet().stream()
                    .map(count -> count.getValue() + " " + count.getKey())
                    .collect(Collectors.joining(", "));
        }
    }
}
