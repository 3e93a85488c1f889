package io.holdfast.chaos.bench;

import io.holdfast.drill.tree.TreeMutator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The kinds of clients in the fleet benchmark. One machine cannot read a real fleet's data, so the larger ones have megabytes and
 * a bandwidth that makes their backups take minutes.
 */
enum FleetMix {
    SMALL(5, 1, 2_000, ""),
    MEDIUM(100, 7, 50_000, "5kB"),
    LARGE(500, 4, 2_500_000, "80kB");

    private final int files;
    private final int newFiles;
    private final int newFileBytes;
    final String bandwidth;

    FleetMix(int files, int newFiles, int newFileBytes, String bandwidth) {
        this.files = files;
        this.newFiles = newFiles;
        this.newFileBytes = newFileBytes;
        this.bandwidth = bandwidth;
    }

    /** Of a hundred clients, one is large and four are medium, two of which are critical. */
    static FleetMix of(int client) {
        return client % 100 == 50 ? LARGE : client % 25 == 4 ? MEDIUM : SMALL;
    }

    /** Adds a day's new files to a tree; on day 0 also those that stay. */
    void write(Path tree, int client, int day) throws IOException {
        long seed = (1_000L * client + day) * 1_000;
        Path etc = Files.createDirectories(tree.resolve("etc"));
        for (int file = 0; day == 0 && file < files; file++) {
            TreeMutator.writeRandom(etc.resolve("file" + file), 500L + 900L * (file % 5), seed++);
        }
        for (int file = 0; file < newFiles; file++) {
            TreeMutator.writeRandom(tree.resolve("day" + day + "-" + file), newFileBytes, seed++);
        }
    }
}
