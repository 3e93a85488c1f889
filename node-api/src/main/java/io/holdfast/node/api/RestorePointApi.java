package io.holdfast.node.api;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} that chooses the data of a restore. */
public interface RestorePointApi {
    /** Says which backup a restore takes, and up to which moment it replays logs. Changes nothing. */
    @Route(
            value = "GET /restore-point?client&source=&aim=NEWEST&micros&unclean=REFUSE&zone",
            patience = Route.Patience.LONG)
    @AllowNodes("forwards reads to the leader")
    Resolution restorePoint(Wish wish);

    /** Which state of a source is wanted. */
    enum Aim {
        /** The newest stored state, logs included. */
        NEWEST,
        /** Exactly the state at a moment, which takes logs. */
        MOMENT,
        /** The last stored state up to a time: {@link #MOMENT} where a log was shipped, and otherwise {@link #STATE}. */
        STATE_AT,
        /** As {@link #STATE_AT}, but files and guests that lack that very moment get their next one. */
        STATE_FROM,
        /** As {@link #BACKUP}, or a later state of continuously protected files or guests. */
        STATE,
        /** The last backup up to a time, without logs. */
        BACKUP,
        /** As {@link #BACKUP}, for a reader who chooses the path afterwards: prefers a backup that lacks no source. */
        WHOLE_BACKUP
    }

    /** What to do if the wanted state is suspect or bad. */
    enum Unclean {
        REFUSE,
        /** Takes the last clean state instead. */
        SKIP,
        /** Takes it, as for a listing. */
        TAKE
    }

    /**
     * What a restore is to bring back.
     *
     * @param client name or id
     * @param source an absolute path or a named source; empty for all of the client
     * @param micros the time of the aim; absent for no limit
     * @param zone the time zone of messages, such as {@code Europe/Paris}; absent for UTC
     */
    record Wish(
            String client,
            String source,
            Aim aim,
            @Nullable Long micros,
            Unclean unclean,
            @Nullable String zone) {
        public Wish {
            if (micros == null && (aim == Aim.MOMENT || aim == Aim.STATE_AT || aim == Aim.STATE_FROM)) {
                throw ApiException.usage("The aim " + aim + " needs a time", "Add micros");
            }
        }
    }

    /**
     * The answer to a wish: either a backup or a refusal.
     *
     * @param until the moment up to which the backup's logs are replayed, or that of its state; absent for all that it has
     * @param notes what the operator should know, such as which newer backups were passed over
     * @param pendingWal present if checkpoints that are no backup yet may change the answer
     */
    record Resolution(
            @Nullable UUID backup,
            @Nullable Moment until,
            @Nullable Refusal refusal,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<String> notes,
            @Nullable PendingWal pendingWal) {
        public Resolution {
            notes = List.copyOf(notes);
        }

        /** @throws ApiException with the refusal */
        public UUID requireBackup() {
            if (backup != null) {
                return backup;
            }
            throw Objects.requireNonNull(refusal).toException();
        }
    }

    /**
     * WAL that is stored, but becomes a backup only later. Cancel the jobs, and ask again when they have ended.
     *
     * @param jobs the jobs that are shipping it
     * @param listing whether the WAL of an interrupted job is about to be listed
     */
    record PendingWal(@JsonSetter(nulls = Nulls.AS_EMPTY) List<UUID> jobs, boolean listing) {
        public PendingWal {
            jobs = List.copyOf(jobs);
        }
    }

    /**
     * Why nothing is restored.
     *
     * @param next what the operator can do
     * @param lastClean for {@link Reason#NOT_CLEAN}, the last backup that is neither suspect nor bad, if there is one
     */
    record Refusal(
            Reason reason,
            String message,
            String next,
            @Nullable UUID lastClean) {
        public ApiException toException() {
            return switch (reason) {
                case NO_BACKUP, GAP -> ApiException.notFound(message, next);
                case NOT_CLEAN, TWO_HISTORIES -> ApiException.refused(message, next);
                case NO_DATABASE -> ApiException.usage(message, next);
            };
        }
    }

    /** The kinds of refusal. */
    enum Reason {
        NO_BACKUP,
        /** The wanted state is suspect or bad. */
        NOT_CLEAN,
        /** No stored log of the machine in service has the moment. */
        GAP,
        /** Two backups disagree about the wanted state. */
        TWO_HISTORIES,
        /** A moment was asked of something that has no logs. */
        NO_DATABASE
    }
}
