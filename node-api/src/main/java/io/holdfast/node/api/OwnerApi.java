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

    /** The name prefix of all other copies. */
    String COPY = "copy-";

    /** The clients that the caller may see, with their owners and verdicts; by name. */
    @Route(value = "GET /owners/systems", patience = Route.Patience.LONG)
    List<Owned> systems();

    /** The verdicts that the cluster state has of a client, by name or id; that of the newest test first. */
    @Route("GET /owners/verdicts?client")
    List<Verdict> verdicts(String client);

    /** Returns a restore test's result. REFUSED if the job is not a test or has not ended. */
    @Route("GET /owners/tests/{id}")
    RestoreTest restoreTest(UUID id);

    /** Stores an owner's signed verdict on a restore test. Each test gets one verdict. */
    @Route("POST /owners/verdicts")
    Saved<Verdict> judge(Judgement judgement);

    /** Lists the messages between a client's owners and the backup team, oldest first. Takes a name or id. */
    @Route("GET /owners/messages?client")
    List<Message> messages(String client);

    /** Adds a message to a client's thread. */
    @Route("POST /owners/messages")
    Saved<Message> writeMessage(Writing writing);

    /** Records an owner's response to client handovers. Returns the clients' ids. */
    @Route("POST /owners/handovers")
    Saved<List<UUID>> acknowledge(Acknowledgement acknowledgement);

    /** Returns the calling data owner's settings. */
    @Route("GET /owners/settings")
    Chosen settings();

    /** Updates the calling data owner's settings. */
    @Route("POST /owners/settings")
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
     * @param id of its resource
     * @param name its name
     * @param sources what is backed up
     * @param retired whether it is backed up no more
     * @param owner as its resource says
     * @param people who can sign in for that owner; without any the client is orphaned
     * @param testFolder where copies may go; absent when nowhere
     * @param testProgram what makes a container or a machine of a test; absent when nothing does
     * @param lends whether the owner's permit has it: such clients of one owner restore each other's backups
     * @param ledger its id in the {@link FeedApi}
     * @param handover absent once one of its people has said that it is theirs, and while it has no owner
     * @param message the newest one about it; absent when there is none
     * @param nextBackup absent when none is planned
     * @param idle why none is; else absent
     * @param certification how it stands
     * @param lifeDays for how long after its test a good verdict counts: shorter for a critical client
     * @param verdict of its newest test that has one, without the proof; absent when none has
     * @param until when that one ends, or has ended; absent unless it is a good one
     * @param running its open jobs, dry runs aside
     * @param troubled its newest backup, when that has failed or has warnings
     * @param undecided its newest restore test, when that has ended and waits for a verdict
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
            @Nullable UUID undecided) {}

    /**
     * A client that its owner has not accepted yet. It is theirs all the same.
     *
     * @param from the owner who had accepted it before; absent when none had
     * @param declinedBy who has said that it is not theirs; absent when nobody has answered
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
     * @param by who wrote it
     * @param ofOwner whether that is a data owner, and nobody of the backup team
     * @param at when
     * @param text as it was typed
     */
    record Message(String by, boolean ofOwner, Moment at, String text) {}

    /**
     * A message to be kept.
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
     * @param to a mail address, or the URL of a webhook; empty for nowhere. An answer has only the beginning of a URL and {@value
     *     #HIDDEN}; sent back so, it stays
     * @param remindDays how often systems are named that wait for the person; 0 for never, at most {@value #MOST_REMIND_DAYS}
     * @param dates their language
     * @param keepYears for how long portals keep statistics, 1 to {@value #MOST_YEARS}; of an owner's people the longest counts
     */
    record Settings(Tell tell, String to, int remindDays, Dates dates, int keepYears) {
        /** Stands for the rest of a URL. */
        public static final String HIDDEN = "…";

        /** The longest interval between reminders. */
        public static final int MOST_REMIND_DAYS = 365;

        /** The longest retention of statistics. */
        public static final int MOST_YEARS = 10;

        /** The default settings. */
        public static final Settings DEFAULT = new Settings(Tell.FAILURE, "", 7, Dates.ENGLISH, 5);

        /** The same with another address. */
        public Settings sentTo(String other) {
            return new Settings(tell, other, remindDays, dates, keepYears);
        }

        /** Omits the URL. */
        @Override
        public String toString() {
            return "Settings";
        }
    }

    /**
     * A user's settings, with the allowed destinations and the delivery status.
     *
     * @param settings as they are
     * @param places the domains of mail and beginnings of URLs that the backup team allows
     * @param problem why the last message has not arrived; absent when it has
     */
    record Chosen(Settings settings, List<String> places, @Nullable String problem) {}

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
     * What an owner signs.
     *
     * @param test exactly as the cluster has told it
     * @param satisfied whether the result is good enough; never of a restore that has failed
     * @param comment in the owner's words; at most {@value #MOST_CHARS} characters, and may be empty
     */
    record Judgement(RestoreTest test, boolean satisfied, String comment) {
        /** The maximum length of a comment. */
        public static final int MOST_CHARS = 500;
    }

    /**
     * A stored verdict on a restore test.
     *
     * @param judgement what was said
     * @param by who said it
     * @param at when
     * @param proof the signature; absent in a list of systems
     * @param flaw why the signature does not prove it, so that it counts for nothing; absent when it does
     */
    record Verdict(
            Judgement judgement,
            String by,
            Moment at,
            @Nullable Proof proof,
            @Nullable String flaw) {
        /** As a line of its client's thread; empty when it is void. */
        public Optional<Message> asMessage() {
            String said =
                    judgement.satisfied()
                            ? "Satisfied with the restore test."
                            : "Not satisfied with the restore test.";
            return flaw != null
                    ? Optional.empty()
                    : Optional.of(
                            new Message(by, true, at, (said + " " + judgement.comment()).strip()));
        }
    }

    /**
     * A signature that anybody can check who has the cluster's root certificate.
     *
     * @param statement the judgement, as the very JSON that was signed for
     * @param signed the text that was signed: it has the SHA-256 of the statement, and the time
     * @param signature ECDSA with SHA-256, DER, base64
     * @param certificates the signer's, then its issuer's, in PEM
     */
    record Proof(String statement, String signed, String signature, String certificates) {}
}
