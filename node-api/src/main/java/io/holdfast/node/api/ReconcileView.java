package io.holdfast.node.api;

import io.holdfast.standard.Resource;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The reconciliation status of a site that returned after a forced failover.
 *
 * @param state {@code NONE}, {@code WAITING} (not back yet), {@code RECONCILING}, {@code CATCHUP},
 *     {@code DONE}
 * @param site the returned site
 * @param forkLineage lineage that was left, now archived read-only
 * @param forkIndex last entry of it that this site had taken over
 * @param handedOver the nodes of the returned site that have handed over everything they had
 * @param merged data pieces that only the returned site had, now in the catalog and restorable
 * @param aborted jobs that were unfinished there
 * @param settings what was changed in the resource DB there: only what protects backups is applied automatically
 * @param corrupt jobs of which both sites have a piece, and not the same one
 * @param needsSignature whether a switchover waits for {@code holdfast reconcile sign}
 * @param signature who has signed; absent while nobody has
 * @param bytesMissing bytes that the returned site's store lacked when the catch-up began
 * @param bytesMoved bytes sent to it in this catch-up
 * @param chunksMissing the same in chunks
 * @param chunksMoved the same in chunks
 * @param notes what was merged automatically, and what that leaves to do, a sentence each; absent before release 0.4
 * @param late the backups whose changes production lacks, until it is released; absent before release 0.5
 */
public record ReconcileView(
        String state,
        @Nullable String site,
        @Nullable UUID forkLineage,
        long forkIndex,
        List<String> handedOver,
        List<Merged> merged,
        List<UUID> aborted,
        List<Setting> settings,
        List<Corrupt> corrupt,
        boolean needsSignature,
        @Nullable Signature signature,
        long bytesMissing,
        long bytesMoved,
        long chunksMissing,
        long chunksMoved,
        @Nullable List<String> notes,
        @Nullable List<Late> late) {
    public ReconcileView {
        handedOver = List.copyOf(handedOver);
        merged = List.copyOf(merged);
        aborted = List.copyOf(aborted);
        settings = List.copyOf(settings);
        corrupt = List.copyOf(corrupt);
        notes = notes == null ? null : List.copyOf(notes);
        late = late == null ? null : List.copyOf(late);
    }

    /** The {@link #notes}, or none. */
    public List<String> allNotes() {
        return notes == null ? List.of() : notes;
    }

    /** The {@link #late} backups, or none. */
    public List<Late> allLate() {
        return late == null ? List.of() : late;
    }

    /**
     * Checks before signing that no revocation would be lost, which would readmit a compromised client.
     *
     * @throws ApiException REFUSED while a revocation of the returned site is not in force here
     */
    public void requireRevocationsApplied() {
        for (Setting setting : settings) {
            if (setting.type().equals(Resource.Type.REVOCATION.word())
                    && setting.classification().equals("ADDITIVE")) {
                throw ApiException.refused(
                        "The returned site has revoked %s, and that is not in force here; nothing was signed."
                                .formatted(setting.resource()),
                        "Apply it: holdfast reconcile apply %s. If that site was compromised: holdfast reconcile sign --drop-revocations"
                                .formatted(setting.item()));
            }
        }
    }

    /** Nothing to reconcile. */
    public static final ReconcileView NONE = withoutReturn(null, null);

    /** The report of a cluster that has had no forced failover. A move may still have left late backups. */
    public static ReconcileView withoutReturn(@Nullable List<String> notes, @Nullable List<Late> late) {
        return new ReconcileView(
                "NONE", null, null, 0, List.of(), List.of(), List.of(), List.of(), List.of(), false, null, 0, 0, 0, 0,
                notes, late);
    }

    /** A backup that only the returned site had, now merged into the catalog. */
    public record Merged(
            UUID piece,
            UUID job,
            UUID client,
            String clientName,
            String dataPiece,
            Moment backupTime,
            long sizeBytes,
            Protection protection) {}

    /**
     * A backup without which the client's other machine has entered service.
     *
     * @param machine the site of the machine that it is of
     * @param sources those that production lacks
     * @param from up to when production has that machine's data
     * @param until up to when the backup has it
     * @param hold absent until the leader has placed it
     */
    public record Late(
            UUID piece,
            UUID client,
            String clientName,
            String machine,
            List<String> sources,
            Moment from,
            Moment until,
            @Nullable UUID hold) {
        public Late {
            sources = List.copyOf(sources);
        }
    }

    /**
     * A resource that the returned site changed after the sites diverged.
     *
     * @param item id of the resource, for {@code holdfast reconcile apply}
     * @param resource name of the resource
     * @param type its type
     * @param classification {@code IDENTICAL}, {@code ADDITIVE}, {@code CONFLICT}, {@code OBSOLETE},
     *     as it stands now
     * @param detail what happened to it, for display
     * @param base at the fork; absent when it did not exist
     * @param theirs as the returned site left it; absent when it deleted it
     * @param ours as it is now; absent when it does not exist
     */
    public record Setting(
            UUID item,
            String resource,
            String type,
            String classification,
            String detail,
            @Nullable ResourceView base,
            @Nullable ResourceView theirs,
            @Nullable ResourceView ours) {
        /** Returns the fields that differ among the common base and the two sites' versions. Cryptographic keys are not shown. */
        public List<Difference> differences() {
            List<Map<String, String>> all = List.of(fields(base), fields(theirs), fields(ours));
            return all.stream()
                    .flatMap(m -> m.keySet().stream())
                    .distinct()
                    .sorted()
                    .filter(f -> all.stream().map(m -> m.get(f)).distinct().count() > 1)
                    .map(f -> new Difference(
                            f,
                            abbreviate(all.get(0).get(f)),
                            abbreviate(all.get(1).get(f)),
                            abbreviate(all.get(2).get(f))))
                    .toList();
        }

        private static Map<String, String> fields(@Nullable ResourceView view) {
            Map<String, String> fields = new TreeMap<>();
            if (view != null) {
                fields.put("name", view.name());
                fields.put("domain", view.domain());
                fields.put("category", view.category());
                fields.putAll(view.info());
            }
            return fields;
        }

        private static String abbreviate(@Nullable String value) {
            return value == null ? "-" : value.length() > 60 ? value.substring(0, 60) + "..." : value;
        }
    }

    /** One field of a {@link Setting}, for display: a long value is cut, a missing one is a dash. */
    public record Difference(String name, String base, String theirs, String ours) {}

    /** A job for which the two sites have different backups. Both should be verified. */
    public record Corrupt(UUID job, String clientName, String theirs, String ours) {}

    /** Who has signed the report, and when. */
    public record Signature(String who, Moment at, String reason) {}
}
