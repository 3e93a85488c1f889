package io.holdfast.chaos.bench;

import com.google.common.base.Throwables;
import io.holdfast.drill.process.AotTraining;
import io.holdfast.standard.Site;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The time from the loss of a site until a recovery plan's applications answer: see {@code ops/bench/recover}. */
@Command(name = "ops/bench/recover")
public final class RecoverBench implements Callable<Integer> {

    private static final int FAILED = 3;
    private static final double MAX_GROWTH = 1.5;
    private static final double MAX_TEST_GROWTH = 2;
    private static final double MIN_SPEEDUP = 5;

    private enum Case {
        SHOP,
        MANY
    }

    @Parameters(arity = "0..2")
    private List<Case> cases = List.of(Case.values());

    @Option(names = "--sizes", split = ",")
    private List<Double> sizes = List.of(1.0, 10.0);

    @Option(names = "--round-trip")
    private @Nullable Double roundTrip;

    @Option(names = "--clients")
    private int clients = 200;

    @Option(names = "--json")
    private boolean json;

    private final List<BenchResultRow> rows = new ArrayList<>();
    private final List<String> figures = new ArrayList<>();

    private RecoverBench() {}

    /** Runs it. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new RecoverBench())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(args));
    }

    @Override
    public Integer call() throws Exception {
        sizes = sizes.stream().sorted().toList();
        if (sizes.getFirst() < 0.01 || clients < 10 || clients > 500) {
            System.err.println("Expected sizes of at least 0.01 GB, and 10 to 500 clients; see --help.");
            return CommandLine.ExitCode.USAGE;
        }
        File scratch = new File(System.getProperty("java.io.tmpdir"));
        double needed = 1 + (cases.contains(Case.SHOP) ? 5 * sizes.getLast() : 0);
        if (scratch.getUsableSpace() < needed * 1e9) {
            System.err.printf("%.0f GB must be free in %s; set TMPDIR, or see --help.%n", needed, scratch);
            return CommandLine.ExitCode.USAGE;
        }
        AotTraining.prepare(PlanOperator::tell);
        boolean whole = true;
        try {
            if (cases.contains(Case.SHOP)) {
                shops();
            }
            if (cases.contains(Case.MANY)) {
                many();
            }
        } catch (Exception e) {
            figures.add("FAILED: " + Throwables.getRootCause(e));
            whole = false;
        }
        boolean ok = whole && rows.stream().allMatch(BenchResultRow::ok);
        BenchResultRow.print(
                rows,
                ok,
                json,
                "from the kill to the first right answer, with 1 % changed",
                Map.of("gigabytes", sizes, "clients", clients, "figures", figures));
        figures.forEach(json ? System.err::println : System.out::println);
        return !whole ? FAILED : ok ? CommandLine.ExitCode.OK : 1;
    }

    private void shops() throws Exception {
        List<ShopRecovery.Times> times = new ArrayList<>();
        for (double size : sizes) {
            figures.add("The shop with " + size + " GB:");
            PlanOperator.tell(figures.getLast());
            boolean goesHome = size <= (roundTrip == null ? sizes.getFirst() : roundTrip);
            try (BenchCluster cluster = BenchCluster.start("p2-small", null)) {
                PlanOperator operator = new PlanOperator(cluster, figures);
                try (ShopRecovery shop = new ShopRecovery(operator, size)) {
                    times.add(operator.explained(() -> shop.measure(goesHome)));
                }
            }
        }
        ShopRecovery.Times largest = times.getLast();
        if (times.size() > 1) {
            addGrowthRow("time", largest.holdfast() / times.getFirst().holdfast(), MAX_GROWTH);
            addGrowthRow("plan test", largest.test() / times.getFirst().test(), MAX_TEST_GROWTH);
        }
        double share = largest.holdfast() / largest.restic();
        addRow(
                "time with %s GB, as a share of restic's".formatted(sizes.getLast()),
                share,
                1 / MIN_SPEEDUP,
                String.format(Locale.ROOT, "%.2f times as fast, of at least %.0f", 1 / share, MIN_SPEEDUP));
    }

    private void addGrowthRow(String what, double growth, double limit) {
        addRow(
                "%s with %s GB, as a share of that with %s GB".formatted(what, sizes.getLast(), sizes.getFirst()),
                growth,
                limit,
                String.format(Locale.ROOT, "%.2f times as long, of at most %.1f", growth, limit));
    }

    private void addRow(String name, double share, double limit, String words) {
        rows.add(new BenchResultRow(
                name, 100 * share, 100 * limit, "%", "", List.of(words + (share <= limit ? ": met" : ": MISSED"))));
    }

    private void many() throws Exception {
        figures.add("A plan of " + clients + " clients:");
        PlanOperator.tell(figures.getLast());
        try (BenchCluster cluster = BenchCluster.start("p2-small", null);
                ClientFleet fleet = new ClientFleet(cluster.folder(), clients)) {
            PlanOperator operator = new PlanOperator(cluster, figures);
            var _ = operator.explained(() -> recoverFleet(operator, fleet));
        }
    }

    private boolean recoverFleet(PlanOperator operator, ClientFleet fleet) throws Exception {
        List<Site> sites = List.of(Site.LOCAL, Site.DR);
        List<String> names =
                IntStream.range(0, clients).mapToObj(ClientFleet::name).toList();
        Path folder = operator.cluster.folder();
        String each = "for name in " + String.join(" ", names) + "; do %s; done";
        operator.sh("mkdir trees dr started; "
                + each.formatted("mkdir trees/$name; head -c 200000 /dev/urandom | split -d -b 2000 - trees/$name/"));
        PlanOperator.tell("Enrolling the clients, and starting their agents");
        operator.holdfast(
                "client", "add", "--from", fleet.table(sites, _ -> "", _ -> "").toString());
        // The start hook notes what it finds, which shows that it has run after the restore.
        Files.writeString(folder.resolve("app"), """
                #!/bin/sh
                name=${0%%-dr/data/hooks/app}; name=${name##*/}; cd %s
                if [ "$HOLDFAST_ACTION" = start ]; then cp trees/$name/00 started/$name; else test -s started/$name; fi
                """.formatted(folder));
        operator.sh(each.formatted("install -D app cluster/agents/$name-dr/data/hooks/app"));
        fleet.start(List.of(Site.LOCAL), 1);
        fleet.start(
                List.of(Site.DR),
                1,
                List.of("unshare", "--mount", "sh", "-c", "mount --bind dr trees && exec \"$@\"", "sh"));
        operator.backUp(names);
        operator.warm(names);

        operator.stopFollowing(names);
        operator.sh(each.formatted("head -c 2000 /dev/urandom >trees/$name/00"));
        operator.backUp(names);
        operator.sh("test $(diff -rq trees dr | wc -l) = " + clients);

        // Last, so that the cluster's own test of the new plan does not run beside the recovery.
        operator.applyPlan("many", "steps: [{name: all, restore: %s, start: app, check: app}]".formatted(names));
        operator.startClock();
        fleet.kill(Site.LOCAL);
        var _ = operator.failOver("many", () -> true);
        operator.sh("diff -r trees dr; " + each.formatted("cmp trees/$name/00 started/$name"));
        operator.figure("each client has its files, and was started with them");
        return true;
    }
}
