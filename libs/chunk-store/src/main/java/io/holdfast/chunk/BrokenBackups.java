package io.holdfast.chunk;

import io.holdfast.standard.CatalogRecord;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Describes backups with missing frames, and the commands that expire them. An expiry takes a week to take effect, so all are
 * listed at once. Not thread-safe.
 */
public final class BrokenBackups {
    /** The maximum length of a message with {@link #summary} and {@link #remedy}. Callers must not truncate it further. */
    public static final int MAX_CHARS = 2_000;

    private static final int MAX_LISTED_IDS = 30;
    private static final int MAX_LISTED_CLIENTS = 2;

    /** Determines how, and whether, a backup can be expired. */
    public enum Kind {
        LISTED,
        /** No catalog has it, so {@code expire} does not know its id. */
        UNLISTED,
        HELD,
        LOCKED
    }

    private record Broken(CatalogRecord row, Kind kind) {}

    private final Map<UUID, Broken> backupsById = new LinkedHashMap<>();

    public void add(CatalogRecord backup, Kind kind) {
        backupsById.putIfAbsent(backup.piece(), new Broken(backup, kind));
    }

    public boolean isEmpty() {
        return backupsById.isEmpty();
    }

    /** Returns the number of backups and names the first with its client. Requires at least one backup. */
    public String summary() {
        CatalogRecord first = backupsById.values().iterator().next().row;
        return (backupsById.size() > 1 ? backupsById.size() + " backups, first of backup " : "backup ")
                + first.piece()
                + " of client "
                + first.clientName();
    }

    /** Returns instructions for expiring the backups, without a final full stop. */
    public String remedy() {
        List<String> sentences = new ArrayList<>();
        List<String> locked = labelsOf(Kind.LOCKED, CatalogRecord::clientName);
        if (!locked.isEmpty()) {
            sentences.add("Locked backups of client %s cannot be given up before their lock ends"
                    .formatted(joinFirst(locked, MAX_LISTED_CLIENTS, ", ")));
        }
        List<String> held = labelsOf(Kind.HELD, CatalogRecord::clientName);
        if (!held.isEmpty()) {
            sentences.add("Held backups of client %s cannot be given up before their release: holdfast hold list"
                    .formatted(joinFirst(held, MAX_LISTED_CLIENTS, ", ")));
        }
        List<String> unlisted = labelsOf(Kind.UNLISTED, row -> "holdfast expire --client " + row.clientName());
        if (!unlisted.isEmpty()) {
            sentences.add("To give up what no catalog lists: " + joinFirst(unlisted, MAX_LISTED_CLIENTS, "; "));
        }
        List<String> ids = labelsOf(Kind.LISTED, row -> row.piece().toString());
        if (!ids.isEmpty()) {
            sentences.add("To give up %s, after the undo period: holdfast expire %s"
                    .formatted(
                            ids.size() > MAX_LISTED_IDS
                                    ? "the first %s (holdfast verify lists all)".formatted(MAX_LISTED_IDS)
                                    : ids.size() > 1 ? "these backups" : "the backup",
                            joinFirst(ids, MAX_LISTED_IDS, " ")));
        }
        return String.join(". ", sentences);
    }

    private List<String> labelsOf(Kind kind, Function<CatalogRecord, String> label) {
        return backupsById.values().stream()
                .filter(one -> one.kind == kind)
                .map(one -> label.apply(one.row))
                .distinct()
                .toList();
    }

    private static String joinFirst(List<String> words, int limit, String separator) {
        return words.stream().limit(limit).collect(Collectors.joining(separator));
    }
}
