package io.holdfast.node.console.dr;

import io.holdfast.node.api.EndingView;
import io.holdfast.node.api.GcView;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.HoldView;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.api.StatusView.Store;
import io.holdfast.node.api.StoreForecast;
import io.holdfast.node.api.VaultView;
import io.holdfast.node.console.AnswerOrError;
import io.holdfast.web.page.PageFormat;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * The model of the page for storage and garbage collection. Pure.
 *
 * @param stores each store once, however many devices it serves
 * @param problems filtered to those about stores
 */
public record StoragePage(
        List<Store> stores,
        List<VaultView> vaults,
        List<Need> problems,
        AnswerOrError<List<ResourceView>> devices,
        AnswerOrError<GcView> gc,
        AnswerOrError<List<EndingView>> endings,
        AnswerOrError<List<HoldView>> holds,
        AnswerOrError<List<StoreForecast>> forecasts,
        AnswerOrError<HistoryView> history) {
    private static final int MAX_LISTED_CLIENTS = 10;
    private static final Set<String> STORAGE_PROBLEM_KINDS = Set.of(
            "storage-lost",
            "damage",
            "pool-member",
            "disk",
            "bucket",
            "bucket-unlocked",
            "vault-fails",
            "vault-behind",
            "one-copy",
            "device-elsewhere",
            "index",
            "not-shipped",
            "record-not-copied",
            "deletion-fails",
            "deletion-waits");

    public StoragePage {
        Set<String> seen = new HashSet<>();
        stores = stores.stream().filter(s -> seen.add(s.endpoint())).toList();
        problems = problems.stream()
                .filter(n ->
                        STORAGE_PROBLEM_KINDS.contains(n.kind()) || n.subject().startsWith("storage"))
                .toList();
    }

    public PageHeadline headline() {
        if (stores.isEmpty()) {
            return new PageHeadline("This node knows of no store", "Add a device (a backup target) first.");
        }
        List<String> unreachable =
                stores.stream().filter(s -> !s.reachable()).map(Store::site).toList();
        if (!unreachable.isEmpty()) {
            return new PageHeadline(
                    "No answer from "
                            + (unreachable.size() == 1 ? "the store" : unreachable.size() + " stores")
                            + " at "
                            + FailoverChecklists.summarizeNames(unreachable),
                    "Start the node that serves it. If its disks are lost while its site is active, use the other site's store.");
        }
        Store tightest =
                stores.stream().min(Comparator.comparingLong(Store::freeBytes)).orElseThrow();
        String usage = "%s stored, %s free".formatted(Sizes.of(tightest.packBytes()), Sizes.of(tightest.freeBytes()));
        if (!problems.isEmpty()) {
            return new PageHeadline(
                    hasProblem("damage") ? "A store is damaged" : "The stores need attention",
                    "At " + tightest.site() + ": " + usage + ".");
        }
        return new PageHeadline(
                usage,
                (stores.size() > 1 ? "That is the store with the least free space. " : "")
                        + "Verified monthly. No errors found.");
    }

    /** Returns the tone of a vault's badge. */
    public String tone(VaultView vault) {
        if (vault.state() == VaultView.State.FAILING) {
            return "bad";
        }
        return vault.state() == VaultView.State.UNKNOWN
                        || problems.stream().anyMatch(n -> n.subject().equals("vault " + vault.name()))
                ? "warn"
                : vault.state() == VaultView.State.BUSY ? "live" : "good";
    }

    public boolean hasProblem(String kind) {
        return problems.stream().anyMatch(n -> n.kind().equals(kind));
    }

    /** Describes when the store will be full, or why that is unknown. */
    public String capacityForecast(Store store) {
        return forecasts.toOptional().stream()
                .flatMap(List::stream)
                .filter(f -> f.endpoint().equals(store.endpoint()))
                .map(StoreForecast::sentence)
                .findFirst()
                .orElse("unknown");
    }

    /** The size of all backups, what they take on a site's disks, and the ratio of the two. */
    public String savingsSummary(String site) {
        List<Store> there =
                stores.stream().filter(store -> store.site().equals(site)).toList();
        Optional<Long> backups = history.toOptional().flatMap(StoragePage::backupBytes);
        if (backups.isEmpty() || there.isEmpty() || !there.stream().allMatch(Store::reachable)) {
            return "The size of all backups is not known at the moment.";
        }
        long onDisk = there.stream().mapToLong(Store::packBytes).sum();
        return "Backups of %s take %s on disk at %s%s"
                .formatted(
                        Sizes.of(backups.get()),
                        Sizes.of(onDisk),
                        site,
                        backups.get() == 0 || onDisk == 0
                                ? "."
                                : String.format(
                                        Locale.ROOT,
                                        ": %.1f to 1, after deduplication and compression.",
                                        (double) backups.get() / onDisk));
    }

    /** Returns the total size of all clients' backups; empty if any client's is unknown. */
    public static Optional<Long> backupBytes(HistoryView history) {
        return history.clients().stream().anyMatch(client -> client.backupBytes() == null)
                ? Optional.empty()
                : Optional.of(
                        history.clients().stream().mapToLong(StoragePage::size).sum());
    }

    /** Returns the size of a client's backups in bytes; 0 if unknown. */
    public static long size(HistoryView.Client client) {
        return Objects.requireNonNullElse(client.backupBytes(), 0L);
    }

    /** The clients whose backups are largest, the biggest first. */
    public static List<HistoryView.Client> largestClients(HistoryView history) {
        return history.clients().stream()
                .filter(client -> size(client) > 0)
                .sorted(Comparator.comparingLong(StoragePage::size).reversed())
                .limit(MAX_LISTED_CLIENTS)
                .toList();
    }

    /** Returns the status of garbage collection: what it waits for, and a line for each store. */
    public static List<ChecklistItem> gcChecklist(GcView gc) {
        List<ChecklistItem> lines = new ArrayList<>();
        for (String why : gc.waits()) {
            lines.add(new ChecklistItem("wait", "Nothing is deleted for now", "", why));
        }
        for (GcView.Store store : gc.stores()) {
            String name = "Store " + store.endpoint() + " at " + store.site();
            long marked = store.marks().stream().mapToLong(GcView.Mark::bytes).sum();
            String figure = marked == 0 ? "" : Sizes.of(marked);
            if (!store.reachable()) {
                lines.add(new ChecklistItem("bad", name + " does not answer", "", ""));
            } else if (!store.freezes().isEmpty()) {
                lines.add(new ChecklistItem(
                        "wait", name + " deletes nothing for now", figure, String.join("; ", store.freezes())));
            } else if (marked > 0) {
                lines.add(new ChecklistItem(
                        "wait",
                        name + " has marked unused data",
                        figure,
                        "It is deleted once marked twice, "
                                + PageFormat.duration((double) store.graceSeconds())
                                + " apart."));
            } else {
                lines.add(new ChecklistItem("good", name + " has nothing marked for deletion", "", ""));
            }
        }
        return lines;
    }
}
