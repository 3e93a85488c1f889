package io.holdfast.chaos.lifecycle;

import com.google.common.collect.Sets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** One client's machines in the {@link Model}: their data, which is in service, and the writes that restores have taken from them. */
final class Machines {
    private record Entry(Model.Fact made, Site machine) {}

    private final Model model;
    private final Map<Site, Data> data = new EnumMap<>(Site.class);

    /** Each entry into service, oldest first. */
    private final List<Entry> entries = new ArrayList<>();

    /** The writes that no backup had when a restore removed them, each with that restore. */
    private final Map<Integer, Model.Fact> removed = new TreeMap<>();

    /** A stand-in starts cold: with older data than the original, and a write of its own. */
    Machines(Model model) {
        this.model = model;
        data.put(Site.DR, Data.INITIAL.with(Set.of(model.nextNumber())));
        data.put(Site.LOCAL, Data.INITIAL.with(Set.of(model.nextNumber())));
    }

    Data dataOf(Site machine) {
        return data.get(machine);
    }

    /** A change that the product need not save: the application's own, or one that an operator has asked for by name. */
    void change(Site machine, Data next) {
        Sets.difference(dataOf(machine).writes(), next.writes()).forEach(removed::remove);
        data.put(machine, next);
    }

    /** @param backedUp the writes that need no saving, and that retention may give up with their backups */
    void restore(Site machine, Data next, Set<Integer> backedUp) {
        Set<Integer> gone = Sets.difference(dataOf(machine).writes(), next.writes());
        change(machine, next);
        Model.Fact restore = model.newFact();
        Sets.difference(gone, backedUp).forEach(write -> removed.put(write, restore));
    }

    /** The writes that exist only if the product has saved them of its own accord. */
    Set<Integer> mustBeSaved() {
        return removed.keySet().stream()
                .filter(write -> model.knows(removed.get(write)))
                .filter(write ->
                        data.values().stream().noneMatch(on -> on.writes().contains(write)))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    Site inService() {
        return entries.isEmpty() ? Site.LOCAL : entries.getLast().machine();
    }

    void putIntoService(Site machine) {
        if (machine != inService()) {
            entries.add(new Entry(model.newFact(), machine));
        }
    }

    /** Drops the entries into service that only a lost site knows, and returns whether there were any. */
    boolean loseSite() {
        return entries.removeIf(entry -> !model.knows(entry.made()));
    }
}
