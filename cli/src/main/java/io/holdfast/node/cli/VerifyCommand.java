package io.holdfast.node.cli;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.VerificationView;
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

/** Reads the stores of both sites through. */
@Command(
        name = "verify",
        description = {
            "Read every chunk of both sites' stores, and say what is damaged or gone.",
            "Needs no key: a chunk is named by the hash of its sealed bytes. Each store also does"
                    + " so by itself, once a month, and puts back what it can from the other site.",
            "Ctrl-C ends it; nothing is changed by that.",
            "Exit code 0: all is whole; 1: something is not; 4: a store could not be asked."
        },
        footer = {
            "",
            "Example: holdfast verify",
            "         holdfast verify --heal",
            "         holdfast verify --piece 0192f3c1-..."
        })
final class VerifyCommand extends ApiCommand {
    private static final long POLL_MILLIS = 500;
    private static final long PATIENCE_NANOS = 30_000_000_000L;
    private static final int SHOWN = 20;

    @Option(
            names = "--heal",
            description = "Put back from the other site what is damaged or gone, and wait for it.")
    private boolean heal;

    @Option(
            names = "--piece",
            paramLabel = "ID",
            description = "Read this data piece alone, at every store that should have it.")
    private @Nullable ShortId piece;

    @Override
    int run(ClusterClient cluster, CommandOutput output) throws InterruptedException {
        Requests.Verify request =
                new Requests.Verify(
                        JobCommandSupport.newId(),
                        piece == null ? null : piece.piece(cluster),
                        heal);
        VerificationView view = new VerificationView(List.of());
        try (CommandOutput.Progress progress = output.progress()) {
            long heard = System.nanoTime();
            while (System.nanoTime() - heard < PATIENCE_NANOS) {
                try {
                    VerificationView now = cluster.write(api -> api.verify(request));
                    view = now;
                    if (now.stores().stream().allMatch(VerificationView.Store::ended)) {
                        break;
                    }
                    // One that does not answer is waited for, as long as no other works.
                    if (now.stores().stream().anyMatch(s -> !s.ended() && s.problem() == null)) {
                        heard = System.nanoTime();
                    }
                    progress.show(line(now));
                } catch (ApiException e) {
                    if (view.stores().isEmpty() || isFinal(e)) {
                        throw e;
                    }
                }
                Thread.sleep(POLL_MILLIS);
            }
        }
        output.result(view, show(view, heal));
        return exitCode(view);
    }

    private static boolean isFinal(ApiException e) {
        return e.kind() != ApiException.Kind.UNAVAILABLE && e.kind() != ApiException.Kind.UNKNOWN;
    }

    static int exitCode(VerificationView view) {
        if (view.stores().stream().anyMatch(s -> s.left() > 0)) {
            return ExitCode.FAILED;
        }
        return view.stores().stream().allMatch(VerificationView.Store::whole)
                ? ExitCode.DONE
                : ExitCode.UNKNOWN;
    }

    private static String line(VerificationView view) {
        List<String> parts = new ArrayList<>();
        for (VerificationView.Store store : view.stores()) {
            String read =
                    store.allBytes() > 0
                            ? Math.min(100, store.bytes() * 100 / store.allBytes())
                                    + " % of "
                                    + CliFormat.bytes(store.allBytes())
                            : CliFormat.bytes(store.bytes());
            parts.add(
                    store.site()
                            + " "
                            + (store.problem() != null ? "is waited for" : read)
                            + (store.found() > 0 ? ", " + store.found() + " damaged" : ""));
        }
        return "verify  " + String.join("  ", parts);
    }

    /** Whether a piece is not whole at two stores: then the same chunk may be damaged at both. */
    private static boolean isHurtTwice(VerificationView view) {
        List<UUID> pieces =
                view.stores().stream()
                        .flatMap(s -> s.pieces().stream())
                        .map(VerificationView.Piece::piece)
                        .toList();
        return Set.copyOf(pieces).size() < pieces.size();
    }

    static String show(VerificationView view, boolean heal) {
        StringBuilder text = new StringBuilder();
        CliFormat.Table stores =
                new CliFormat.Table(
                        "SITE", "STORE", ">CHUNKS", ">READ", ">DAMAGED", ">STILL DAMAGED", "");
        Map<UUID, String> hurt = new LinkedHashMap<>();
        for (VerificationView.Store store : view.stores()) {
            stores.row(
                    store.site(),
                    store.endpoint(),
                    CliFormat.count(store.chunks()),
                    CliFormat.bytes(store.bytes()),
                    CliFormat.count(store.found()),
                    CliFormat.count(store.left()),
                    Objects.requireNonNullElse(store.problem(), ""));
            store.pieces().forEach(p -> hurt.put(p.piece(), p.client()));
        }
        text.append(stores).append('\n');
        if (!hurt.isEmpty()) {
            CliFormat.Table pieces = new CliFormat.Table("PIECE NOT WHOLE", "CLIENT");
            hurt.entrySet().stream()
                    .limit(SHOWN)
                    .forEach(p -> pieces.row(p.getKey().toString(), p.getValue()));
            text.append(pieces);
            if (hurt.size() > SHOWN) {
                text.append("and ").append(hurt.size() - SHOWN).append(" more: see --json\n");
            }
            text.append('\n');
        }
        long left = view.stores().stream().mapToLong(VerificationView.Store::left).sum();
        boolean all = view.stores().stream().allMatch(VerificationView.Store::whole);
        if (left > 0 && view.stores().stream().anyMatch(s -> s.left() > 0 && s.problem() != null)) {
            text.append("First see to what the last column says, then: holdfast verify --heal\n");
        } else if (left > 0 && heal) {
            text.append(
                    "What is whole at neither site is stored again by the next backup, where its"
                            + " source still has it: holdfast backup CLIENT\n");
        } else if (left > 0 && isHurtTwice(view)) {
            text.append(
                    "Put back what the other site still has whole: holdfast verify --heal\n"
                            + "What neither has is stored again by the next backup, where its"
                            + " source still has it: holdfast backup CLIENT\n");
        } else if (left > 0) {
            text.append("Put it back from the other site: holdfast verify --heal\n");
        } else if (all) {
            text.append("All that was read is whole.\n");
        } else {
            text.append("Not all could be read. Ask again when each store answers.\n");
        }
        return text.toString();
    }
}
