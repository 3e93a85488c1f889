package io.holdfast.standard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SourceTest {
    private static final Endpoint AGENT = Endpoint.parse("10.0.0.1:3456");

    private static Identifier read(String rest) {
        return Identifier.parse(AGENT + "?READ" + rest);
    }

    private static ClientResource client(String... sources) {
        return new ClientResource(
                "db1",
                AGENT,
                Optional.empty(),
                List.of(sources),
                false,
                "o",
                "k",
                "g",
                Optional.empty(),
                false,
                BackupRules.NONE,
                Optional.empty(),
                false,
                ClientResource.DEFAULT_AWAY_LIMIT,
                false,
                false,
                false);
    }

    @Test
    void itsThreeFormsLeadToEachOther() {
        String[][] all = {
            {"postgres://orders", ":postgres?orders", "/postgres:/orders"},
            {"postgres://a%3Fb?server:two", ":postgres,server:two?a%3Fb", "/postgres:/a%3Fb?server:two"},
            {"sqlite:///a%252F.db", ":sqlite?/a%252F.db", "/sqlite:/%2Fa%252F.db"},
            {"files:///xyz?device:fc0", ":device:fc0?/xyz", "/files:/%2Fxyz?device:fc0"},
            {"snap:///S?10.10.11.99,Disk1", ":snap,10.10.11.99,Disk1?/S", "/snap:/%2FS?10.10.11.99,Disk1"},
            {"settings://TAG", ":SETTINGS?TAG", "/settings:/TAG"},
            {"exec://..", ":exec?..", "/exec:/%.."},
            {"exec://", ":exec", "/exec:/%"}
        };
        for (String[] forms : all) {
            Source source = Source.parse(forms[0]);
            assertThat(source).hasToString(forms[0]);
            assertThat(source.identifier(AGENT, "READ")).isEqualTo(read(forms[1]));
            assertThat(Source.of(read(forms[1]))).contains(source);
            assertThat(Source.path(forms[0])).isEqualTo(forms[2]);
            assertThat(Source.at(forms[2])).contains(forms[0]);
        }
    }

    @Test
    void ownFilesAreNoNamedSource() {
        for (String how : List.of("", ":files", ":snap", ":one-file-system", ":snap,source:/a")) {
            assertThat(Source.of(read(how + "?/"))).isEmpty();
        }
        assertThatThrownBy(() -> Source.parse("files:///etc")).hasMessageContaining("path alone");
        assertThat(Source.at("/etc/fstab")).isEmpty();
    }

    @Test
    void aSpaceEndsTheMethodsName() {
        assertThat(Source.place(read(":rman level=0 tag=a?ORCL"))).isEqualTo("rman://ORCL?level=0,tag=a");
    }

    @Test
    void thePlaceOfARestoreSaysNothingOfHow() {
        Identifier output = Identifier.parse(AGENT + "?WRITE:postgres,server:b,dry-run,from:x,grant:y?copy");
        assertThat(Source.place(output)).isEqualTo("postgres://copy?server:b");
    }

    @Test
    void severalSourcesNeedEachTheirMethod() {
        Identifier input = read(":snap,source:/etc,source:postgres://a,source:postgres://b?/");
        assertThat(Source.methodsOf(input)).containsExactly("snap", "postgres");
        assertThat(Source.methodsOf(read(":source:postgres://a,source:exec://b?/")))
                .containsExactly("postgres", "exec");
        assertThat(Source.methodsOf(read("?/etc"))).containsExactly("files");
    }

    @Test
    void aClientMayHaveThemBesidePaths() {
        assertThat(client("postgres://a").sourcePath()).isEqualTo("postgres://a");
        assertThat(client("postgres://a").parts()).isEmpty();
        assertThat(client("/srv", "postgres://a").sourcePath()).isEqualTo("/");
        assertThat(client("/", "/srv", "exec://a", "exec://a/b").parts())
                .containsExactly("/", "exec://a", "exec://a/b");
    }

    @Test
    void aPasswordIsRefusedAndNotRepeated() {
        for (String source : List.of("postgres://me:secret@db/a", "mariadb://a?password:secret")) {
            assertThatThrownBy(() -> client(source))
                    .hasMessageContaining("without a password")
                    .hasMessageNotContaining("secret");
        }
        assertThatThrownBy(() -> client("/etc", "files:///x?device:a")).hasMessageContaining("no other source");
        assertThatThrownBy(() -> client("exec://" + "x".repeat(256))).hasMessageContaining("255");
    }
}
