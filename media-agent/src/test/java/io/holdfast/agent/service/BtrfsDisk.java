package io.holdfast.agent.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A new btrfs on a loop device, mounted until it is closed. Skips the test where that cannot be had. */
record BtrfsDisk(Path top) implements AutoCloseable {
    static BtrfsDisk mount(Path image, Path top) throws IOException {
        Files.createDirectories(top);
        String script = "truncate -s 200M \"$1\" && mkfs.btrfs -q \"$1\" && mount -o loop \"$1\" \"$2\"";
        Ended made = run(script, image, top);
        assumeTrue(made.code() == 0, "needs root, loop devices and btrfs: " + made.said());
        return new BtrfsDisk(top);
    }

    /** Runs a script in the top folder, which must succeed; answers what it said. */
    String sh(String script) throws IOException {
        Ended ended = run("set -e; cd \"$1\"; " + script, top);
        assertThat(ended.code()).as("%s: %s", script, ended.said()).isZero();
        return ended.said();
    }

    /** The paths of the snapshots on it, as the btrfs program knows them. */
    List<String> snapshots() throws IOException {
        return sh("btrfs subvolume list -s .")
                .lines()
                .map(l -> l.replaceAll(".* path ", ""))
                .toList();
    }

    private record Ended(int code, String said) {}

    private static Ended run(String script, Path... arguments) throws IOException {
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", "PATH=$PATH:/usr/sbin:/sbin; " + script, "sh");
        List.of(arguments).forEach(path -> shell.command().add(path.toString()));
        Process process = shell.redirectErrorStream(true).start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Ended(process.onExit().join().exitValue(), said);
    }

    @Override
    public void close() throws IOException {
        assertThat(run("umount --lazy \"$1\"", top).code()).isZero();
    }
}
