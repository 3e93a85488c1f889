package io.holdfast.standard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class BackupRulesTest {
    private static BackupRules read(Map<String, String> fields) {
        Map<String, String> info = new HashMap<>(fields);
        info.putAll(Map.of("address", "h:1", "sourcePath", "/a", "owner", "o", "domainKey", "d", "group", "g"));
        Resource client = new Resource(
                new UUID(1, 1), "", "critical", "c", Resource.Type.CLIENT, info, Optional.empty(), Map.of());
        ClientResource parsed = ClientResource.of(client);
        assertThat(parsed.toResource(client.id()).info()).isEqualTo(info);
        return parsed.rules();
    }

    @Test
    void rulesRoundTrip() {
        assertThat(read(Map.of())).isEqualTo(BackupRules.NONE);
        BackupRules rules = read(Map.of(
                "exclude",
                "*.tmp\n!keep.tmp",
                "excludeCaches",
                "true",
                "excludeLarger",
                "2GB",
                "snapshot",
                "true",
                "runBefore",
                "freeze-db",
                "runAfter",
                "thaw-db.sh",
                "runLimit",
                "10m",
                "bandwidth",
                "500kB"));
        assertThat(rules.excludeLarger()).contains(2_000_000_000L);
        assertThat(rules.snapshot()).isEqualTo(BackupRules.Snapshots.REQUIRED);
        assertThat(read(Map.of("snapshot", "false")).snapshot()).isEqualTo(BackupRules.Snapshots.NEVER);
        assertThat(rules.runLimit()).isEqualTo(Duration.ofMinutes(10));
        assertThat(rules.bandwidth()).contains(500_000L);
    }

    /** A server could name any file of the client. */
    @Test
    void aProgramIsNoPathAndNoCommand() {
        for (String bad : new String[] {"../x", "/bin/sh", "a b", "", ".", "-x", "a;b"}) {
            if (!bad.isEmpty()) {
                assertThatThrownBy(() -> read(Map.of("runBefore", bad))).as(bad).hasMessageContaining("hooks");
            }
        }
    }

    @Test
    void badValuesAreNamed() {
        assertThatThrownBy(() -> read(Map.of("excludeLarger", "big"))).hasMessageContaining("2GB");
        assertThatThrownBy(() -> read(Map.of("bandwidth", "10"))).hasMessageContaining("1kB");
        assertThatThrownBy(() -> read(Map.of("runLimit", "soon"))).hasMessageContaining("90s");
        assertThatThrownBy(() -> read(Map.of("runLimit", "0s"))).hasMessageContaining("24h");
    }

    @Test
    void sizesAreReadAsPeopleWriteThem() {
        assertThat(ByteSize.parse("17")).isEqualTo(17);
        assertThat(ByteSize.parse("3 MB")).isEqualTo(3_000_000);
        assertThat(ByteSize.parse("64KiB")).isEqualTo(65_536);
        assertThat(ByteSize.parse("10G")).isEqualTo(10_000_000_000L);
        for (String text : new String[] {"17", "5kB", "3MB", "2GB", "64KiB", "7MiB", "1TB"}) {
            assertThat(ByteSize.of(ByteSize.parse(text))).isEqualTo(text);
        }
        for (String bad : new String[] {"0", "-1", "1XB", "999999999999TB", "1iB", "1,500GB"}) {
            assertThatThrownBy(() -> ByteSize.parse(bad)).as(bad).hasMessageContaining("500MB");
        }
    }
}
