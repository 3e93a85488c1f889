package io.holdfast.harness.report;

import io.holdfast.harness.history.Names;
import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import io.holdfast.harness.history.Outcome;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;

/** The two pictures that share the run's time axis: the machines' lanes, and the latencies. */
final class Timeline {
    private static final int WIDTH = 1200;
    private static final int LEFT = 80;
    private static final List<Outcome> ROWS = List.of(Outcome.values());
    private static final int LANE = 74;
    private static final int AXIS = 20;
    private static final int DECADE = 36;
    private static final double LETTER_WIDTH = 6.2;
    private static final List<String> DECADES =
            List.of("1 ms", "10 ms", "100 ms", "1 s", "10 s", "100 s");
    private static final Set<OperationType> SHOWN =
            Set.of(
                    OperationType.WRITE,
                    OperationType.BACKUP,
                    OperationType.RESTORE,
                    OperationType.EXPIRE);

    private final List<Operation> history;
    private final long end;

    Timeline(List<Operation> history) {
        this.history = history;
        this.end = history.stream().mapToLong(Operation::end).max().orElse(1);
    }

    private double x(long micros) {
        return LEFT + (WIDTH - LEFT - 20.0) * micros / end;
    }

    /** Each lane has the machine's faults, its role and epoch, and its operations in a row for each outcome. */
    String lanes(List<String> machines) {
        Svg svg = new Svg(WIDTH, machines.size() * LANE + AXIS);
        drawAxis(svg, machines.size() * LANE);
        for (int i = 0; i < machines.size(); i++) {
            String machine = machines.get(i);
            int top = i * LANE;
            svg.rect("rule", 0, top, WIDTH, 1, "");
            svg.text("name", 0, top + 44, machine);
            drawFaults(svg, machine, top + 3);
            drawRoles(svg, machine, top + 32);
            Set<String> drawn = new HashSet<>();
            for (Operation op : history) {
                if (op.node().equals(machine)
                        && SHOWN.contains(op.type())
                        && drawn.add(Math.round(x(op.start())) + " " + op.outcome())) {
                    svg.rect(
                            Names.of(op.outcome()),
                            x(op.start()),
                            top + 51 + 7.0 * ROWS.indexOf(op.outcome()),
                            1.2,
                            6,
                            op + " " + op.text("error"));
                } else if (op.node().equals(machine) && op.type() == OperationType.EXIT) {
                    svg.rect(
                            "exit",
                            x(op.start()),
                            top + 28,
                            3,
                            24,
                            op + ", code " + op.text("code"));
                }
            }
        }
        return svg.render("A lane for each machine");
    }

    private void drawFaults(Svg svg, String machine, int top) {
        long busyUntil = 0;
        for (Operation fault : Operation.all(history, OperationType.FAULT)) {
            if (fault.list("machines").contains(machine)) {
                String name = fault.text("fault");
                drawBar(
                        svg,
                        "fault",
                        fault.start(),
                        fault.end(),
                        fault.start() < busyUntil ? top + 14 : top,
                        13,
                        name,
                        name
                                + ":"
                                + fault.text("target")
                                + ", "
                                + fault.text("evidence")
                                + fault.text("error"));
                busyUntil = Math.max(busyUntil, fault.end());
            }
        }
    }

    private void drawRoles(Svg svg, String machine, int top) {
        List<Operation> polls =
                Operation.all(history, OperationType.HEALTH).stream()
                        .filter(op -> op.node().equals(machine))
                        .toList();
        int first = 0;
        for (int i = 1; i <= polls.size(); i++) {
            Operation poll = polls.get(first);
            if (i == polls.size() || !state(polls.get(i)).equals(state(poll))) {
                String style =
                        switch (poll.text("role")) {
                            case "ACTIVE" -> "active";
                            case "STANDBY", "WITNESS", "STORAGE" -> "standby";
                            case "" -> "silent";
                            default -> "changing";
                        };
                drawBar(
                        svg,
                        style,
                        poll.start(),
                        i == polls.size() ? end : polls.get(i).start(),
                        top,
                        16,
                        poll.text("epoch"),
                        state(poll));
                first = i;
            }
        }
    }

    private static String state(Operation poll) {
        return poll.isOk() ? poll.text("role") + " in epoch " + poll.text("epoch") : "no answer";
    }

    private void drawBar(
            Svg svg,
            String style,
            long from,
            long to,
            int top,
            int height,
            String label,
            String tooltip) {
        double width = Math.max(1, x(to) - x(from));
        svg.rect(style, x(from), top, width, height, tooltip);
        int letters = (int) (width / LETTER_WIDTH);
        if (letters >= label.length() || (letters >= 3 && style.equals("fault"))) {
            svg.text(
                    "label",
                    x(from) + 2,
                    top + height / 2.0 + 4,
                    label.substring(0, Math.min(letters, label.length())));
        }
    }

    /** Draws the operations' latencies on a logarithmic scale, with the faults shaded behind them. */
    String latencies() {
        int bottom = DECADE * (DECADES.size() - 1) + 10;
        Svg svg = new Svg(WIDTH, bottom + AXIS);
        for (Operation fault : Operation.all(history, OperationType.FAULT)) {
            svg.rect(
                    "shade",
                    x(fault.start()),
                    0,
                    x(fault.end()) - x(fault.start()),
                    bottom,
                    fault.text("fault"));
        }
        drawAxis(svg, bottom);
        for (int i = 0; i < DECADES.size(); i++) {
            svg.rect("rule", LEFT, bottom - i * DECADE, WIDTH - LEFT, 1, "");
            svg.text("end", LEFT - 6, bottom - i * DECADE + 4, DECADES.get(i));
        }
        Set<String> drawn = new HashSet<>();
        for (Operation op : history) {
            double y =
                    bottom
                            - DECADE
                                    * Math.clamp(
                                            Math.log10((op.end() - op.start()) / 1000.0),
                                            0,
                                            DECADES.size() - 1);
            String style =
                    op.isOk()
                                    && op.type() != OperationType.WRITE
                                    && op.type() != OperationType.EXPIRE
                            ? "job"
                            : Names.of(op.outcome());
            if (SHOWN.contains(op.type())
                    && drawn.add(Math.round(x(op.start()) / 2) + " " + Math.round(y / 2) + style)) {
                svg.rect(style, x(op.start()), y - 1, 2.2, 2.2, "");
            }
        }
        return svg.render("Latencies over time");
    }

    private void drawAxis(Svg svg, int bottom) {
        long seconds = end / 1_000_000;
        long step =
                LongStream.of(5, 10, 30, 60, 120, 300)
                        .filter(candidate -> seconds / candidate <= 14)
                        .findFirst()
                        .orElse(600);
        for (long second = 0; second <= seconds; second += step) {
            svg.rect("rule", x(second * 1_000_000), 0, 1, bottom, "");
            svg.text("middle", x(second * 1_000_000), bottom + 15, second + " s");
        }
    }
}
