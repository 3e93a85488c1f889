package io.holdfast.modeswitch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.modeswitch.WriteAckRules.Lead;
import io.holdfast.standard.FormatException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class WriteAckRulesTest {
    private static final WriteAckRules.Limits LIMITS = new WriteAckRules.Limits(2_000, 20_000);

    private static WriteAckRules unacknowledged(ReplicationState replication, AckPolicy policy, long waited) {
        return WriteAckRules.decide(false, Lead.COMMANDS, replication, policy, waited, LIMITS);
    }

    @ParameterizedTest
    @EnumSource
    void onlyAnAcknowledgementMakesAWriteProtected(ReplicationState replication) {
        for (AckPolicy policy : AckPolicy.values()) {
            for (long waited : new long[] {0, 1_999, 2_000, 19_999, 20_000, 1_000_000}) {
                assertThat(WriteAckRules.decide(true, Lead.COMMANDS, replication, policy, waited, LIMITS))
                        .isEqualTo(WriteAckRules.PROTECTED);
                assertThat(WriteAckRules.decide(true, Lead.LOST, replication, policy, waited, LIMITS))
                        .as("whoever leads now: the index is at both sites")
                        .isEqualTo(WriteAckRules.PROTECTED);
                assertThat(unacknowledged(replication, policy, waited)).isNotEqualTo(WriteAckRules.PROTECTED);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "SYNC,0,WAIT",
        "SYNC,19999,WAIT",
        "SYNC,20000,UNKNOWN",
        "ASYNC_WAIT,2000,WAIT",
        "ASYNC_WAIT,20000,UNKNOWN",
        "ASYNC,0,UNPROTECTED",
        "ASYNC,20000,UNPROTECTED",
        "CATCHUP,1999,WAIT",
        "CATCHUP,2000,UNPROTECTED",
        "CATCHUP,20000,UNPROTECTED"
    })
    void availabilityGoesOnAloneOnlyOnceTheRecordSaysSo(
            ReplicationState replication, long waited, WriteAckRules expected) {
        assertThat(unacknowledged(replication, AckPolicy.AVAILABILITY, waited)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "SYNC,19999,WAIT", "SYNC,20000,UNKNOWN",
        "ASYNC_WAIT,19999,WAIT", "ASYNC,0,UNKNOWN",
        "CATCHUP,2000,WAIT", "CATCHUP,20000,UNKNOWN"
    })
    void protectionNeverAnswersUnprotected(ReplicationState replication, long waited, WriteAckRules expected) {
        assertThat(unacknowledged(replication, AckPolicy.PROTECTION, waited)).isEqualTo(expected);
    }

    @ParameterizedTest
    @EnumSource
    void whoeverLeadsNoMorePromisesNothing(ReplicationState replication) {
        for (AckPolicy policy : AckPolicy.values()) {
            assertThat(WriteAckRules.decide(false, Lead.LOST, replication, policy, 0, LIMITS))
                    .isEqualTo(WriteAckRules.UNKNOWN);
        }
    }

    /** The moment after a group was stretched is such a one, and so is each long pause of the process. */
    @ParameterizedTest
    @EnumSource
    void aLeaderWhoseLeaseHasRunOutWaitsForItsMajority(ReplicationState replication) {
        for (AckPolicy policy : AckPolicy.values()) {
            assertThat(WriteAckRules.decide(false, Lead.LAPSED, replication, policy, 19_999, LIMITS))
                    .isEqualTo(WriteAckRules.WAIT);
            assertThat(WriteAckRules.decide(false, Lead.LAPSED, replication, policy, 20_000, LIMITS))
                    .isEqualTo(WriteAckRules.UNKNOWN);
        }
    }

    @Test
    void policyNamesAreParsed() {
        for (AckPolicy policy : AckPolicy.values()) {
            assertThat(AckPolicy.ofWord(policy.word())).isEqualTo(policy);
        }
        assertThatThrownBy(() -> AckPolicy.ofWord("safe"))
                .isInstanceOf(FormatException.class)
                .hasMessageContaining("safe")
                .hasMessageContaining("availability or protection");
    }
}
