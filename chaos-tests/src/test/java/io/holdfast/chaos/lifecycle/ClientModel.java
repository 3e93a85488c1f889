package io.holdfast.chaos.lifecycle;

import com.google.common.collect.Sets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One client in the {@link Model}: its machines' data, its backups, and which of them is meant. */
final class ClientModel {
    /** The cluster's retention is {@code last 2}. */
    static final int KEEP_LAST = 2;

    /**
     * The results that a restore may have.
     *
     * @param required false if all candidates may have expired, so that it may also fail
     */
    record Expected(Set<Data> anyOf, boolean required) {}

    /** MAYBE stands where the documentation leaves the product a choice. */
    private enum Truth {
        YES,
        MAYBE,
        NO
    }

    final Client id;
    final Model model;
    boolean running;
    boolean privateDomain;

    /** Oldest first. */
    private final List<Backup> backups = new ArrayList<>();

    private final Map<Site, Data> machines = new EnumMap<>(Site.class);
    private Model.@Nullable Fact added;
    private Site inService = Site.LOCAL;
    private Site lastBackedUp = Site.LOCAL;
    private boolean newKeys;

    /** Whether the stand-in's server is a warm copy, which does not run. */
    private boolean hasWarmDatabase;

    ClientModel(Model model, Client id) {
        this.model = model;
        this.id = id;
    }

    boolean exists() {
        return model.knows(added);
    }

    boolean isUp() {
        return exists() && running && !(hasWarmDatabase && machine() == Site.DR);
    }

    /** The machine that the client's name refers to. */
    Site machine() {
        return id.hasStandIn() ? model.active() : Site.LOCAL;
    }

    boolean isConfirmed() {
        return machine() == inService;
    }

    Data data() {
        return machines.get(machine());
    }

    /** The stand-in starts with older data than the client. */
    void add() {
        backups.forEach(backup -> backup.nameless = true);
        added = model.newFact();
        running = true;
        newKeys = false;
        hasWarmDatabase = false;
        machines.put(Site.DR, Data.INITIAL);
        machines.put(Site.LOCAL, Data.INITIAL.with(Set.of(model.nextNumber())));
    }

    void write() {
        machines.put(machine(), data().with(Set.of(model.nextNumber())));
        if (id.shipsWal()) {
            backUp();
        }
    }

    void rewriteDocuments(boolean encrypted) {
        machines.put(machine(), new Data(data().writes(), model.nextNumber(), encrypted));
    }

    void changeKeys() {
        newKeys = true;
    }

    Backup backUp() {
        if (id.hasFiles() && newest().filter(this::continues).isPresent()) {
            inService = machine();
        }
        Backup backup = new Backup(model.newFact(), data());
        backup.confirmed = isConfirmed();
        backup.locked = model.knows(model.lock);
        backup.unchecked = newKeys || lastBackedUp != machine();
        newKeys = false;
        lastBackedUp = machine();
        backups.add(backup);
        return backup;
    }

    /** Whether no file of the backup is missing, and all that differ were written after it. Only a first comparison accepts changed files. */
    private boolean continues(Backup last) {
        Data now = data();
        int then = last.made.number();
        return now.writes().containsAll(last.data.writes())
                && Sets.difference(now.writes(), last.data.writes()).stream()
                        .allMatch(write -> write > then)
                && (now.edition() == last.data.edition()
                        || (now.edition() > then && history().getLast().confirmed));
    }

    /** Each import is older than all other backups. */
    Backup importArchive() {
        Backup backup = new Backup(model.newFact(), Data.INITIAL.with(Set.of(model.nextNumber())));
        backup.imported = true;
        backups.addFirst(backup);
        return backup;
    }

    /** A restore over a folder leaves the files that the backup lacks. */
    void restoreInPlace() {
        Data restored = newest().orElseThrow().data;
        machines.put(machine(), id.hasFiles() ? restored.with(data().writes()) : restored);
        inService = machine();
    }

    void warmStandIn() {
        machines.put(Site.DR, data());
        hasWarmDatabase = id.shipsWal();
    }

    void recoverByPlan() {
        machines.put(machine(), newest().orElseThrow().data);
        inService = machine();
        hasWarmDatabase &= machine() != Site.DR;
    }

    void confirm() {
        inService = machine();
    }

    /** Notes what may expire now. Before an attack only bad backups may, until a later backup is marked good. */
    void applyRetention() {
        List<Backup> own = history().stream().filter(backup -> !backup.imported).toList();
        int newer = 0;
        int newerConfirmed = 0;
        boolean judgedGood = false;
        boolean beforeAttack = false;
        for (Backup backup : own.reversed()) {
            if ((backup.confirmed ? newerConfirmed : newer) >= KEEP_LAST
                    && (!beforeAttack || isBad(backup))
                    && !model.knows(backup.displaced)) {
                backup.displaced = model.newFact();
            }
            judgedGood |= model.knows(backup.goodMark);
            beforeAttack |=
                    backup.confirmed && !judgedGood && (beginsAttack(backup) || isBad(backup));
            newer++;
            newerConfirmed += backup.confirmed ? 1 : 0;
        }
    }

    /** Later backups of the same encrypted files only inherit the suspicion, and may displace each other. */
    private boolean beginsAttack(Backup backup) {
        return backup.data.encrypted()
                && history().stream()
                        .takeWhile(earlier -> earlier != backup)
                        .noneMatch(earlier ->
                                earlier.confirmed
                                        && earlier.data.edition() == backup.data.edition());
    }

    /** The backups among which the client's name chooses, oldest first. */
    List<Backup> history() {
        return backups.stream()
                .filter(backup -> model.knows(backup.made) && !backup.expired && !backup.nameless)
                .toList();
    }

    /** The backups that must be listed, and restore by their ids. */
    List<Backup> kept() {
        return id.shipsWal() ? List.of() : backups.stream().filter(this::isKept).toList();
    }

    private boolean isKept(Backup backup) {
        return model.knows(backup.made)
                && !backup.expired
                && (!model.knows(backup.displaced) || backup.locked || model.knows(backup.hold));
    }

    /** The newest confirmed backup. */
    Optional<Backup> newest() {
        return history().reversed().stream().filter(backup -> backup.confirmed).findFirst();
    }

    boolean wasAttacked() {
        return backups.stream()
                .anyMatch(backup -> backup.data.encrypted() || backup.badMark != null);
    }

    /** The result of the default restore, or of {@code --until latest}. */
    Expected latest() {
        return choose(history(), _ -> Truth.YES);
    }

    /** The result of {@code --at} with the time of this backup. */
    Expected at(Backup backup) {
        return choose(history().subList(0, history().indexOf(backup) + 1), _ -> Truth.YES);
    }

    Expected lastClean() {
        return choose(history(), this::isClean);
    }

    /** A mark, a suspicion and a missing check each extend to later backups, up to the next mark. */
    private Stream<Backup> sinceGoodMark(Backup backup) {
        return backups.subList(0, backups.indexOf(backup) + 1).reversed().stream()
                .takeWhile(earlier -> !earlier.nameless && !model.knows(earlier.goodMark));
    }

    private boolean isBad(Backup backup) {
        return sinceGoodMark(backup).anyMatch(earlier -> model.knows(earlier.badMark));
    }

    private Truth isClean(Backup backup) {
        if (backup.data.encrypted() || isBad(backup)) {
            return Truth.NO;
        }
        boolean doubtful =
                sinceGoodMark(backup)
                        .anyMatch(earlier -> earlier.unchecked || earlier.data.encrypted());
        return doubtful || backup.imported ? Truth.MAYBE : Truth.YES;
    }

    /** Collects candidates from the newest down to the first that the product cannot pass over. */
    private Expected choose(List<Backup> candidates, Function<Backup, Truth> filter) {
        Set<Data> anyOf = new LinkedHashSet<>();
        for (Backup backup : candidates.reversed()) {
            Truth fits = filter.apply(backup);
            if (fits != Truth.NO && backup.confirmed) {
                anyOf.add(backup.data);
            }
            if (fits == Truth.YES && backup.confirmed && isKept(backup)) {
                return new Expected(anyOf, true);
            }
        }
        return new Expected(anyOf, false);
    }

    /** All that was ever backed up, to name the result of a wrong restore. */
    List<Data> versions() {
        return backups.stream().map(backup -> backup.data).distinct().toList();
    }
}
