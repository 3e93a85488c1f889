package io.holdfast.agent.database;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ErrorFiltersTest {
    private static String filtered(UnaryOperator<String> filter, String lines) {
        return lines.lines().map(filter).collect(Collectors.joining(" "));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "FEHLER:  ungültige Eingabesyntax für Typ integer: »secret«",
                "ERROR:  secret earns too much",
                "ERROR:  secret: division by zero",
                "COPY failed for table \"t\": ERROR:  secret",
                "ERROR:  invalid input syntax for type integer: \"secret\"",
                "ERROR:  could not create unique index \"i\" DETAIL:  Schlüssel (mail)=(secret)"
            })
    void postgresPassesNoUnknownText(String error) {
        assertThat(PgErrorFilter.apply(error)).doesNotContain("secret").contains("agent's log");
    }

    @Test
    void postgresPassesAKnownCause() {
        String error = "ERROR:  relation \"loans\" does not exist";
        assertThat(PgErrorFilter.apply(error)).isEqualTo(error);
    }

    @Test
    void aDumpPassesItsOwnMessagesButNotTheServers() {
        assertThat(filtered(PgErrorFilter.forDump(), """
                                pg_dump: error: Dumping the contents of table "t" failed: PQgetResult() failed.
                                pg_dump: detail: Error message from server: FEHLER:  secret
                                KONTEXT:  secret
                                """))
                .contains("table \"t\" failed", "agent's log")
                .doesNotContain("secret");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ERROR 1062 (23000) at line 40: Doppelter Eintrag 'secret' für Schlüssel 'mail'",
                "ERROR 1062 (23000) at line 40: Duplicate entry 'two\nlines secret' for key 'mail'",
                "ERROR 1526 (HY000) at line 7: Table has no partition for value secret",
                "ERROR 1064 (42000) at line 1: Fehler in der SQL-Syntax bei 'secret'",
                "ERROR 1644 (45000): secret"
            })
    void mariaDbPassesOnlyTheCodeOfAnErrorThatMayQuoteRows(String error) {
        assertThat(filtered(new MariaDbErrorFilter(), error))
                .startsWith(error.substring(0, 18))
                .contains("agent's log")
                .doesNotContain("secret");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ERROR 1146 (42S02) at line 3: Tabelle 'shop.t' existiert nicht",
                "ERROR 1045 (28000): Access denied for user 'backup'@'localhost'",
                "ERROR 2002 (HY000): Can't connect to local server through socket '/run/x' (2)"
            })
    void mariaDbPassesAnErrorAboutNames(String error) {
        assertThat(filtered(new MariaDbErrorFilter(), error)).isEqualTo(error);
    }
}
