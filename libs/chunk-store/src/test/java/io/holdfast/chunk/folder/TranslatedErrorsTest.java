package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Both launchers keep the C library's messages in English, which {@link PackBackend} relies on. Needs Debian's {@code locales}. */
@Tag("slow")
class TranslatedErrorsTest {
    @TempDir
    Path home;

    /** Prints whether a full disk is recognised. */
    static final class Probe {
        public static void main(String[] args) {
            try {
                Files.write(Path.of("/dev/full"), new byte[1], StandardOpenOption.WRITE);
            } catch (IOException e) {
                System.out.print(PackBackend.isFull(e));
            }
        }
    }

    @Test
    void aFullDiskIsRecognisedOnAGermanMachine() throws Exception {
        // An installation and a checkout, whose JVM runs the probe in place of Holdfast.
        sh("""
                localedef -i de_DE -f UTF-8 "$PWD/de_DE.UTF-8"
                mkdir -p runtime/bin lib cluster-node/target/dist/lib
                touch lib/classpath cluster-node/target/cluster-node.jar
                cp "$JDK/release" runtime
                cp "$SOURCES/holdfast" .
                printf '#!/bin/sh\\nexec "$JDK/bin/java" "$PROBE"\\n' >runtime/bin/java
                chmod +x runtime/bin/java
                """);
        String german = "export LOCPATH=$PWD LC_ALL=de_DE.UTF-8 LANGUAGE=de; ";

        assertThat(sh(german + "runtime/bin/java")).as("without a launcher").isEqualTo("false");
        assertThat(sh(german + "home=$PWD; . \"$SOURCES/ops/packaging/bin/launch.sh\"; launch server"))
                .isEqualTo("true");
        assertThat(sh(german + "JAVA_HOME=$PWD/runtime HOLDFAST_NO_BUILD=1 HOLDFAST_NO_AOT=1 ./holdfast server"))
                .isEqualTo("true");
    }

    private String sh(String script) throws Exception {
        ProcessBuilder builder =
                new ProcessBuilder("sh", "-ec", script).directory(home.toFile()).redirectErrorStream(true);
        builder.environment()
                .putAll(Map.of(
                        "JDK",
                        System.getProperty("java.home"),
                        "CLASSPATH",
                        System.getProperty("java.class.path"),
                        "SOURCES",
                        System.getProperty("holdfast.sources"),
                        "PROBE",
                        Probe.class.getName()));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
