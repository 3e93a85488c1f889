package io.holdfast.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.ZstdInputStream;
import io.holdfast.agent.AgentMain;
import io.holdfast.node.cli.support.ExitCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every program that meets a real cluster of format 1 names the format, and changes no file. */
class LegacyFormatTest {
    private static final Path SAMPLES = Path.of("../ops/frozen/samples");

    /** Has the cluster of format 1 as {@code cl}, and as {@code new} one of 0.2 whose node l1 has a store of format 1. */
    @TempDir
    static Path dir;

    @BeforeAll
    static void unpack() throws Exception {
        unpack("format-1", dir, "hf-frozen");
        Files.copy(dir.resolve("cl/mbr.json"), dir.resolve("rescued-mbr.json"));
        Files.writeString(
                dir.resolve("portal.yml"),
                "listen: '127.0.0.1:8686'\nidentity: cl/operator/identity\nnodes: ['127.0.0.1:8443']\n");

        unpack("0.2-failover", dir.resolve("new"), "hf-frozen/cl");
        Path store = dir.resolve("new/nodes/l1/data/store");
        Files.move(store, dir.resolve("replaced-store"));
        unpack("format-1", store, "hf-frozen/cl/nodes/l1/data/store");
    }

    /** Unpacks what is in one folder of a sample. */
    private static void unpack(String sample, Path to, String member) throws Exception {
        int strip = Path.of(member).getNameCount();
        Files.createDirectories(to);
        Process tar = new ProcessBuilder("tar", "-x", "--no-same-owner", "--strip-components=" + strip, member)
                .directory(to.toFile())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try (InputStream in = new ZstdInputStream(Files.newInputStream(SAMPLES.resolve(sample + ".tar.zst")));
                OutputStream out = tar.getOutputStream()) {
            in.transferTo(out);
        }
        assertThat(tar.waitFor()).isZero();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "server --config @cl/nodes/l1/node.yml",
                "server --config @cl/nodes/d1/node.yml --mbr @rescued-mbr.json",
                "server --mbr @cl/nodes/l1/mbr.json --config @cl/nodes/l1/node.yml",
                "portal --config @portal.yml",
                "readmit --config @cl/nodes/d1/node.yml --context @cl/operator/context.json",
                "catalog rebuild --config @cl/nodes/l1/node.yml --anew",
                "catalog move --config @cl/nodes/l1/node.yml --to sqlite",
                "storage give-up 01a2c446-05c4-7064-a00f-11d19d11b591 --config @cl/nodes/l1/node.yml",
                "operator recover ada --config @cl/nodes/l1/node.yml --passphrase-file @pass",
                "failover --config @cl/nodes/d1/node.yml --passphrase-file @pass --yes",
                "verify-mbr --mbr @cl/mbr.json",
                "verify-mbr --mbr @cl/nodes/d1/mbr.json",
                "verify-mbr --mbr @rescued-mbr.json --store @cl/nodes/d1/data/store",
                "recover --mbr @cl/mbr.json --dir @recovered --yes",
                "status --context @cl/operator/context.json",
                "upgrade --check --context @cl/operator/context.json",
                "client add db1 --source /etc --context @cl/operator/context.json",
                "certificates renew --context @cl/operator/context.json",
                // A cluster of format 2, and a store of format 1.
                "server --config @new/nodes/l1/node.yml",
                "catalog rebuild --config @new/nodes/l1/node.yml --anew",
                "catalog rebuild --config @new/nodes/d1/node.yml --store @cl/nodes/d1/data/store",
                "verify-mbr --mbr @new/mbr.json --store @cl/nodes/d1/data/store",
                "recover --mbr @new/mbr.json --store @cl/nodes/d1/data/store --dir @recovered --yes"
            })
    void aCommandRefusesFormatOne(String command) throws IOException {
        assertThat(refusal(command)).contains("is of format 1, which this version");
    }

    @ParameterizedTest
    @ValueSource(strings = {"verify-mbr", "recover --dir @recovered --yes"})
    void anMbrAloneIsSaidToBePossiblyOfFormatOne(String command) throws IOException {
        assertThat(refusal(command + " --mbr @rescued-mbr.json")).contains("has no keys", "or of format 1");
    }

    @Test
    void theAgentRefusesFormatOne() throws IOException {
        Map<Path, String> before = tree();
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        PrintStream to = new PrintStream(said, true, StandardCharsets.UTF_8);
        String[] args = {
            "--config", dir.resolve("cl/agents/alpha-local/agent.json").toString()
        };

        assertThat(AgentMain.run(args, to, to)).isEqualTo(ExitCode.FAILED);

        assertThat(said.toString(StandardCharsets.UTF_8)).contains("is of format 1");
        assertThat(tree()).isEqualTo(before);
    }

    private static String refusal(String command) throws IOException {
        Map<Path, String> before = tree();
        StringWriter said = new StringWriter();

        assertThat(holdfast(command, said)).as("%s", said).isEqualTo(ExitCode.FAILED);

        assertThat(said.toString())
                .contains("Nothing was changed", "holdfast import holdfast-1")
                .doesNotContain("This is a bug", "newer version");
        assertThat(tree()).containsExactlyInAnyOrderEntriesOf(before);
        return said.toString();
    }

    /** A word with {@code @} before it is a path in this test's folder. */
    private static int holdfast(String command, StringWriter said) {
        PrintWriter to = new PrintWriter(said, true);
        return HoldfastCommand.run(to, to, command.replace("@", dir + "/").split(" "));
    }

    private static Map<Path, String> tree() throws IOException {
        Map<Path, String> tree = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(dir)) {
            for (Path path : paths.toList()) {
                byte[] content = Files.isRegularFile(path) ? Files.readAllBytes(path) : new byte[0];
                tree.put(dir.relativize(path), Files.getLastModifiedTime(path) + " " + Arrays.hashCode(content));
            }
        }
        return tree;
    }
}
