package io.holdfast.importers;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ImportedSourcesTest {
    private static List<String> numbered(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
    }

    private static long seriesOfWorkingFolder(String name, String host, String... recorded) {
        return ImportedSources.seriesId(
                new ForeignBackup("x/1", name, host, Instant.EPOCH, List.of("/"), List.of(recorded), _ -> {}),
                List.of("/index.html"),
                true);
    }

    @Test
    void anyTextIsASource() {
        assertThat(ImportedSources.of(List.of("/B\303\274ro", "/R&D (old)"))).containsExactly("/Büro", "/R&D (old)");
        assertThat(ImportedSources.of(numbered("/", 100))).hasSize(100);
    }

    @Test
    void aFolderStandsForPathsThatDoNotFit() {
        assertThat(ImportedSources.of(List.of("/a/B\374ro", "/a/b", "/c/two\nlines", "/d")))
                .containsExactly("/a", "/c", "/d");
        assertThat(ImportedSources.of(numbered("/home/", 101))).containsExactly("/home");
        assertThat(ImportedSources.of(numbered("/", 101))).isEmpty();
        assertThat(ImportedSources.of(List.of("/\374", "/a"))).isEmpty();
    }

    @Test
    void jobsWithEqualRelativePathsAreToldApart() {
        assertThat(seriesOfWorkingFolder("1a", "web", "/srv/a"))
                .isEqualTo(seriesOfWorkingFolder("2b", "web", "/srv/a"))
                .isNotEqualTo(seriesOfWorkingFolder("1a", "web", "/srv/b"))
                .isNotEqualTo(seriesOfWorkingFolder("1a", "db", "/srv/a"));
        assertThat(seriesOfWorkingFolder("site1-2024-01-31.tar", ""))
                .isEqualTo(seriesOfWorkingFolder("site1-2025-02-01.tar", ""))
                .isNotEqualTo(seriesOfWorkingFolder("site2-2024-01-31.tar", ""));
    }
}
