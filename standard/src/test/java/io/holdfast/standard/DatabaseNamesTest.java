package io.holdfast.standard;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DatabaseNamesTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "mariadb://r&d",
                "mysql://Büro Nord.2026?server:b",
                "mariadb://50%25%3F",
                "postgres://r&d's a+b/c",
                "postgres://host=x, y",
                "sqlite:///a b.db",
                "exec://x?level=0"
            })
    void oddNamesAreTaken(String source) {
        assertThat(DatabaseNames.correction(Source.parse(source))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "mariadb://",
                "mysql://host/shop",
                "mariadb://it's",
                "mariadb://shop%20",
                "mariadb://😀",
                "postgres://a%0Ab",
                "postgres://what?now",
                "sqlite://app.db"
            })
    void namesThatNoBackupCouldReadAreRefused(String source) {
        assertThat(DatabaseNames.correction(Source.parse(source))).isPresent();
    }

    @Test
    void postgresCountsBytesAndMariaDbCharacters() {
        assertThat(DatabaseNames.correction("postgres", "ü".repeat(32))).isPresent();
        assertThat(DatabaseNames.correction("mariadb", "ü".repeat(64))).isEmpty();
        assertThat(DatabaseNames.correction("mariadb", "a".repeat(65))).isPresent();
    }
}
