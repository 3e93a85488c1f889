package io.holdfast.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.files.Unprivileged;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.transport.epoch.EpochGuard;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnreadableFileExplainerTest {
    @TempDir
    Path temp;

    private Path closed;
    private Path file;

    @BeforeEach
    void aFileBelowAFolderThatWillBeClosed() throws IOException {
        closed = Files.createDirectories(temp.resolve("closed"));
        file = Files.createDirectories(closed.resolve("nodes/d1")).resolve("node.yml");
        Files.writeString(file, "x");
    }

    @AfterEach
    void openItAgain() throws IOException {
        mode(closed, "rwx------");
    }

    private static void mode(Path path, String mode) throws IOException {
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
    }

    private static Optional<String> denied(Path path) throws Exception {
        return Unprivileged.call(() -> UnreadableFileExplainer.explainUnreadable(path));
    }

    private String sentence(Path asked, Path at, String mode) throws IOException {
        return "User %s may not read %s: %s is %s %s."
                .formatted(
                        System.getProperty("user.name"),
                        asked,
                        at,
                        mode,
                        Files.getOwner(closed).getName());
    }

    @Test
    void theFirstFolderThatIsClosedIsNamed() throws Exception {
        assertThat(denied(file)).isEmpty();
        mode(closed, "---------");
        assertThat(denied(file)).contains(sentence(file, closed, "0000"));
        assertThat(denied(closed)).contains(sentence(closed, closed, "0000"));
        Path link = Files.createSymbolicLink(temp.resolve("link"), Path.of("closed/nodes"));
        Path linked = link.resolve("d1/node.yml");
        assertThat(denied(linked)).contains(sentence(linked, closed, "0000"));
        // One may enter, and not list: the file can be read, the folder cannot.
        mode(closed, "--x------");
        assertThat(denied(file)).isEmpty();
        assertThat(denied(closed)).isPresent();
        mode(closed, "r--------");
        assertThat(denied(closed)).isPresent();
    }

    @Test
    void theFileItselfMayBeClosed() throws Exception {
        mode(file, "-w-------");
        assertThat(denied(file)).contains(sentence(file, file, "0200"));
    }

    @Test
    void whatIsNotThereIsNotDenied() throws Exception {
        assertThat(denied(temp.resolve("nowhere/node.yml"))).isEmpty();
        assertThat(denied(file.resolve("below-a-file"))).isEmpty();
        Path circle = temp.resolve("circle");
        Files.createSymbolicLink(circle, circle);
        assertThat(denied(circle)).isEmpty();
    }

    @Test
    void whatMayNotBeWrittenIsSaidSo() throws Exception {
        Path other = closed.resolve("new");
        mode(closed, "r-x------");
        AccessDeniedException refused = Unprivileged.call(() -> {
            try {
                Files.writeString(other, "x");
                throw new AssertionError("written");
            } catch (AccessDeniedException e) {
                return e;
            }
        });
        assertThat(Unprivileged.call(() -> UnreadableFileExplainer.explain(refused)))
                .contains("may not write " + other + ": " + closed + " is 0500 ");
    }

    /** An agent that cannot see its promise must not begin with a lower one. */
    @Test
    void anEpochThatMayNotBeReadIsNotTakenForNone() throws Exception {
        Path promise = closed.resolve("epoch");
        EpochGuard.create(promise, new Epoch(3, Site.DR));
        mode(closed, "-w-------");
        assertThat(Unprivileged.call(() -> {
                    try {
                        return "opened at "
                                + EpochGuard.openOrCreate(promise, new Epoch(0, Site.LOCAL))
                                        .max();
                    } catch (AccessDeniedException e) {
                        return UnreadableFileExplainer.explain(e);
                    }
                }))
                .isEqualTo(sentence(promise, closed, "0200"));
    }
}
