package io.holdfast.agent;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/**
 * Lets one job at a time have a mount point. It stands outside the package {@code files}, because a pushed {@code files} has its
 * own copy of every class in there, and {@code snap} uses the one that is built in. Thread-safe.
 */
public final class MountTurns {
    private static final Map<Path, Semaphore> TURNS = new ConcurrentHashMap<>();

    private MountTurns() {}

    /** The one permit of a place. */
    public static Semaphore of(Path place) {
        return TURNS.computeIfAbsent(place, _ -> new Semaphore(1, true));
    }
}
