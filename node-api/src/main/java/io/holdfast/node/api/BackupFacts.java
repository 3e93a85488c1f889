package io.holdfast.node.api;

import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.FileChanges;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.standard.UndoCopy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What {@link BackupQuery} and the labels need to know of a backup, read from a view or a catalog row.
 *
 * @param state as {@link PieceView#state}
 * @param fields as {@link PieceView#optional}
 */
public record BackupFacts(String dataPiece, String type, long timeMicros, String state, Map<String, String> fields) {
    /** The field with the host that was backed up. Imports and backups of releases before 0.4 lack it. */
    public static final String MACHINE = "machine";

    /** The field that is present if the {@link #MACHINE} is the client's stand-in. */
    public static final String STAND_IN = "standIn";

    /** The field that is present if the original machine was backed up while DR was active. */
    public static final String OWN_AGENT = "ownAgent";

    /** The field with the sources, one per line, for which the machine was not in service. */
    public static final String UNCONFIRMED = "unconfirmed";

    /** The field with the first and the last suspect or bad second of a backup that has several states, as a {@link Coverage}. */
    public static final String UNCLEAN = "unclean";

    /** The state of a backup that was found in a bare store. */
    public static final String IN_STORE = "IN_STORE";

    public static BackupFacts of(PieceView backup) {
        return new BackupFacts(
                backup.dataPiece(), backup.type(), backup.backupTime().micros(), backup.state(), backup.optional());
    }

    /** Uses only the catalog row, so expiry, marks and later confirmation, which are in the cluster state, are not reflected. */
    public static BackupFacts of(CatalogRecord row) {
        return new BackupFacts(row.dataPiece(), row.type(), row.backupTimeMicros(), "NORMAL", row.optional());
    }

    /** Whether the backup is still listed, but cannot be restored. */
    public boolean isGone() {
        return state.equals("EXPIRED") || state.equals("LOST");
    }

    /** Whether the backup's expiry is announced, and can still be undone. */
    public boolean isEnding() {
        return state.equals("ENDING");
    }

    /** Whether a {@link Continuous} job has made the backup. */
    public boolean isContinuous() {
        return Continuous.isType(type);
    }

    /** Whether the backup is an {@link UndoCopy}. */
    public boolean isUndoCopy() {
        return UndoCopy.isType(type);
    }

    /** Whether the backup was ordered for only some of its client's sources. */
    public boolean isPartial() {
        return fields.containsKey("partial");
    }

    /** Whether the backup has all of its client's sources. Single files may be missing. */
    public boolean isWhole() {
        return !isPartial() && lacks().isEmpty();
    }

    /** Whether the backup is neither suspect nor bad. */
    public boolean isClean() {
        return !isMarked(BackupMark.SUSPECT) && !isMarked(BackupMark.BAD);
    }

    /** Whether the backup has single states; see {@link Continuous}. */
    public boolean hasStates() {
        return isContinuous() && Continuous.hasStates(dataPiece);
    }

    /** The range of its states that are suspect or bad. */
    public Optional<Coverage> uncleanStates() {
        return Coverage.of(Map.of(Coverage.FIELD, fields.getOrDefault(UNCLEAN, "")));
    }

    /** Whether the backup's state of a moment is neither suspect nor bad; without a moment, its last. */
    public boolean isCleanAt(Optional<Instant> moment) {
        return moment.flatMap(at -> uncleanStates().map(range -> !range.has(at)))
                .orElseGet(this::isClean);
    }

    private boolean isMarked(BackupMark mark) {
        return mark.word().equals(fields.get(BackupMark.FIELD));
    }

    /** Whether the backup's files were checked for ransomware. Dumps are exempt, if their job's outcome is known. */
    public boolean isChecked() {
        if (isMarked(BackupMark.GOOD)) {
            return true;
        }
        return type.startsWith(Source.FILES + "/") || type.startsWith("mixed/")
                ? FileChanges.of(fields).filter(changes -> !changes.partial()).isPresent()
                : !state.equals(IN_STORE) || fields.containsKey(CatalogRecord.STORED);
    }

    /** The paths and named sources that were backed up. */
    public List<String> sources() {
        return fields.getOrDefault(CatalogRecord.SOURCES, dataPiece).lines().toList();
    }

    /** The sources that are missing, or have shrunk. */
    public List<String> lacks() {
        return fields.getOrDefault("lacks", "").lines().toList();
    }

    /** The sources for which the machine was not in service. */
    public List<String> unconfirmed() {
        return fields.getOrDefault(UNCONFIRMED, "").lines().toList();
    }

    /** The unconfirmed sources that count for a path. A system's backup has nested sources, and the inner one decides. */
    public List<String> unconfirmedFor(String path) {
        return unconfirmed().stream()
                .filter(outer -> sources().stream()
                        .noneMatch(inner -> !inner.equals(outer)
                                && ClientResource.isIn(inner, outer)
                                && ClientResource.isIn(path, inner)))
                .toList();
    }

    /** Says for which folders the backup has no current files, as in {@code lacks /srv}; empty if there is none. */
    public Optional<String> folderGaps() {
        return Stream.concat(
                        folders(unconfirmed()).map(list -> "is unconfirmed for " + list).stream(),
                        folders(lacks()).map(list -> "lacks " + list).stream())
                .reduce((first, second) -> first + ", and " + second);
    }

    private static Optional<String> folders(List<String> sources) {
        return sources.stream().filter(source -> !Source.isNamed(source)).reduce((list, next) -> list + ", " + next);
    }

    /** Whether this backup covers the path, so that its absence means that it was deleted. */
    public boolean showsDeletionOf(String path) {
        Predicate<String> covers = source -> ClientResource.isIn(path, Source.path(source));
        return sources().stream().anyMatch(covers)
                && unconfirmedFor(path).stream().noneMatch(covers);
    }

    /** The site of the machine that was backed up: DR for a stand-in. Empty if the row does not say. */
    public Optional<Site> machine() {
        if (fields.containsKey(MACHINE) || fields.containsKey(OWN_AGENT)) {
            return Optional.of(fields.containsKey(STAND_IN) ? Site.DR : Site.LOCAL);
        }
        return Stream.of(Site.LOCAL, Site.DR)
                .filter(site -> fields.getOrDefault("epoch", "").endsWith("." + site.word()))
                .findFirst();
    }

    /** Whether the data is known to come from the client's machine at a site. An import's is not. */
    public boolean isOf(Site site) {
        return !fields.containsKey(CatalogRecord.IMPORTED) && machine().equals(Optional.of(site));
    }

    /** The machine as lists show it: {@code db1.example}, {@code stand-in 10.50.4.22}, or {@code -}. */
    public String machineName() {
        if (fields.containsKey(CatalogRecord.IMPORTED)) {
            return "-";
        }
        return machine()
                .map(site -> site == Site.DR
                        ? ("stand-in " + fields.getOrDefault(MACHINE, "")).strip()
                        : fields.getOrDefault(MACHINE, "original"))
                .orElse("-");
    }

    /** Returns the labels that apply, worst first. Never empty. */
    public List<BackupLabel> labels() {
        if (isUndoCopy()) {
            return List.of(BackupLabel.UNDO_COPY);
        }

        List<BackupLabel> labels = new ArrayList<>();
        if (!isClean()) {
            labels.add(isMarked(BackupMark.BAD) ? BackupLabel.BAD : BackupLabel.SUSPECT);
        }
        if (!unconfirmed().isEmpty()) {
            labels.add(BackupLabel.UNCONFIRMED);
        }
        if ((!isWhole() && !isContinuous())
                || new CatalogOmissions(type, fields).warning().isPresent()) {
            labels.add(BackupLabel.INCOMPLETE);
        }
        return labels.isEmpty() ? List.of(isChecked() ? BackupLabel.GOOD : BackupLabel.NOT_CHECKED) : labels;
    }

    /** The worst label. */
    public BackupLabel label() {
        return labels().getFirst();
    }

    /** Returns the worst label for one path, ignoring unconfirmed sources that do not overlap it. */
    public BackupLabel labelOf(String path) {
        if (unconfirmed().isEmpty() || BackupQuery.UNDATED.containing(path).isUnconfirmed(this)) {
            return label();
        }
        Map<String, String> confirmed = new HashMap<>(fields);
        confirmed.remove(UNCONFIRMED);
        return new BackupFacts(dataPiece, type, timeMicros, state, confirmed).label();
    }

    /** The labels as lists show them. */
    public String labelWords() {
        return labels().stream().map(BackupLabel::word).collect(Collectors.joining(", "));
    }
}
