package io.holdfast.node.cli.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.common.TerminalEscaper;
import org.junit.jupiter.api.Test;

class CliFormatTest {
    @Test
    void whatATerminalWouldObeyIsShown() {
        assertThat(TerminalEscaper.escape("a\u001b[2J\r\u009b1m\u202egpj.exe\n\u00e9 \ud83d\ude00"))
                .isEqualTo("a\\x1b[2J\\x0d\\x9b1m\\u202egpj.exe\n\u00e9 \ud83d\ude00");
    }

    @Test
    void aNameWithALineFeedIsOneRow() {
        CliFormat.Table table = new CliFormat.Table("PATH", ">SIZE");
        table.row("a\nb\tc", "1");
        assertThat(table.toString()).isEqualTo("PATH         SIZE\na\\x0ab\\x09c     1\n");
    }

    @Test
    void oneLongCellWidensNoOtherRow() {
        for (int column = 0; column < 2; column++) {
            CliFormat.Table table = new CliFormat.Table("A", "B");
            String[] cells = {"a", "b"};
            table.row(cells);
            cells[column] = "x".repeat(4_000);
            table.row(cells);
            assertThat(table.toString()).startsWith("A  B\na  b\n").contains(cells[column]);
        }
    }
}
