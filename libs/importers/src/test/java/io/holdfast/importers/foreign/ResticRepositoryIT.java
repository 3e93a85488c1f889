package io.holdfast.importers.foreign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.holdfast.chunk.Timestamp;
import io.holdfast.importers.ForeignBackup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ResticRepositoryIT {
    static List<String> programs() {
        return List.of(
                "restic",
                System.getenv().getOrDefault("HOLDFAST_TEST_PROGRAMS", "/opt/holdfast-test") + "/restic/bin/restic");
    }

    private static Map<String, String> environment(String program, Path folder) {
        return Map.of(
                "RESTIC",
                program,
                "RESTIC_REPOSITORY",
                folder + "/repository",
                "RESTIC_PASSWORD",
                "secret",
                "RESTIC_CACHE_DIR",
                folder + "/cache",
                "TZ",
                "Asia/Tokyo");
    }

    @ParameterizedTest
    @MethodSource("programs")
    void readsWhatResticWrote(String program, @TempDir Path folder) throws IOException {
        String repository = folder + "/repository";
        Map<String, String> environment = environment(program, folder);
        ForeignSample.create(folder);
        ForeignSample.shell(folder, environment, """
                $RESTIC init
                $RESTIC backup $PWD/source/empty
                (cd source; $RESTIC backup --host web --time '2020-01-02 09:00:00' .)
                seq 200000 | $RESTIC backup --stdin --stdin-filename rejected
                """);
        String checksums = ForeignSample.repositoryChecksums(folder);

        List<ForeignBackup> backups = ResticRepository.list(program, repository, environment);

        assertThat(backups)
                .map(ForeignBackup::sources)
                .isEqualTo(List.of(List.of("/"), List.of(folder + "/source/empty"), List.of("/rejected")));
        assertThat(backups.getFirst().time()).isEqualTo("2020-01-02T00:00:00Z");
        assertThat(backups.getFirst().host()).isEqualTo("web");
        CollectedEntries read = CollectedEntries.of(backups.getFirst());
        ForeignSample.verify(read, "");
        assertThat(read.get("empty").attributes().modified()).isEqualTo(new Timestamp(-2, 750_000_000));
        assertThat(read.get("empty1").attributes().modified()).isEqualTo(new Timestamp(10_000_000_000L, 500_000_000));
        assertThat(read.skipped).hasSize(read.get("odd-link").data().equals("to\377") ? 0 : 1);
        assertThat(CollectedEntries.of(backups.get(1)).get((folder + "/source/empty").substring(1)))
                .isEqualTo(read.get("empty"));
        ForeignSample.verifyStops(backups.getLast());
        assertThat(ForeignSample.repositoryChecksums(folder)).isEqualTo(checksums);
        assertThatIOException()
                .isThrownBy(() -> ResticRepository.list(program, repository, Map.of("RESTIC_PASSWORD", "other")))
                .withMessageContainingAll(repository, "wrong password");
    }

    @ParameterizedTest
    @MethodSource("programs")
    void failsWhenATreeIsMissing(String program, @TempDir Path folder) throws IOException {
        ForeignSample.shell(folder, environment(program, folder), """
                mkdir -p a/b; touch a/b/c; $RESTIC init; $RESTIC backup a
                first=$(ls repository/index/* repository/snapshots/*)
                touch a/a; $RESTIC backup a; rm $first
                """);
        ForeignBackup backup = ResticRepository.list(program, folder + "/repository", environment(program, folder))
                .getFirst();

        assertThatIOException().isThrownBy(() -> CollectedEntries.of(backup)).withMessageContaining("restic check");
    }

    @Test
    void explainsWhatIsMissing(@TempDir Path folder) {
        assertThatIOException()
                .isThrownBy(() -> ResticRepository.list(folder + "/restic", folder.toString(), Map.of()))
                .withMessageContaining("Install it");
        assertThatIOException()
                .isThrownBy(() -> ResticRepository.list(folder.toString(), Map.of()))
                .withMessageContainingAll(folder.toString(), "Is there a repository");
    }
}
