package io.holdfast.chaos.feature;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** Overwrites a test's files with seeded random bytes, which is what ciphertext looks like to a backup. */
final class RansomwareSimulator {
    private static final int BLOCK_BYTES = 512;

    enum Attack {
        IN_PLACE,
        RENAME,
        /** Beginning with the second, so that each file keeps its header. */
        EVERY_TENTH_BLOCK
    }

    private final Random random = new Random(1);
    private final List<Path> untouched;
    private final int total;

    RansomwareSimulator(Path folder) throws IOException {
        try (Stream<Path> all = Files.walk(folder)) {
            untouched =
                    new ArrayList<>(all.filter(Files::isRegularFile).sorted().toList());
        }
        Collections.shuffle(untouched, random);
        total = untouched.size();
    }

    /** Hits a further share of the files, and puts their times back. Returns how many. */
    int encrypt(Attack attack, int percent) throws IOException {
        int count = total * percent / 100;
        for (int i = 0; i < count; i++) {
            Path file = untouched.removeLast();
            FileTime time = Files.getLastModifiedTime(file);
            byte[] bytes = Files.readAllBytes(file);
            for (int at = 0; at < bytes.length; at++) {
                if (attack != Attack.EVERY_TENTH_BLOCK || at / BLOCK_BYTES % 10 == 1) {
                    bytes[at] = (byte) random.nextInt();
                }
            }
            Files.setLastModifiedTime(Files.write(file, bytes), time);
            if (attack == Attack.RENAME) {
                Files.move(file, Path.of(file + ".locked"));
            }
        }
        return count;
    }
}
