package io.holdfast.importers.foreign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.holdfast.importers.ForeignBackup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BorgRepositoryIT {
    @Test
    void readsWhatBorgWrote(@TempDir Path folder) throws IOException {
        String repository = folder + "/repository";
        Map<String, String> environment = Map.of(
                "BORG_REPO",
                repository,
                "BORG_PASSPHRASE",
                "secret",
                "BORG_BASE_DIR",
                folder + "/home",
                "TZ",
                "Asia/Tokyo");
        ForeignSample.create(folder);
        ForeignSample.shell(folder, environment, """
                borg init -e repokey
                (seq 50000; sleep 2; seq 50000) | borg create -c 1 --chunker-params fixed,65536 ::parts -
                borg list --consider-part-files ::parts | grep borg_part
                borg create --timestamp 2020-01-02T00:00:00 '::first {{now}}' source
                borg create ::unfinished.checkpoint source
                seq 200000 | borg create --stdin-name rejected ::last -
                """);
        String checksums = ForeignSample.repositoryChecksums(folder);

        List<ForeignBackup> backups = BorgRepository.list(repository, environment);

        assertThat(backups).map(ForeignBackup::name).containsExactly("first {now}", "parts", "last");
        assertThat(backups.getFirst().time()).isEqualTo("2020-01-02T00:00:00Z");
        assertThat(backups.getFirst().host()).isNotEmpty();
        CollectedEntries read = CollectedEntries.of(backups.getFirst());
        ForeignSample.verify(read, "source/");
        assertThat(read.get("source/odd-link").data()).isEqualTo("to\377");
        assertThat(read.skipped).isEmpty();
        CollectedEntries parts = CollectedEntries.of(backups.get(1));
        assertThat(parts.entries).containsOnlyKeys("stdin");
        assertThat(parts.get("stdin").data()).isEqualTo(ForeignSample.shell(folder, Map.of(), "seq 50000; seq 50000"));
        ForeignSample.verifyStops(backups.getLast());
        assertThat(ForeignSample.repositoryChecksums(folder)).isEqualTo(checksums);
        assertThatIOException()
                .isThrownBy(() -> BorgRepository.list(repository, Map.of("BORG_BASE_DIR", folder + "/home")))
                .withMessageContainingAll(repository, "incorrect");
        assertThatIOException()
                .isThrownBy(() -> BorgRepository.list(folder + "/none", environment))
                .withMessageContaining("does not exist");
    }

    @Test
    void tellsWhatIsLostWithoutALock(@TempDir Path folder) throws IOException {
        Map<String, String> environment =
                Map.of("BORG_REPO", folder + "/repository", "BORG_BASE_DIR", folder + "/home");
        ForeignSample.shell(
                folder,
                environment,
                "mkdir s; cd s; printf content > a; ln a b; borg init -e none; borg create ::first .");
        CollectedEntries read = new CollectedEntries();

        BorgArchiveReader.readWithoutLock(
                new ForeignProgram(List.of("borg", "--bypass-lock"), environment, "the sample", ""), "first", read);

        assertThat(read.get("a").data()).isEqualTo("content");
        assertThat(read.get("b")).isSameAs(read.get("a"));
        assertThat(read.skipped).singleElement().asString().contains("read-only");
    }
}
