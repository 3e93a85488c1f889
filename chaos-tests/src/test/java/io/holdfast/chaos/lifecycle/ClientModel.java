package io.holdfast.chaos.lifecycle;

import com.google.common.collect.Sets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One client in the {@link Model}: its machines' data, its backups, and which of them is meant. */
final class ClientModel {
    /** The cluster's retention is {@code last 2}. */
    static final int KEEP_LAST = 2;

    /**
     * The results that a restore may have.
     *
     * @param required false if it may also fail, because all candidates may have expired or be suspect
     */
    record Expected(Set<Data> anyOf, boolean required) {
        static final Expected REFUSAL = new Expected(Set.of(), false);
    }

    /** What a restore did to its machine's service. */
    private enum Service {
        KEPT,
        ENTERED,
        LEFT
    }

    private record Restore(Site machine, Data before, Data after, Service service) {}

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

    private Machines machines;
    private @Nullable Restore lastRestore;
    private Model.@Nullable Fact added;
    private Site lastBackedUp = Site.LOCAL;
    private boolean newKeys;

    /** Whether the stand-in's server does not run, as for a warm copy or a plan's test. */
    private boolean hasStoppedServer;

    /** The data of the stand-in's warm copy, until a restore ends that. */
    private @Nullable Data warmCopy;

    /** Whether the plan of a test exists. It stays until it has run. */
    private boolean hasTestedPlan;

    /** What the stand-in had when that test passed; null once it has entered service. */
    private @Nullable Data testedData;

    ClientModel(Model model, Client id) {
        this.model = model;
        this.id = id;
        machines = new Machines(model);
    }

    boolean exists() {
        return model.knows(added);
    }

    boolean isUp() {
        return exists() && running && isReadable(machine());
    }

    /** The machine that the client's name refers to. */
    Site machine() {
        return id.hasStandIn() ? model.active() : Site.LOCAL;
    }

    boolean isConfirmed() {
        return machine() == machines.inService();
    }

    Data data() {
        return dataOf(machine());
    }

    Data dataOf(Site machine) {
        return machines.dataOf(machine);
    }

    Set<Integer> mustBeSaved() {
        return machines.mustBeSaved();
    }

    /** Whether a database server of this machine runs. */
    boolean isReadable(Site machine) {
        return !hasStoppedServer || machine != Site.DR;
    }

    void add() {
        backups.forEach(backup -> backup.nameless = true);
        added = model.newFact();
        running = true;
        newKeys = false;
        hasStoppedServer = false;
        machines = new Machines(model);
        lastRestore = null;
        warmCopy = null;
    }

    void write() {
        machines.change(machine(), data().with(Set.of(model.nextNumber())));
        storeState();
    }

    /** Only the machine in service is followed. */
    private void storeState() {
        if (id.isContinuous() && isConfirmed()) {
            backUp();
        }
    }

    void rewriteDocuments(boolean encrypted) {
        machines.change(machine(), new Data(data().writes(), model.nextNumber(), encrypted));
    }

    void changeKeys() {
        newKeys = true;
    }

    Backup backUp() {
        if (lastRestore != null && lastRestore.service() == Service.LEFT && lastRestore.machine() != machine()) {
            forgetRestore(); // the other machine has worked since
        }
        if (id.hasFiles() && newest().filter(this::continues).isPresent()) {
            confirm();
        }
        Backup backup = new Backup(model.newFact(), data(), machine());
        backup.confirmed = isConfirmed();
        backup.locked = model.knows(model.lock);
        backup.unchecked = newKeys || lastBackedUp != machine();
        newKeys = false;
        lastBackedUp = machine();
        backups.add(backup);
        return backup;
    }

    /** Whether no file of the backup is missing or changed, and all others were written after it. */
    private boolean continues(Backup last) {
        Data now = data();
        int then = last.made.number();
        return now.writes().containsAll(last.data.writes())
                && Sets.difference(now.writes(), last.data.writes()).stream().allMatch(write -> write > then)
                && now.edition() == last.data.edition();
    }

    /** Each import is older than all other backups. */
    Backup importArchive() {
        Backup backup = new Backup(model.newFact(), Data.INITIAL.with(Set.of(model.nextNumber())), Site.LOCAL);
        backup.imported = true;
        backups.addFirst(backup);
        return backup;
    }

    /** Replaces a machine's data by a restore, which must save what no backup has. */
    private void restore(Site machine, Data next) {
        // The model leaves open what can be undone after a split. A warm copy needs no undo.
        boolean hasUndo = !model.isSplit() && (machine != Site.DR || warmCopy == null);
        lastRestore = hasUndo
                ? new Restore(machine, dataOf(machine), next, isConfirmed() ? Service.KEPT : Service.ENTERED)
                : null;
        warmCopy = machine == Site.DR ? null : warmCopy;
        machines.restore(
                machine,
                next,
                history().stream()
                        .flatMap(backup -> backup.data.writes().stream())
                        .collect(Collectors.toSet()));
    }

    private Data newestData() {
        return newest().orElseThrow().data;
    }

    /** A restore over a folder leaves the files that the backup lacks. The operator deletes a PostgreSQL server's folder first. */
    void restoreInPlace() {
        if (id.shipsWal()) {
            machines.change(machine(), newestData());
            warmCopy = machine() == Site.DR ? null : warmCopy;
        } else {
            restore(machine(), id.hasFiles() ? newestData().with(data().writes()) : newestData());
        }
        confirm();
    }

    void rollBack(Backup to, boolean withUndo) {
        if (withUndo) {
            restore(machine(), to.data);
        } else {
            machines.change(machine(), to.data);
            forgetRestore();
        }
        storeState();
    }

    /** A restore that has only added files has no undo. */
    boolean canUndo() {
        return lastRestore != null
                && (lastRestore.service() == Service.KEPT || !model.isSplit())
                && isUp()
                && id.rollsBack()
                && lastRestore.machine() == machine()
                && lastRestore.after().equals(data())
                && !lastRestore.before().equals(data())
                && !(id.hasFiles() && data().equals(lastRestore.before().with(data().writes())))
                && !lastRestore.before().encrypted();
    }

    /** A machine that had entered service by the restore leaves it again, and the other way round. */
    void undo() {
        Restore undone = lastRestore;
        restore(machine(), undone.before());
        if (undone.service() == Service.LEFT) {
            confirm();
        } else if (undone.service() == Service.ENTERED) {
            machines.putIntoService(machine().other());
            if (lastRestore != null) {
                lastRestore = new Restore(machine(), lastRestore.before(), data(), Service.LEFT);
            }
        }
        storeState();
    }

    void forgetRestore() {
        lastRestore = null;
    }

    void warmStandIn() {
        restore(Site.DR, data());
        forgetRestore();
        warmCopy = data();
        hasStoppedServer = id.shipsWal();
    }

    /** Whether a plan would stop, because others have written to the warm copy. */
    boolean hasForeignWrites() {
        return machine() == Site.DR && warmCopy != null && !warmCopy.equals(data());
    }

    /** Whether a test must pass, because a run would complete if local were lost now. */
    boolean canTestPlan() {
        return exists()
                && id.hasStandIn()
                && model.is(Model.Phase.NORMAL)
                && !hasTestedPlan
                && isConfirmed()
                && !wasAttacked()
                && lateBackups().isEmpty()
                && (warmCopy == null || warmCopy.equals(dataOf(Site.DR)));
    }

    void testPlan() {
        hasTestedPlan = true;
        testedData = dataOf(Site.DR);
        hasStoppedServer = id.shipsWal();
    }

    boolean hasTestedPlan() {
        return hasTestedPlan;
    }

    /** Whether a run would find the stand-in as a passed test has left it, so that it must complete without any help. */
    boolean isTested() {
        return machine() == Site.DR && data().equals(testedData) && !isStoppedByLateBackup(Site.DR);
    }

    /** The operator first releases the late backups of the machine, since the plan stops for them. */
    void recoverByPlan() {
        hasTestedPlan &= !isTested();
        if (isStoppedByLateBackup(machine())) {
            backups.forEach(backup -> backup.late = false);
        }
        restore(machine(), newestData());
        confirm();
        hasStoppedServer &= machine() != Site.DR;
    }

    void confirm() {
        testedData = machine() == Site.DR ? null : testedData;
        machines.putIntoService(machine());
    }

    List<Backup> lateBackups() {
        return backups.stream().filter(backup -> backup.late).toList();
    }

    /** The last backup of a machine that has not entered service is held once the other site is active. */
    boolean mayBeLeftBehind(Backup backup) {
        int next = backups.indexOf(backup) + 1;
        return !backup.confirmed && (next == backups.size() || backups.get(next).machine != backup.machine);
    }

    boolean isStoppedByLateBackup(Site machine) {
        return lateBackups().stream().anyMatch(backup -> backup.machine == machine);
    }

    /** If only the lost site knew that its machine had entered service, the other one stays in service. */
    void loseSite() {
        if (machines.loseSite()) {
            for (Backup backup : backups) {
                backup.confirmed &= model.knows(backup.made) || backup.machine == machines.inService();
                backup.displaced = model.knows(backup.displaced) ? backup.displaced : null;
            }
        }
    }

    /** What only the lost site had is late if the other machine is in service. */
    void takeBackLostSite() {
        backups.stream()
                .filter(backup -> !model.knows(backup.made) && !backup.imported)
                .forEach(backup -> backup.late = backup.machine != machines.inService());
    }

    /** Notes what may expire now. Before an attack only bad backups may, until a later backup is marked good. */
    void applyRetention() {
        if (id.isContinuous()) {
            return; // each state of the last day stays
        }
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
            beforeAttack |= backup.confirmed && !judgedGood && (beginsAttack(backup) || isBad(backup));
            newer++;
            newerConfirmed += backup.confirmed ? 1 : 0;
        }
    }

    /** Later backups of the same encrypted files only inherit the suspicion, and may displace each other. */
    private boolean beginsAttack(Backup backup) {
        return backup.data.encrypted()
                && history().stream()
                        .takeWhile(earlier -> earlier != backup)
                        .noneMatch(earlier -> earlier.confirmed && earlier.data.edition() == backup.data.edition());
    }

    /** The backups among which the client's name chooses, oldest first. */
    List<Backup> history() {
        return backups.stream()
                .filter(backup -> model.knows(backup.made) && !backup.expired && !backup.nameless)
                .toList();
    }

    /** The backups that must be listed, and restore by their ids. A continuous client also has backups that start by themselves, and displace these. */
    List<Backup> kept() {
        return id.isContinuous()
                ? List.of()
                : backups.stream().filter(this::isKept).toList();
    }

    private boolean isKept(Backup backup) {
        return model.knows(backup.made)
                && !backup.expired
                && (!model.knows(backup.displaced) || backup.locked || backup.late || model.knows(backup.hold));
    }

    /** The newest confirmed backup. */
    Optional<Backup> newest() {
        return history().reversed().stream().filter(backup -> backup.confirmed).findFirst();
    }

    boolean wasAttacked() {
        return backups.stream().anyMatch(backup -> backup.data.encrypted() || backup.badMark != null);
    }

    /** The result of the default restore, which includes continuous states. */
    Expected latest() {
        Expected newest = chooseUnlessTainted(history());
        // The machine in service stores states by itself, and these inherit a suspicion from the other machine's
        // backups.
        boolean mayInherit =
                id.isContinuous() && isConfirmed() && !backups.isEmpty() && isTainted(backups.getLast()) != Truth.NO;
        return new Expected(newest.anyOf(), newest.required() && !mayInherit);
    }

    /** Whether the default restore is sure not to refuse. */
    boolean isRestorable() {
        return latest().required();
    }

    /** The result of {@code --at} with the time of this backup. */
    Expected at(Backup backup) {
        return chooseUnlessTainted(history().subList(0, history().indexOf(backup) + 1));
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
        boolean doubtful = sinceGoodMark(backup).anyMatch(earlier -> earlier.unchecked || earlier.data.encrypted());
        return doubtful || backup.imported ? Truth.MAYBE : Truth.YES;
    }

    /** Whether a backup is bad or suspect. An attack is sure to be noticed only by a comparison with the backup just before it. */
    private Truth isTainted(Backup backup) {
        List<Backup> encrypted = sinceGoodMark(backup)
                .filter(earlier -> earlier.data.encrypted())
                .toList();
        if (isBad(backup) || encrypted.stream().anyMatch(this::isNoticedAttack)) {
            return Truth.YES;
        }
        return encrypted.isEmpty() ? Truth.NO : Truth.MAYBE;
    }

    private boolean isNoticedAttack(Backup backup) {
        Backup previous = backups.get(backups.indexOf(backup) - 1);
        return Stream.of(previous, backup).allMatch(one -> one.confirmed && model.knows(one.made))
                && !backup.unchecked
                && !previous.data.encrypted();
    }

    /** A restore that names no backup refuses a bad or suspect one, rather than take it or an earlier one. */
    private Expected chooseUnlessTainted(List<Backup> candidates) {
        Expected newest = choose(candidates, _ -> Truth.YES);
        List<Backup> confirmed = candidates.reversed().stream()
                .filter(backup -> backup.confirmed)
                .toList();
        long mayBeGone = confirmed.stream().takeWhile(backup -> !isKept(backup)).count();
        Set<Truth> tainted =
                confirmed.stream().limit(mayBeGone + 1).map(this::isTainted).collect(Collectors.toSet());
        if (tainted.equals(Set.of(Truth.YES))) {
            return Expected.REFUSAL;
        }
        return new Expected(newest.anyOf(), newest.required() && tainted.equals(Set.of(Truth.NO)));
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
