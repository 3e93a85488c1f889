package io.holdfast.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.mariadb.jdbc.Configuration;

class CatalogBeanContextTest {
    private static int socketTimeoutMillis(String url) throws SQLException {
        return Configuration.parse(CatalogBeanContext.url(CatalogDatabaseConfig.of(url, "u", "p"), ""))
                .socketTimeout();
    }

    @Test
    void theDriverGivesUpOnASilentServer() throws SQLException {
        assertThat(socketTimeoutMillis("jdbc:mariadb://localhost/c")).isBetween(600_000, 900_000);
        assertThat(socketTimeoutMillis("jdbc:mariadb://localhost/c?socketTimeout=7"))
                .isEqualTo(7);
    }
}
