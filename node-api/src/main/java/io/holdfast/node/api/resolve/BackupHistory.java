package io.holdfast.node.api.resolve;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.ClientView;
import io.holdfast.standard.Site;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** What is known of one client's past. Only its backups are required, which is all that a bare store or a page has. */
public interface BackupHistory {
    /** Newest first; may be called repeatedly. The resolver reads only as far as it must. */
    Stream<StoredBackup> backups();

    /** @param folder relative to the backup's root */
    default DumpNotes notes(StoredBackup backup, String folder) {
        return DumpNotes.UNKNOWN;
    }

    /** When a backup's job ended, if that is still known. */
    default Optional<Instant> jobEnd(StoredBackup backup) {
        return Optional.empty();
    }

    /** The machine that was in service for a source at a time; empty if only the backups can tell. */
    default Optional<Service> serviceAt(String source, long micros) {
        return Optional.empty();
    }

    /** @param source such as {@code pgbase://main}, or a path in a folder that is followed */
    default Shipping shipping(String source) {
        return Shipping.of(List.of(), Optional.empty());
    }

    /**
     * An uninterrupted time in service.
     *
     * @param machine DR for the stand-in
     * @param sinceMicros 0 if no other machine was in service before
     * @param replacedMicros from when the site's backups are those of another machine
     */
    record Service(Site machine, long sinceMicros, long replacedMicros) {
        public Service(Site machine, long sinceMicros) {
            this(machine, sinceMicros, Long.MAX_VALUE);
        }

        /** Backups of releases before 0.4 name no machine, and count for either. */
        boolean hasMade(StoredBackup backup) {
            return backup.micros() < replacedMicros
                    && (!backup.facts().fields().containsKey(BackupFacts.MACHINE)
                            || backup.facts().machine().equals(Optional.of(machine)));
        }

        String machineName() {
            return machine == Site.DR ? "the stand-in" : "the original machine";
        }
    }

    /**
     * The present state of a source's continuous protection.
     *
     * @param jobs the open ones; both of a client's machines may have one
     * @param isListing whether the last checkpoint of an interrupted job is about to become a backup
     * @param problem why nothing is being stored
     */
    record Shipping(List<Shipper> jobs, boolean isListing, Optional<String> problem) {
        /** @param status empty if shipping is turned off */
        public static Shipping of(List<Shipper> jobs, Optional<ClientView.Wal> status) {
            return new Shipping(
                    jobs, status.map(ClientView.Wal::listing).orElse(false), status.map(ClientView.Wal::problem));
        }
    }

    /** An open continuous job. */
    record Shipper(UUID job, long startedMicros) {}
}
