package io.holdfast.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MachineHealthChecksTest {
    @ParameterizedTest
    @ValueSource(strings = {"postgres://orders", "pgbase://main", "libvirt://web01?skip:vdb"})
    void trustIsAdvisedWithItsRisk(String source) {
        assertThat(MachineHealthChecks.restoreAdvice("db1", source)).contains("trusted'", "compromised");
    }

    @Test
    void aSnapshotIsNoTarget() {
        assertThat(MachineHealthChecks.restoreAdvice("db1", "snap:///SN/.snap1?10.10.11.99,Disk1"))
                .contains("--target FOLDER");
    }

    @Test
    void aMachinesOwnFilesAreNeverRestoredOverTheOthers() {
        assertThat(MachineHealthChecks.restoreAdvice("db1", "/etc"))
                .contains("--target FOLDER")
                .doesNotContain("--overwrite");
    }
}
