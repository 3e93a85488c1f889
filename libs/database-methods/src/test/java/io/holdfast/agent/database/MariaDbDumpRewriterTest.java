package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class MariaDbDumpRewriterTest {
    private static String loaded(String dump) throws IOException {
        var in = new ByteArrayInputStream(dump.getBytes(UTF_8));
        return new String(MariaDbDumpRewriter.of(in, "shop").readAllBytes(), UTF_8);
    }

    @Test
    void rowsOfOneTableAreJoinedAndTheirBytesStay() throws IOException {
        String large = "INSERT INTO `a` VALUES ('" + "é);".repeat(50_000) + "');\n";
        assertThat(loaded("INSERT INTO `a` VALUES ('shop.x');\nINSERT INTO `a` VALUES (2);\n"
                        + large
                        + "INSERT INTO `a` VALUES (3);\nINSERT INTO `b` VALUES (4);\n"))
                .isEqualTo("INSERT INTO `a` VALUES ('shop.x'),(2);\n"
                        + large
                        + "INSERT INTO `a` VALUES (3);\nINSERT INTO `b` VALUES (4);\n");
    }

    @Test
    void noStatementGrowsWithoutEnd() throws IOException {
        assertThat(loaded("INSERT INTO `a` VALUES (1);\n".repeat(200_000)).lines())
                .hasSizeBetween(2, 10)
                .allMatch(line -> line.length() < 300_000);
    }

    @Test
    void theBodyOfATriggerStaysAsItIs() throws IOException {
        String dump = """
                DELIMITER ;;
                /*!50003 CREATE*/ /*!50017 DEFINER=`root`@`localhost`*/ /*!50003 TRIGGER %st AFTER INSERT
                ON %sa FOR EACH ROW BEGIN DO 'shop.x';
                INSERT INTO `b` VALUES (1);
                INSERT INTO `b` VALUES (2);
                END */;;
                DELIMITER ;
                """;
        assertThat(loaded(dump.formatted("shop.", "`shop`."))).isEqualTo(dump.formatted("", ""));
    }
}
