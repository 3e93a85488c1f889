package io.holdfast.node.api;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for data owners and their verdicts on restores. */
public interface OwnerApi {
    /** The name prefix of restore tests in an owner's test folder. */
    String TEST = "test-";

    /** The name prefix of restored copies that are not restore tests. */
    String COPY = "copy-";

    /** The clients that the caller may see, with their owners and verdicts; by name. */
    @Route(value = "GET /owners/systems", patience = Route.Patience.LONG)
    @AllowOwners
    List<Owned> systems();

    /** Lists the stored verdicts of a client, given by name or id, newest test first. */
    @Route("GET /owners/verdicts?client")
    @AllowOwners
    List<Verdict> verdicts(String client);

    /** Returns a restore test's result. REFUSED if the job is not a test or has not ended. */
    @Route(value = "GET /owners/tests/{id}", idOf = "job")
    @AllowOwners
    RestoreTest restoreTest(UUID id);

    /** Stores an owner's signed verdict on a restore test. Each test gets one verdict. */
    @Route("POST /owners/verdicts")
    @AllowOwners
    Saved<Verdict> judge(Judgement judgement);

    /** Lists the messages between a client's owners and the backup team, oldest first. Takes a name or id. */
    @Route("GET /owners/messages?client")
    @AllowOwners
    List<Message> messages(String client);

    /** Adds a message to a client's thread. */
    @Route("POST /owners/messages")
    @AllowOwners
    Saved<Message> writeMessage(Writing writing);

    /** Records an owner's response to client handovers. Returns the clients' ids. */
    @Route("POST /owners/handovers")
    @AllowOwners
    Saved<List<UUID>> acknowledge(Acknowledgement acknowledgement);

    /** Returns the calling data owner's settings. */
    @Route("GET /owners/settings")
    @AllowOwners
    Chosen settings();

    /** Updates the calling data owner's settings. */
    @Route("POST /owners/settings")
    @AllowOwners
    Saved<Chosen> changeSettings(Settings settings);

    /** The certification status that follows from the newest verdict. */
    enum Certification {
        /** An owner has recently accepted a restore test. */
        CERTIFIED,
        /** An owner has rejected a restore test. */
        NOT_CERTIFIED,
        /** There is no verdict, or it has expired. */
        UNKNOWN;

        /** The display text. */
        public String words() {
            return name().toLowerCase(Locale.ROOT).replace('_', ' ');
        }
    }

    /**
     * A client, as its owner sees it.
     *
     * @param id its resource id
     * @param name its name
     * @param sources what is backed up
     * @param retired whether it is no longer backed up
     * @param owner the owner's name
     * @param people who can sign in for that owner; without any the client is orphaned
     * @param testFolder the folder for restored copies, if any
     * @param testProgram the program that turns a restore test into a container or machine, if any
     * @param lends whether the owner's permit covers it; such clients can restore each other's backups
     * @param ledger its id in the {@link FeedApi}
     * @param handover absent once the owner has accepted the client, and while it has no owner
     * @param message the newest message about it, if any
     * @param nextBackup absent when none is planned
     * @param idle why no backup is planned; otherwise absent
     * @param certification its certification status
     * @param lifeDays how long a positive verdict stays valid after its test; shorter for a critical client
     * @param verdict the verdict on its newest judged test, without the proof, if any
     * @param until when that verdict expires; absent unless it is positive
     * @param running its open jobs, except dry runs
     * @param troubled its newest backup, if that failed or has warnings
     * @param undecided its newest restore test, if that has ended and awaits a verdict
     * @param backupRefusal why its owners cannot start a backup now; absent if they can, and before release 0.5
     * @param cancellable the running jobs that owners have started; absent before release 0.5
     */
    record Owned(
            UUID id,
            String name,
            List<String> sources,
            boolean retired,
            String owner,
            List<String> people,
            @Nullable String testFolder,
            @Nullable String testProgram,
            boolean lends,
            long ledger,
            @Nullable Handover handover,
            @Nullable Message message,
            @Nullable Moment nextBackup,
            @Nullable String idle,
            Certification certification,
            int lifeDays,
            @Nullable Verdict verdict,
            @Nullable Moment until,
            List<UUID> running,
            @Nullable UUID troubled,
            @Nullable UUID undecided,
            @Nullable String backupRefusal,
            @Nullable List<UUID> cancellable) {
        /** Whether it has no agent at the active site. */
        public boolean waitsForMainSite() {
            return idle != null && idle.startsWith("SUSPENDED_IN_DR");
        }

        public boolean canBackUp() {
            return !retired && !waitsForMainSite() && backupRefusal == null;
        }

        public boolean canTest() {
            return testFolder != null && !waitsForMainSite();
        }

        public boolean canCancel(UUID job) {
            return cancellable == null || cancellable.contains(job);
        }
    }

    /**
     * A client assignment that the new owner has not accepted yet. It is in effect nonetheless.
     *
     * @param from the previous owner who had accepted the client, if any
     * @param declinedBy the user who declined it; absent until somebody responds
     */
    record Handover(@Nullable String from, @Nullable String declinedBy) {}

    /**
     * An answer to hand-overs.
     *
     * @param ids of the clients; at most {@value #MOST}
     * @param declined whether they are not the owner's
     */
    record Acknowledgement(List<UUID> ids, boolean declined) {
        /** The maximum number of clients in one call. */
        public static final int MOST = 50;
    }

    /**
     * One message about a client.
     *
     * @param by the author
     * @param ofOwner whether the author is a data owner rather than on the backup team
     * @param at when it was written
     * @param text as it was typed
     */
    record Message(String by, boolean ofOwner, Moment at, String text) {}

    /**
     * A request to add a message to a client's thread.
     *
     * @param client name or id
     * @param text 1 to {@value #MOST_CHARS} characters
     */
    record Writing(String client, String text) {
        /** The maximum length of a message. */
        public static final int MOST_CHARS = 1_000;

        /** Returns user text without terminal control or bidirectional override characters. */
        public static String plain(String text) {
            return text.replaceAll("[\\p{Cc}\\u2028-\\u202e\\u2066-\\u2069&&[^\\n\\t]]", "")
                    .strip();
        }
    }

    /** Which jobs a user is notified of. */
    enum Tell {
        /** Failed jobs, and tests that await a verdict. */
        FAILURE,
        /** All jobs. */
        ALWAYS,
        /** No jobs, and no replies from the backup team. */
        NEVER
    }

    /**
     * A data owner's settings.
     *
     * @param tell which jobs to be notified of
     * @param to a mail address or webhook URL; empty for none. Responses mask the end of a URL with {@value #HIDDEN}, and
     *     sending the masked value back keeps the URL
     * @param remindDays the interval of reminders about systems that await action; 0 for never, at most {@value
     *     #MOST_REMIND_DAYS}
     * @param dates the locale of dates
     * @param keepYears how long portals keep statistics, 1 to {@value #MOST_YEARS}; the largest value among an owner's users
     *     applies
     */
    record Settings(Tell tell, String to, int remindDays, Dates dates, int keepYears) {
        /** Replaces the secret part of a webhook URL in responses. */
        public static final String HIDDEN = "…";

        /** The longest interval between reminders. */
        public static final int MOST_REMIND_DAYS = 365;

        /** The longest retention of statistics. */
        public static final int MOST_YEARS = 10;

        public static final Settings DEFAULT = new Settings(Tell.FAILURE, "", 7, Dates.ENGLISH, 5);

        /** Returns a copy with another notification address. */
        public Settings sentTo(String other) {
            return new Settings(tell, other, remindDays, dates, keepYears);
        }

        /** Omits the webhook URL, which is a secret. */
        @Override
        public String toString() {
            return "Settings";
        }
    }

    /**
     * A user's settings, with the allowed destinations and the delivery status.
     *
     * @param settings the current settings
     * @param places the mail domains and URL prefixes that the backup team allows
     * @param problem why the last message has not arrived; absent when it has
     */
    record Chosen(
            Settings settings,
            List<String> places,
            @Nullable String problem) {}

    /**
     * A restore of a whole backup into a test folder, as the cluster state has it.
     *
     * @param job its id
     * @param client whose backup it is
     * @param clientName its name
     * @param piece the backup
     * @param point when that was made
     * @param source the folder that the backup is of
     * @param whole whether the backup has all of its client's sources
     * @param root SHA-256 of the root of the backup's tree of hashes, against which all that was read is checked
     * @param target the folder that it was restored into
     * @param began when the restore did
     * @param millis how long it took, without comparison and program
     * @param files written
     * @param bytes written
     * @param warnings how many its log has
     * @param result how the job ended
     * @param system name of the client that it went to; absent when that is its own
     * @param program that was run on it; absent when none was
     * @param compared whether the files were read back, and found to be those of the backup
     */
    record RestoreTest(
            UUID job,
            UUID client,
            String clientName,
            UUID piece,
            Moment point,
            String source,
            boolean whole,
            String root,
            String target,
            Moment began,
            long millis,
            long files,
            long bytes,
            long warnings,
            JobView.State result,
            @Nullable String system,
            @Nullable String program,
            boolean compared) {}

    /**
     * An owner's assessment of a restore test, to be signed.
     *
     * @param test exactly as the cluster returned it
     * @param satisfied whether the result is good enough; must be false for a failed restore
     * @param comment in the owner's words; at most {@value #MOST_CHARS} characters, and may be empty
     */
    record Judgement(RestoreTest test, boolean satisfied, String comment) {
        /** The maximum length of a comment. */
        public static final int MOST_CHARS = 500;
    }

    /**
     * A stored verdict on a restore test.
     *
     * @param judgement the signed assessment
     * @param by the signer
     * @param at when it was given
     * @param proof the signature; absent in a list of systems
     * @param flaw why the signature is invalid, which voids the verdict; absent if it is valid
     */
    record Verdict(
            Judgement judgement,
            String by,
            Moment at,
            @Nullable Proof proof,
            @Nullable String flaw) {
        /** Converts the verdict to a message in its client's thread; empty if its signature is invalid. */
        public Optional<Message> asMessage() {
            String summary =
                    judgement.satisfied() ? "Satisfied with the restore test." : "Not satisfied with the restore test.";
            return flaw != null
                    ? Optional.empty()
                    : Optional.of(new Message(by, true, at, (summary + " " + judgement.comment()).strip()));
        }
    }

    /**
     * A signature that anybody can check who has the cluster's root certificate.
     *
     * @param statement the judgement, as the exact JSON that the signature covers
     * @param signed the text that was signed: it has the SHA-256 of the statement, and the time
     * @param signature ECDSA with SHA-256, DER, base64
     * @param certificates the signer's, then its issuer's, in PEM
     */
    record Proof(String statement, String signed, String signature, String certificates) {}
}
