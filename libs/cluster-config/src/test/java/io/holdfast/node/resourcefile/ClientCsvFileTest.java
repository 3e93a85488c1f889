package io.holdfast.node.resourcefile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.common.InputFiles;
import io.holdfast.common.config.ConfigException;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClientCsvFileTest {
    private final List<String> warnings = new ArrayList<>();

    private List<ResourceYamlFile.Entry> parse(String name, String text) throws ConfigException {
        return ClientCsvFile.parse(name, text, warnings::add);
    }

    @Test
    void readsWhatASpreadsheetWrites() throws Exception {
        List<ResourceYamlFile.Entry> entries = parse(
                "hosts.csv",
                "\uFEFFSource,Name,dr-address,critical\r\n\"/a,b; /say \"\"c\"\"\",db1,dr.example,TRUE\r\n,,,\r\n, web ,,");

        assertThat(entries).extracting(ResourceYamlFile.Entry::name).containsExactly("db1", "web");
        assertThat(entries.getFirst().values())
                .isEqualTo(Map.of("source", "/a,b\n/say \"c\"", "drAddress", "dr.example", "critical", "true"));
        assertThat(entries.getLast().values()).isEmpty();
        assertThat(entries.getLast().line()).isEqualTo(4);
    }

    @Test
    void namesEveryLineThatIsWrong() {
        assertThatThrownBy(() -> parse("h", "name,source\na,/x\n../b,/x\na,/y\nc\n"))
                .hasMessageContainingAll(
                        "h:3: expected a name", "h:4: client a is already in line 2", "h:5: expected 2 cells");
        assertThatThrownBy(() -> parse("h", "name,source,Source\na,/x,/y"))
                .hasMessageContaining("h:1: column 'Source' appears twice");
        assertThatThrownBy(() -> parse("h", "name,source\n\na,\"/x\" y"))
                .hasMessageContaining("h:3: text follows a closing quote");
        assertThatThrownBy(() -> parse("h", "source\n/x")).hasMessageContaining("column 'name'");
        assertThatThrownBy(() -> parse("h", "name\n\"a\nb")).hasMessageContaining("h:2: a quote");
        assertThatThrownBy(() -> parse("h", "name\n")).isInstanceOf(ConfigException.class);
    }

    private List<ResourceYamlFile.Entry> saved(String text, String charset) throws Exception {
        return parse("h", InputFiles.decode(text.getBytes(Charset.forName(charset)), "h"));
    }

    @Test
    void namesWhatItIgnores() throws Exception {
        assertThat(parse("h", "Servers, 2026\nname,Remarks,source\na,checked,/x"))
                .hasSize(1);
        assertThat(String.join("\n", warnings)).contains("h:1: this line", "h:2: column 'Remarks'");
    }

    @ParameterizedTest
    @ValueSource(strings = {"sorce", "Soruce", "sourse", "sourcce"})
    void refusesAMisspeltColumn(String title) {
        assertThatThrownBy(() -> parse("h", "name," + title + "\na,/x"))
                .hasMessageContainingAll("h:1: ", title, "'source'");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "name,source,run-limit\ra,/Büro;/b,1h\r",
                "sep=;\r\nName;Sources;Run Limit\r\na;\"/Büro;/b\";1h;\r\n",
                "name, source, run_limit\n# web servers\na, \"/Büro\n/b\" , \"1h\"\n"
            })
    void readsTheSameClientHoweverItIsWritten(String text) throws Exception {
        assertThat(saved(text, "UTF-8"))
                .extracting(ResourceYamlFile.Entry::values)
                .containsExactly(Map.of("source", "/Büro\n/b", "runLimit", "1h"));
        assertThat(warnings).isEmpty();
    }

    @Test
    void readsSemicolonsTabsAndUtf16() throws Exception {
        for (String charset : List.of("UTF-8", "UTF-16LE", "UTF-16BE")) {
            for (String separator : List.of(",", ";", "\t")) {
                String text = "\uFEFFname|source\r\na|\"/srv/Büro;/a,b\"\r\n".replace("|", separator);
                assertThat(saved(text, charset).getFirst().values()).isEqualTo(Map.of("source", "/srv/Büro\n/a,b"));
            }
        }
    }

    @Test
    void aFileThatWouldFillTheHeapIsRefused() {
        assertThatThrownBy(() -> parse("h", "name\n" + "a,".repeat(1_000_000)))
                .hasMessageContaining("1000000 cells; split it");
        assertThatThrownBy(() -> parse("h", "name\n" + "a\n".repeat(50_001)))
                .hasMessageContaining("50000 clients; split it");
    }
}
