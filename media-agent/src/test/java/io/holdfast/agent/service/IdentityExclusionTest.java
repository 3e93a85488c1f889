package io.holdfast.agent.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Source;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IdentityExclusionTest {
    @TempDir
    Path dir;

    private Path identity;

    @BeforeEach
    void enrol() throws IOException {
        dir = dir.toRealPath();
        identity = Files.createDirectories(dir.resolve("var/agent/identity"));
    }

    private List<String> excludes(Object root, Object... parts) {
        List<Identifier.Param> params = Stream.of(parts)
                .<Identifier.Param>map(part -> new Identifier.Param.KeyValue(Source.PARAM, part.toString()))
                .toList();
        Identifier input = Source.input(Endpoint.parse("127.0.0.1:3456"), root.toString(), params);
        return IdentityExclusion.addTo(BackupOrder.getDefaultInstance(), input, identity)
                .getExcludeList();
    }

    @Test
    void everySourceThatHasTheKeysLeavesThemOut() throws IOException {
        Path link = Files.createSymbolicLink(dir.resolve("link"), dir.resolve("var"));

        assertThat(excludes("/")).containsExactly(identity.toString());
        assertThat(excludes("/", dir.resolve("gone"), dir.resolve("var"), "mariadb://crm"))
                .containsExactly(identity.toString());
        assertThat(excludes(link.resolve("agent"))).containsExactly(link + "/agent/identity");
    }

    @Test
    void otherSourcesGetNoPattern() throws IOException {
        assertThat(excludes(Files.createDirectory(dir.resolve("srv")))).isEmpty();
        assertThat(excludes("mariadb://crm")).isEmpty();
    }

    @Test
    void theKeysThemselvesAreNoSource() throws IOException {
        Path key = Files.createFile(identity.resolve("client-keys"));

        assertThatThrownBy(() -> excludes(identity)).hasMessageContaining("in no backup");
        assertThatThrownBy(() -> excludes(key)).hasMessageContaining("in no backup");
    }
}
