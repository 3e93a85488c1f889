package io.holdfast.agent.database;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BinlogCoverageCheckTest {
    @ParameterizedTest
    @CsvSource({"'', '', false", "'a,shop', shop, false", "shop2, '', true", "'', 'shop,a', true", "'', workshop, false"
    })
    void filtersAreReadAsTheServerAppliesThem(String doDb, String ignoreDb, boolean filtered) {
        assertThat(BinlogCoverageCheck.isFiltered("shop", doDb, ignoreDb)).isEqualTo(filtered);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            `id` int(11) DEFAULT nextval(`shop`.`s`)                                                  | table t has a DEFAULT NEXTVAL
            `it's` int(11) DEFAULT (nextval(`shop`.`s`) + 1) COMMENT 'x'                              | table t has a DEFAULT NEXTVAL
            CONSTRAINT `k` FOREIGN KEY (`a`) REFERENCES `crm`.`p` (`id`) ON DELETE CASCADE            | key of table t cascades
            CONSTRAINT `k` FOREIGN KEY (`a`) REFERENCES `c m`.`p` (`id`) ON DELETE NO ACTION ON UPDATE SET NULL | key of table t cascades
            CONSTRAINT `k` FOREIGN KEY (`a`) REFERENCES `crm`.`p` (`id`) ON DELETE NO ACTION          |
            CONSTRAINT `k` FOREIGN KEY (`a`) REFERENCES `crm.p` (`id`) ON DELETE CASCADE              |
            `nextval(` int(11) DEFAULT NULL COMMENT 'it''s no nextval(s)'                             |
            """)
    void aDumpShowsWhatItsLogsMiss(String definition, String problem) throws IOException {
        String dump = """
                DELIMITER ;;
                CREATE PROCEDURE p() BEGIN
                CREATE TABLE `later` (
                  `id` int DEFAULT nextval(s)
                );
                END ;;
                DELIMITER ;
                CREATE TABLE `t` (
                  %s
                ) ENGINE=InnoDB;
                /*!50001 VIEW `v` AS select nextval(`shop`.`s`) AS `n` */;
                """.formatted(definition);

        Optional<String> found = BinlogCoverageCheck.findUnloggedChanges(
                new ByteArrayInputStream(dump.getBytes(StandardCharsets.UTF_8)));

        assertThat(found.isPresent()).isEqualTo(problem != null);
        found.ifPresent(text -> assertThat(text).contains(problem));
    }
}
