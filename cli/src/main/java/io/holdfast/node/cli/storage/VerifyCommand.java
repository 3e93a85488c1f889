package io.holdfast.node.cli.storage;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.VerificationView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.ShortId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Verifies the stores of both sites. */
@Command(
        name = "verify",
        description = {
            "Check all stored data at both sites for damaged or missing chunks.",
            "Needs no key: a chunk is named by the hash of its encrypted bytes. Each store also"
                    + " does so automatically, once a month, and repairs what it can from the other site.",
            "Safe to interrupt with Ctrl-C.",
            "Exit code 0: no errors; 1: errors found; 4: a store was unreachable."
        },
        footer = {
            "",
            "Example: holdfast verify",
            "         holdfast verify --heal",
            "         holdfast verify --piece 0192f3c1-..."
        })
public final class VerifyCommand extends ApiCommand {

    private static final long IDLE_TIMEOUT_NANOS = 30_000_000_000L;
    private static final int MAX_BACKUPS_LISTED = 20;

    @Option(names = "--heal", description = "Repair damaged or missing data from the other site, and wait for it.")
    private boolean heal;

    @Option(
            names = "--piece",
            paramLabel = "ID",
            description = "Verify only this backup, at every store that should have it.")
    private @Nullable ShortId piece;

    @Override
    public int run(ClusterClient cluster, CommandOutput output) throws InterruptedException {
        Requests.Verify request = new Requests.Verify(
                JobCommandSupport.newId(), piece == null ? null : piece.resolveBackup(cluster), heal);
        VerificationView view = new VerificationView(List.of());
        try (CommandOutput.Progress progress = output.progress()) {
            long began = System.nanoTime();
            long lastActivity = began;
            while (System.nanoTime() - lastActivity < IDLE_TIMEOUT_NANOS) {
                try {
                    VerificationView now = cluster.write(api -> api.verify(request));
                    view = now;
                    if (now.stores().stream().allMatch(VerificationView.Store::ended)) {
                        break;
                    }
                    // The timeout for an unreachable store runs only while no other store is
                    // verifying.
                    if (now.stores().stream().anyMatch(s -> !s.ended() && s.problem() == null)) {
                        lastActivity = System.nanoTime();
                    }
                    progress.show(progressLine(now));
                } catch (ApiException e) {
                    if (view.stores().isEmpty() || isPermanent(e)) {
                        throw e;
                    }
                }
                JobCommandSupport.sleepBeforePoll(began);
            }
        }
        output.result(view, format(view, heal));
        return exitCode(view);
    }

    private static boolean isPermanent(ApiException e) {
        return e.kind() != ApiException.Kind.UNAVAILABLE && e.kind() != ApiException.Kind.UNKNOWN;
    }

    static int exitCode(VerificationView view) {
        if (view.stores().stream().anyMatch(s -> s.left() > 0)) {
            return ExitCode.FAILED;
        }
        return view.stores().stream().allMatch(VerificationView.Store::whole) ? ExitCode.DONE : ExitCode.UNKNOWN;
    }

    private static String progressLine(VerificationView view) {
        List<String> parts = new ArrayList<>();
        for (VerificationView.Store store : view.stores()) {
            String read = store.allBytes() > 0
                    ? Math.min(100, store.bytes() * 100 / store.allBytes())
                            + " % of "
                            + CliFormat.bytes(store.allBytes())
                    : CliFormat.bytes(store.bytes());
            parts.add(store.site()
                    + " "
                    + (store.problem() != null ? "waiting" : read)
                    + (store.found() > 0 ? ", " + store.found() + " damaged" : ""));
        }
        return "verify  " + String.join("  ", parts);
    }

    /** Whether a backup is damaged in two stores, in which case both may lack the same chunk. */
    private static boolean isDamagedInTwoStores(VerificationView view) {
        List<UUID> pieces = view.stores().stream()
                .flatMap(s -> s.pieces().stream())
                .map(VerificationView.Piece::piece)
                .toList();
        return Set.copyOf(pieces).size() < pieces.size();
    }

    static String format(VerificationView view, boolean heal) {
        StringBuilder text = new StringBuilder();
        CliFormat.Table stores =
                new CliFormat.Table("SITE", "STORE", ">CHUNKS", ">READ", ">DAMAGED", ">STILL DAMAGED", "");
        Map<UUID, String> damaged = new LinkedHashMap<>();
        for (VerificationView.Store store : view.stores()) {
            stores.row(
                    store.site(),
                    store.endpoint(),
                    CliFormat.count(store.chunks()),
                    CliFormat.bytes(store.bytes()),
                    CliFormat.count(store.found()),
                    CliFormat.count(store.left()),
                    Objects.requireNonNullElse(store.problem(), ""));
            store.pieces().forEach(p -> damaged.put(p.piece(), p.client()));
        }
        text.append(stores).append('\n');
        if (!damaged.isEmpty()) {
            CliFormat.Table pieces = new CliFormat.Table("BACKUP DAMAGED", "CLIENT");
            damaged.entrySet().stream()
                    .limit(MAX_BACKUPS_LISTED)
                    .forEach(p -> pieces.row(p.getKey().toString(), p.getValue()));
            text.append(pieces);
            if (damaged.size() > MAX_BACKUPS_LISTED) {
                text.append("and %s more: see --json\n".formatted(damaged.size() - MAX_BACKUPS_LISTED));
            }
            text.append('\n');
        }
        long left =
                view.stores().stream().mapToLong(VerificationView.Store::left).sum();
        boolean all = view.stores().stream().allMatch(VerificationView.Store::whole);
        if (left > 0 && view.stores().stream().anyMatch(s -> s.left() > 0 && s.problem() != null)) {
            text.append("First fix the problem in the last column, then: holdfast verify --heal\n");
        } else if (left > 0 && heal) {
            text.append("Data damaged at both sites is stored again by the next backup,"
                    + " where its source still has it: holdfast backup CLIENT\n");
        } else if (left > 0 && isDamagedInTwoStores(view)) {
            text.append("Repair from the other site: holdfast verify --heal\nData damaged at both sites is stored"
                    + " again by the next backup, where its source still has it: holdfast backup CLIENT\n");
        } else if (left > 0) {
            text.append("Repair it from the other site: holdfast verify --heal\n");
        } else if (all) {
            text.append("No errors found.\n");
        } else {
            text.append("Verification is incomplete. Try again when every store is reachable.\n");
        }
        return text.toString();
    }
}
