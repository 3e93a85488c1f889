package io.holdfast.node.recordfile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.config.ConfigException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HostsFileTest {
    @Test
    void readsWhatASpreadsheetWrites() throws Exception {
        List<RecordFile.Entry> entries =
                HostsFile.parse(
                        "hosts.csv",
                        "\uFEFFSource,Name,dr-address,critical\r\n\"/a,b; /say \"\"c\"\"\",db1,dr.example,TRUE\r\n,,,\r\n, web ,,");

        assertThat(entries).extracting(RecordFile.Entry::name).containsExactly("db1", "web");
        assertThat(entries.getFirst().words())
                .isEqualTo(
                        Map.of(
                                "source",
                                "/a,b\n/say \"c\"",
                                "drAddress",
                                "dr.example",
                                "critical",
                                "true"));
        assertThat(entries.getLast().words()).isEmpty();
        assertThat(entries.getLast().line()).isEqualTo(4);
    }

    @Test
    void namesEveryLineThatIsWrong() {
        assertThatThrownBy(() -> HostsFile.parse("h", "name,source\na,/x\n../b,/x\na,/y\nc\n"))
                .hasMessageContainingAll(
                        "h:3: expected a name",
                        "h:4: client a stands in line 2",
                        "h:5: expected 2 cells");
        assertThatThrownBy(() -> HostsFile.parse("h", "name,sorce\na,/x"))
                .hasMessageContaining("h:1: column 'sorce'");
        assertThatThrownBy(() -> HostsFile.parse("h", "source\n/x"))
                .hasMessageContaining("column 'name'");
        assertThatThrownBy(() -> HostsFile.parse("h", "name\n\"a\nb"))
                .hasMessageContaining("h:2: a quote");
        assertThatThrownBy(() -> HostsFile.parse("h", "name\n"))
                .isInstanceOf(ConfigException.class);
    }

    private static List<RecordFile.Entry> saved(String text, String charset) throws Exception {
        return HostsFile.parse("h", TextFile.decode("h", text.getBytes(charset)));
    }

    @Test
    void noCharacterIsGuessed() {
        assertThatThrownBy(() -> saved("name,source\r\na,/srv\r\nb,/srv/Büro\r\n", "windows-1252"))
                .hasMessageContainingAll("h:3: this line is not UTF-8", "'CSV UTF-8'");
    }

    @Test
    void readsSemicolonsTabsAndUtf16() throws Exception {
        for (String charset : List.of("UTF-8", "UTF-16LE", "UTF-16BE")) {
            for (String separator : List.of(",", ";", "\t")) {
                String text =
                        "\uFEFFname|source\r\na|\"/srv/Büro;/a,b\"\r\n".replace("|", separator);
                assertThat(saved(text, charset).getFirst().words())
                        .isEqualTo(Map.of("source", "/srv/Büro\n/a,b"));
            }
        }
    }
}
