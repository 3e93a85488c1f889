package io.holdfast.node.resourcefile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.standard.FormatException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Commands, files and forms all make their resources through {@link EditableResourceType#toResource}. */
class TypedValuesTest {
    private static Map<String, String> stored(EditableResourceType kind, String key, String typed) {
        Map<String, String> words = new HashMap<>(
                switch (kind) {
                    case POLICY -> Map.of("retention", "forever");
                    case SCHEDULE -> Map.of("cron", "@daily");
                    case ALERT -> Map.of("via", "mail", "to", "a@b", "from", "a@b", "smtp", "mail:25");
                    default -> Map.of("address", "db1:1", "source", "/etc", "owner", "x", "group", "g");
                });
        words.put(key, typed);
        return kind.fieldValues(kind.toResource(new UUID(1, 1), "one", words, "", Optional.empty()));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    POLICY | retention | 30d | P30D
                    POLICY | retention | 30 days | P30D
                    POLICY | retention | P4W | P28D
                    POLICY | retention | P1M | P31D
                    POLICY | retention | PT1M | PT1M
                    POLICY | retention | 1 year | P366D
                    POLICY | retention | 4w Daily: 7; monthly=12 | P28D, daily 7, monthly 12
                    POLICY | retention | Forever | forever
                    POLICY | lock | 30d | P30D
                    POLICY | rpo | 1h30m | 90m
                    POLICY | rpo | 1H30M | 90m
                    POLICY | rpo | 1.5 h | 90m
                    POLICY | rpo | P1D | 1d
                    POLICY | quota | 1.5TB | 1500GB
                    POLICY | quota | 500\u00a0gb | 500GB
                    POLICY | quota | 1.1TiB | 1209462790553
                    POLICY | quota | 1PB | 1000TB
                    POLICY | quota | 500 GiB | 500GiB
                    ALERT | tls | STARTTLS | starttls
                    POLICY | quota | None | none
                    POLICY | maxShrink | 20 % | 20
                    SCHEDULE | cron | 1:30 | 30 1 * * *
                    SCHEDULE | zone | europe/berlin | Europe/Berlin
                    SCHEDULE | zone | z | UTC
                    SCHEDULE | zone | utc+5:30 | UTC+05:30
                    SCHEDULE | window | 22:00 – 6:00 | 22:00-06:00
                    SCHEDULE | window | 10pm to 12am | 22:00-00:00
                    SCHEDULE | window | 18-24 | 18:00-00:00
                    CLIENT | bandwidth | 20MB/s | 20MB
                    CLIENT | bandwidth | 100 Mbit/s | 12500kB
                    CLIENT | bandwidth | 1Gbps | 125MB
                    CLIENT | critical | TRUE | true
                    CLIENT | snapshot | yes | true
                    CLIENT | address | 10.0.0.1 | 10.0.0.1:3456
                    CLIENT | drAddress | db2 | db2:3456
                    ALERT | gather | 1 min 30 s | 90s
                    """)
    void storesTheFormThatOlderNodesRead(EditableResourceType kind, String key, String typed, String stored) {
        assertThat(stored(kind, key, typed)).containsEntry(key, stored);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    POLICY | retention | 6m | for months
                    POLICY | retention | 30 | P30D
                    POLICY | retention | last 30 days | a count
                    POLICY | retention | 7 daily 4 weekly | daily 7
                    POLICY | rpo | 1M | for months
                    POLICY | rpo | 1h30 | 1h30m
                    POLICY | rpo | 2d 1s | 99999
                    POLICY | quota | 1,000GB | thousands
                    SCHEDULE | zone | PST | Europe/Berlin
                    SCHEDULE | window | 9-5pm | HH:MM
                    SCHEDULE | window | 22:00:30-6:00 | HH:MM
                    CLIENT | bandwidth | 20Mb | for bits
                    CLIENT | critical | maybe | true or false
                    CLIENT | critical | WAHR | true or false
                    POLICY | rpo | 1,5 h | 1h30m
                    POLICY | retention | 1,5 years | P30D
                    POLICY | quota | 1,5TB | 1.5TB
                    """)
    void refusesWhatIsAmbiguous(EditableResourceType kind, String key, String typed, String advice) {
        assertThatThrownBy(() -> stored(kind, key, typed))
                .isInstanceOf(FormatException.class)
                .hasMessageContainingAll(key, advice);
    }
}
