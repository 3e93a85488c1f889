package io.holdfast.node.cli.methods;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.packages.HookStatement;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HookFileTest {
    @TempDir
    Path dir;

    private HookStatement.File read(String content) throws IOException {
        return HookFile.read(Files.writeString(dir.resolve("hook"), content));
    }

    @Test
    void scriptsAndProgramsAreTaken() throws IOException {
        for (String good : List.of("#!/bin/sh\ntrue\n", "#! /usr/bin/env python3", "\177ELF\r\n")) {
            assertThat(read(good)).isEqualTo(new HookStatement.File(Sha256.hex(good), good.length()));
        }
    }

    @Test
    void whatNoAgentCouldRunIsRefused() {
        assertThatThrownBy(() -> read("#!/bin/sh\ntrue\r\n")).hasMessageContaining("CRLF");
        for (String bad : List.of("", "true\n", "#!\n", "#!sh\n", "\uFEFF#!/bin/sh\n", "#!/bin/sh\rtrue\r")) {
            assertThatThrownBy(() -> read(bad)).hasMessageContaining("begins with #!");
        }
        assertThatThrownBy(() -> read("#!/bin/sh\n" + "#".repeat(HookStatement.MAX_FILE_BYTES)))
                .hasMessageContaining("larger than 16 MiB");
        assertThatThrownBy(() -> HookFile.read(dir)).hasMessageContaining("not a file");
        assertThatThrownBy(() -> HookFile.read(dir.resolve("none"))).hasMessageContaining("no such file");
    }
}
