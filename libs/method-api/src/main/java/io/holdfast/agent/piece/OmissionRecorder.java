package io.holdfast.agent.piece;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.chunk.Omission;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Records the data that a backup had to omit, for its manifest. Beyond a limit, omissions are only counted. Thread-safe. */
public final class OmissionRecorder {
    private static final int MAX_LISTED = 1_000;
    private static final int MAX_CHARS = 200_000;
    private static final int MAX_PATH_BYTES = 4_096;

    private final List<Omission> listed = new ArrayList<>();

    /** Omissions beyond the limit, counted per {@link #folder} so that one source's do not appear to affect another. */
    private final Map<String, Overflow> overflowByFolder = new HashMap<>();

    private String folder = "";
    private int listedChars;

    /** @param path the deepest common ancestor of the counted omissions */
    private record Overflow(String path, long count) {
        Overflow plus(Overflow other) {
            return new Overflow(summary().commonPath(other.summary()), count + other.count);
        }

        Omission summary() {
            return new Omission(path, "has omissions that only the log of the backup's job names: " + count);
        }
    }

    /** Sets the folder of the piece to which later paths are relative; empty for the root. */
    public synchronized void setBaseFolder(String path) {
        folder = new String(path.getBytes(UTF_8), ISO_8859_1);
    }

    public synchronized void add(byte[] path, String reason) {
        String whole = folder + "/" + new String(path, ISO_8859_1);
        boolean tooLong = whole.length() > MAX_PATH_BYTES;
        Omission omission =
                new Omission(tooLong ? whole.substring(0, whole.lastIndexOf('/', MAX_PATH_BYTES)) : whole, reason);
        if (tooLong || listed.size() == MAX_LISTED || listedChars > MAX_CHARS) {
            overflowByFolder.merge(folder, new Overflow(omission.path(), 1), Overflow::plus);
        } else {
            listed.add(omission);
            listedChars += whole.length() + reason.length();
        }
    }

    synchronized void clear() {
        listed.clear();
        overflowByFolder.clear();
        listedChars = 0;
    }

    /** Returns the omissions sorted, so that the root of an unchanged backup does not depend on thread timing. */
    public synchronized List<Omission> list() {
        return Stream.concat(listed.stream(), overflowByFolder.values().stream().map(Overflow::summary))
                .sorted(Comparator.comparing(Omission::path).thenComparing(Omission::reason))
                .toList();
    }
}
