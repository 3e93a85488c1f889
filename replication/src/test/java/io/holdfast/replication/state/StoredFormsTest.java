package io.holdfast.replication.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.standard.EndReason;
import io.holdfast.standard.Resource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** What earlier releases have stored is migrated as it is read, and a node of 0.4 can read what is written. */
class StoredFormsTest {
    private static final String CLIENT = Samples.id(7).toString();

    private static io.holdfast.replication.proto.cluster.v1.Resource stored(String type, String name) {
        return io.holdfast.replication.proto.cluster.v1.Resource.newBuilder()
                .setId(StateValueCodec.uuid(Samples.id(8)))
                .setDomain("default")
                .setCategory("default")
                .setType(type)
                .setName(name)
                .build();
    }

    @ParameterizedTest
    @CsvSource({"marks, BACKUP_MARKS", "machines, MACHINES_IN_SERVICE", "guests, FOUND_GUESTS", "late, LATE_BACKUP"})
    void aNoteAboutAClientGetsItsOwnType(String word, Resource.Type type) {
        var note = stored("OWNER_NOTE", word + " " + CLIENT);

        Resource read = StateValueCodec.resource(note);

        assertThat(read.type()).isEqualTo(type);
        assertThat(read.recordedClient()).isEqualTo(Samples.id(7));
        assertThat(StateValueCodec.resource(stored(type.name(), CLIENT))).isEqualTo(read);
        assertThat(StateValueCodec.resource(read)).isEqualTo(note);
    }

    @ParameterizedTest
    @CsvSource({"OWNER_NOTE, accepted x", "OWNER_NOTE, message marks x", "CONTACT, marks x"})
    void otherResourcesStayAsTheyAre(Resource.Type type, String name) {
        Resource read = StateValueCodec.resource(stored(type.name(), name));
        assertThat(read.type()).isEqualTo(type);
        assertThat(read.name()).isEqualTo(name);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    Interrupted by the change to epoch 2.dr; run it again. | INTERRUPTED
                    The agent did not answer for 30 s | AGENT_UNREACHABLE
                    Its agent says: The agent restarted while job 1 was running | AGENT_STOPPED
                    Its agent says: Storage a:1 does not answer. Data | STORAGE_UNREACHABLE
                    Its agent says: It exists; nothing was restored | REFUSED
                    Its agent says: A binary log of this backup is damaged; nothing was restored | OTHER
                    Its agent says: Nothing was restored: loading t failed with error 1064 | OTHER
                    Its agent says: There is no /home/ada | OTHER
                    """)
    void theWordingOfAnEarlyReleaseGivesTheReason(String message, EndReason reason) {
        StoredEnd stored = new StoredEnd(message, "");
        assertThat(stored.readReason(JobState.FAILED)).isEqualTo(reason);
        assertThat(stored.readMessage(JobState.FAILED)).isEqualTo(message);
    }

    /** An agent chooses the message, and may word it like any reason. */
    @ParameterizedTest
    @EnumSource
    void aReasonSurvivesANodeThatDropsItsField(EndReason reason) {
        String message = "Refused [reason: interrupted]";
        StoredEnd written = StoredEnd.of(JobState.FAILED, message, reason);
        assertThat(written.reason()).isEqualTo(reason.word());
        assertThat(written.message()).endsWith(" [reason: " + reason.word() + "]");
        for (StoredEnd read : new StoredEnd[] {written, new StoredEnd(written.message(), "")}) {
            assertThat(read.readReason(JobState.FAILED)).isEqualTo(reason);
            assertThat(read.readMessage(JobState.FAILED)).isEqualTo(message);
        }
    }
}
