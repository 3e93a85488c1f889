package io.holdfast.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What may not be read, or is not mounted, is not called lost. */
@Tag("slow")
@Tag("seldom")
class UnreadableFilesTest {
    @TempDir
    Path temp;

    private Path cluster;
    private Path config;
    private Path data;

    private record Result(int code, String said) {}

    @BeforeEach
    void aCluster() throws Exception {
        cluster = temp.resolve("cluster");
        config = cluster.resolve("nodes/d1/node.yml");
        data = cluster.resolve("nodes/d1/data");
        Path passphrase = Files.writeString(temp.resolve("pass.txt"), "correct horse\n");
        Result made =
                holdfast("init", cluster.toString(), "--name", "acme", "--passphrase-file", passphrase.toString());
        assertThat(made.code()).as(made.said()).isZero();
    }

    private static Result holdfast(String... args) {
        StringWriter said = new StringWriter();
        PrintWriter out = new PrintWriter(said);
        return new Result(HoldfastCommand.run(out, out, args), said.toString());
    }

    /** The same in a process that must obey file modes, also when the tests run as root. */
    private static Result unprivileged(String... args) throws Exception {
        return as(System.getProperty("user.name"), args);
    }

    /** The same in a process that takes itself for this user, who has no context. */
    private static Result as(String user, String... args) throws Exception {
        List<String> command = new ArrayList<>();
        if (System.getProperty("user.name").equals("root")) {
            command.addAll(List.of("setpriv", "--bounding-set", "-dac_override,-dac_read_search", "--"));
        }
        command.addAll(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-Duser.name=" + user,
                "-cp",
                System.getProperty("java.class.path"),
                HoldfastCommand.class.getName()));
        command.addAll(List.of(args));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("HOME", "/nonexistent");
        builder.environment().remove("HOLDFAST_CONTEXT");
        Process process = builder.start();
        process.getOutputStream().close();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Result(process.waitFor(), said);
    }

    @Test
    void theUsualContextIsLookedForWhereTheShellHasItsHome() throws Exception {
        assertThat(as("ada", "status").said()).contains("/nonexistent/.config/holdfast");
    }

    private static Result whileClosed(Path folder, String... args) throws Exception {
        mode(folder, "---------");
        try {
            return unprivileged(args);
        } finally {
            mode(folder, "rwx------");
        }
    }

    private static void mode(Path path, String mode) throws IOException {
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
    }

    @Test
    void theFolderThatClosesAConfigurationIsNamed() throws Exception {
        Path context = cluster.resolve("operator/context.json");
        for (String[] args : new String[][] {
            {"server", "--config", config.toString()},
            {"status", "--context", context.toString()}
        }) {
            Result closed = whileClosed(cluster, args);
            assertThat(closed.code()).as(closed.said()).isEqualTo(2);
            assertThat(closed.said())
                    .contains(" may not read " + args[2] + ": " + cluster + " is 0000 ")
                    .doesNotContain("There is no");
        }
    }

    @Test
    void whoIsNotTheOwnerIsToldOfSudo() throws Exception {
        assertThat(as("ann", "status").said()).contains("no operator's context", "try with sudo");
        mode(cluster, "---------");
        try {
            assertThat(as("ann", "status", "--context", cluster + "/operator/context.json")
                            .said())
                    .contains(
                            "User ann may not read",
                            "To run it as " + Files.getOwner(cluster).getName() + ", put 'sudo");
        } finally {
            mode(cluster, "rwx------");
        }
    }

    @Test
    void aDataFolderThatMayNotBeReadIsNotLost() throws Exception {
        Result closed = whileClosed(data, "server", "--config", config.toString());
        assertThat(closed.code()).as(closed.said()).isEqualTo(2);
        assertThat(closed.said())
                .contains(" may not read " + data + ": " + data + " is 0000 ")
                .contains("Nothing is lost: correct the owner")
                .doesNotContain("readmit");
    }

    @Test
    void aDataFolderThatIsEmptyMayNotBeMounted() throws Exception {
        Files.move(data, temp.resolve("disk"));
        for (String state : List.of("there is no folder " + data, data + " is empty")) {
            Result missed = holdfast("server", "--config", config.toString());
            assertThat(missed.code()).as(missed.said()).isEqualTo(1);
            assertThat(missed.said())
                    .containsSubsequence(
                            "Node d1 has no durable role",
                            state,
                            "mount it",
                            "Only if what it held is lost for good",
                            "holdfast readmit --config " + config);
            if (Files.notExists(data)) {
                Files.createDirectory(data);
            }
        }
        assertThat(data).isEmptyDirectory();
    }
}
