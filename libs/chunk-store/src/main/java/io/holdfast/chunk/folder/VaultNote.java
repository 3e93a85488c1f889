package io.holdfast.chunk.folder;

import io.holdfast.standard.Letters;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the writers of a vault tell each other. A note is only a name below {@code notes/}, so one listing reads them all.
 *
 * @param pack 0 for an epoch
 * @param value seconds since 1970, or an encoded epoch
 */
record VaultNote(Kind kind, int pack, long value) {
    static final String FOLDER = "notes";

    private static final Pattern NAME_PATTERN = Pattern.compile("(keep|doomed|epoch)-([01]\\d{9})-(0|[1-9]\\d{0,14})");

    enum Kind {
        /** The backups of this pack are complete, and are kept until this time. */
        KEEP,
        /** Since this time, no new backup may rely on this pack. */
        DOOMED,
        /** A leader of this epoch feeds the vault, so those of earlier ones stop. */
        EPOCH
    }

    String name() {
        return String.format(Locale.ROOT, "%s-%010d-%d", Letters.lower(kind.name()), pack, value);
    }

    static Optional<VaultNote> parse(String name) {
        return Optional.of(NAME_PATTERN.matcher(name))
                .filter(Matcher::matches)
                .map(parts -> new VaultNote(
                        Kind.valueOf(parts.group(1).toUpperCase(Locale.ROOT)),
                        Integer.parseInt(parts.group(2)),
                        Long.parseLong(parts.group(3))));
    }

    /** The notes in a vault's folder, or in a node's copy of its indexes. */
    static Set<VaultNote> list(Path vault) throws IOException {
        try (Stream<Path> files = Files.list(vault.resolve(FOLDER))) {
            return files.flatMap(file -> parse(String.valueOf(file.getFileName())).stream())
                    .collect(Collectors.toSet());
        }
    }

    /** The packs that a vault must still have at this time. A doomed one counts: its notes go when its backups are written again. */
    static Set<Integer> keptPacks(Path vault, Instant now) throws IOException {
        return !Files.isDirectory(vault.resolve(FOLDER))
                ? Set.of()
                : list(vault).stream()
                        .filter(note -> note.kind == Kind.KEEP && note.value > now.getEpochSecond())
                        .map(VaultNote::pack)
                        .collect(Collectors.toSet());
    }

    Path fileIn(Path vault) {
        return vault.resolve(FOLDER).resolve(name());
    }
}
