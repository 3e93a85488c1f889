package io.holdfast.harness.workload;

import io.holdfast.harness.checker.AppendChecker;
import io.holdfast.harness.checker.BackupChecker;
import io.holdfast.harness.checker.CatalogChecker;
import io.holdfast.harness.checker.CheckResult;
import io.holdfast.harness.checker.EpochChecker;
import io.holdfast.harness.checker.FencingChecker;
import io.holdfast.harness.checker.ForkChecker;
import io.holdfast.harness.checker.GcChecker;
import io.holdfast.harness.checker.RecoveryChecker;
import io.holdfast.harness.checker.RegisterChecker;
import io.holdfast.harness.cluster.RunContext;
import io.holdfast.harness.history.Operation;
import java.io.IOException;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** A generator of operations with its checker. Any of them can run together. */
public enum Workload {
    REGISTER("writes and compare-and-sets on the resource DB are linearizable"),
    APPEND("lists in the resource DB keep every element, in order"),
    FORK("an acknowledged write survives a failover, or is in the reconcile report"),
    BACKUPS("backups restore byte for byte, also while a site is lost"),
    CATALOG("both sites' catalogs have the same rows and sums"),
    GC("garbage is deleted, and only after two marks"),
    EPOCHS("an epoch has one active site, and a stale one acknowledges nothing"),
    FENCING("storages and catalogs refuse orders of a stale epoch"),
    RECOVERY("writes and restores resume; measures RTO and RPO");

    private final String description;

    Workload(String description) {
        this.description = description;
    }

    public String description() {
        return description;
    }

    /** These workloads, and those whose operations their checkers need. */
    public static Set<Workload> withPrerequisites(Collection<Workload> chosen) {
        Set<Workload> all = EnumSet.copyOf(chosen);
        if (all.contains(CATALOG) || all.contains(GC)) {
            all.add(BACKUPS);
        }
        if (all.contains(EPOCHS)) {
            all.add(REGISTER);
        }
        return all;
    }

    public Generator generator(RunContext context) throws IOException {
        return switch (this) {
            case REGISTER -> new ResourceGenerators(context)::registerClients;
            case APPEND -> new ResourceGenerators(context)::appendClients;
            case FORK -> new ResourceGenerators(context)::editClients;
            case BACKUPS -> new BackupGenerator(context);
            case CATALOG -> new CatalogReader(context);
            case GC -> new GcObserver(context);
            case EPOCHS -> List::of; // every run polls the nodes
            case FENCING -> new StaleOrderGenerator(context);
            case RECOVERY -> new RecoveryProbe(context);
        };
    }

    public CheckResult check(List<Operation> history) {
        return switch (this) {
            case REGISTER -> RegisterChecker.check(history);
            case APPEND -> AppendChecker.check(history);
            case FORK -> ForkChecker.check(history);
            case BACKUPS -> BackupChecker.check(history);
            case CATALOG -> CatalogChecker.check(history);
            case GC -> GcChecker.check(history);
            case EPOCHS -> EpochChecker.check(history);
            case FENCING -> FencingChecker.check(history);
            case RECOVERY -> RecoveryChecker.check(history);
        };
    }
}
