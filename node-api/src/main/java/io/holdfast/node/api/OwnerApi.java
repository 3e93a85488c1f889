package io.holdfast.node.api;

import java.util.List;
import java.util.Locale;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Whose data it is, and what they say of its restores: a part of {@link NodeApi}. */
public interface OwnerApi {
    /** Begins the name of a folder, in an owner's test folder, that holds a restore test. */
    String TEST = "test-";

    /** Begins the name of one that holds any other copy. */
    String COPY = "copy-";

    /** The clients that the caller may see, with their owners and verdicts; by name. */
    @Route("GET /owners/systems")
    List<Owned> systems();

    /** The verdicts that the record has of a client, by name or id; that of the newest test first. */
    @Route("GET /owners/verdicts?client")
    List<Verdict> verdicts(String client);

    /** What a restore test has shown. REFUSED for a job that is none, or has not ended. */
    @Route("GET /owners/tests/{id}")
    RestoreTest restoreTest(UUID id);

    /** Keeps what an owner says of a test, with the owner's signature. A test is judged once. */
    @Route("POST /owners/verdicts")
    Saved<Verdict> judge(Judgement judgement);

    /** What the newest verdict means today. */
    enum Certification {
        /** An owner was satisfied, not long ago. */
        CERTIFIED,
        /** An owner was not. */
        NOT_CERTIFIED,
        /** Nobody has said anything, or it was too long ago. */
        UNKNOWN;

        /** For people. */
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
     * @param certification how it stands
     * @param lifeDays for how long after its test a good verdict counts: shorter for a critical client
     * @param verdict of its newest test that has one; absent when none has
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
            Certification certification,
            int lifeDays,
            @Nullable Verdict verdict,
            @Nullable Moment until,
            List<UUID> running,
            @Nullable UUID troubled,
            @Nullable UUID undecided) {}

    /**
     * A restore of a whole backup into a test folder, as the record has it.
     *
     * @param job its id
     * @param client whose backup it is, and where it went
     * @param clientName its name
     * @param piece the backup
     * @param point when that was made
     * @param source the folder that the backup is of
     * @param whole whether the backup has all of its client's sources
     * @param root SHA-256 of the root of the backup's tree of hashes, against which all that was read is checked
     * @param target the folder that it was restored into
     * @param began when the restore did
     * @param millis how long it took
     * @param files written
     * @param bytes written
     * @param warnings how many its log has
     * @param result how the job ended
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
            JobView.State result) {}

    /**
     * What an owner signs.
     *
     * @param test exactly as the cluster has told it
     * @param satisfied whether the result is good enough; never of a restore that has failed
     * @param comment in the owner's words; at most {@value #MOST_CHARS} characters, and may be empty
     */
    record Judgement(RestoreTest test, boolean satisfied, String comment) {
        /** Of a comment. */
        public static final int MOST_CHARS = 500;
    }

    /**
     * A judgement that the record keeps.
     *
     * @param judgement what was said
     * @param by who said it
     * @param at when
     * @param proof the signature
     * @param flaw why the signature does not prove it, so that it counts for nothing; absent when it does
     */
    record Verdict(Judgement judgement, String by, Moment at, Proof proof, @Nullable String flaw) {}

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
