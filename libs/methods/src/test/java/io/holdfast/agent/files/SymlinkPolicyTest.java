package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.service.TestTree;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A user owns the folder that a source or a target is in, and the agent is root. */
class SymlinkPolicyTest {
    private static final int ADA = 4711;

    @TempDir
    Path dir;

    private TestJobs jobs;
    private Path home;
    private Path secret;

    @BeforeEach
    void make() throws IOException {
        assumeTrue(Posix.isRoot(), "only root gives files away");
        jobs = new TestJobs(Files.createDirectory(dir.resolve("cache")));
        home = adas(Files.createDirectory(dir.resolve("home")));
        secret = Files.createDirectories(dir.resolve("secret/in"));
        Files.writeString(secret.resolve("file"), "root's");
    }

    private static Path adas(Path path) throws IOException {
        return Files.setAttribute(path, "unix:uid", ADA, LinkOption.NOFOLLOW_LINKS);
    }

    private long backUp(Path source) throws Exception {
        return jobs.backup(source, false, BackupJob.Hook.NONE).files();
    }

    private void isNeitherReadNorWritten(Path path) {
        assertThatThrownBy(() -> backUp(path))
                .isInstanceOf(JobFailed.class)
                .hasMessageContaining("which a user can change");
        assertThatThrownBy(() -> RestoreFolderManager.openTarget(PathBytes.of(path), true, new TargetSymlinkTrace()))
                .isInstanceOf(JobFailed.class)
                .hasMessageContaining("leads through the symlink");
    }

    @Test
    void aUsersLinkLeadsNowhereElse() throws IOException {
        isNeitherReadNorWritten(adas(Files.createSymbolicLink(home.resolve("data"), secret)));
        isNeitherReadNorWritten(adas(Files.createSymbolicLink(home.resolve("above"), secret.getParent()))
                .resolve("in"));
    }

    @Test
    void aRootLinkThatAUserCouldHaveMovedLeadsNowhereElse() throws IOException {
        isNeitherReadNorWritten(Files.createSymbolicLink(home.resolve("data"), secret));
        Path moved = Files.createDirectory(home.resolve("roots"));
        isNeitherReadNorWritten(Files.createSymbolicLink(moved.resolve("data"), secret));
        Path shared = Files.setAttribute(Files.createDirectory(dir.resolve("shared")), "unix:mode", 0777);
        isNeitherReadNorWritten(Files.createSymbolicLink(shared.resolve("data"), secret));
    }

    @Test
    void aGuestInHerFolderDoesNotReachWhatIsHers() throws IOException {
        Files.setAttribute(home, "unix:mode", 02775);
        Path link = Files.createSymbolicLink(home.resolve("data"), adas(secret));
        isNeitherReadNorWritten(link);
        isNeitherReadNorWritten(Files.setAttribute(link, "unix:uid", ADA + 1, LinkOption.NOFOLLOW_LINKS));
    }

    @Test
    void aStickyFolderKeepsRootsLinkInItsPlace() throws Exception {
        Path shared = Files.setAttribute(Files.createDirectory(dir.resolve("shared")), "unix:mode", 01777);
        Path link = Files.createSymbolicLink(shared.resolve("data"), secret);
        assertThat(backUp(link)).isOne();
        Posix.close(RestoreFolderManager.openTarget(PathBytes.of(link), false, new TargetSymlinkTrace()));
    }

    @Test
    void whatIsHerOwnIsBackedUpThroughHerLinkAndThroughRoots() throws Exception {
        Path release = adas(Files.createDirectories(home.resolve("releases/5")));
        Files.writeString(release.resolve("file"), "hers");
        assertThat(backUp(adas(Files.createSymbolicLink(home.resolve("current"), Path.of("releases/5")))))
                .isOne();
        assertThat(backUp(Files.createSymbolicLink(home.resolve("data"), release)))
                .isOne();
    }

    @Test
    void aLinkThatComesAfterTheCheckIsNotFollowed() throws IOException {
        Path link = Files.createSymbolicLink(home.resolve("data"), secret.getParent());
        assertThatThrownBy(() -> SymlinkPolicy.openReal(PathBytes.of(link.resolve("in")), Posix.O_DIRECTORY))
                .isInstanceOf(Posix.Failure.class);
    }

    @Test
    void aLinkMayLeadUpAndThroughAnyName() throws Exception {
        TestTree.sh(dir, "n=$(printf 'x\\377'); mkdir $n; ln -s $n/../secret/in link");
        assertThat(backUp(dir.resolve("link"))).isOne();
    }

    @Test
    void aLoopIsNamed() throws IOException {
        Path loop = Files.createSymbolicLink(dir.resolve("loop"), Path.of("loop"));
        assertThatThrownBy(() -> backUp(loop)).hasMessageContaining("a symlink loop");
    }
}
