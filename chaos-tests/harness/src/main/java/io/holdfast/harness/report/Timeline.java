package io.holdfast.harness.report;

import io.holdfast.harness.history.EnumNames;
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
    private static final int LEFT_MARGIN = 80;
    private static final List<Outcome> OUTCOME_ROWS = List.of(Outcome.values());
    private static final int LANE_HEIGHT = 74;
    private static final int AXIS_HEIGHT = 20;
    private static final int DECADE_HEIGHT = 36;
    private static final double LETTER_WIDTH = 6.2;
    private static final List<String> DECADE_LABELS = List.of("1 ms", "10 ms", "100 ms", "1 s", "10 s", "100 s");
    private static final Set<OperationType> SHOWN_TYPES =
            Set.of(OperationType.WRITE, OperationType.BACKUP, OperationType.RESTORE, OperationType.EXPIRE);

    private final List<Operation> history;
    private final long endMicros;

    Timeline(List<Operation> history) {
        this.history = history;
        this.endMicros = history.stream().mapToLong(Operation::end).max().orElse(1);
    }

    private double toX(long micros) {
        return LEFT_MARGIN + (WIDTH - LEFT_MARGIN - 20.0) * micros / endMicros;
    }

    /** Each lane has the machine's faults, its role and epoch, and its operations in a row for each outcome. */
    String renderLanes(List<String> machines) {
        Svg svg = new Svg(WIDTH, machines.size() * LANE_HEIGHT + AXIS_HEIGHT);
        drawAxis(svg, machines.size() * LANE_HEIGHT);
        for (int i = 0; i < machines.size(); i++) {
            String machine = machines.get(i);
            int top = i * LANE_HEIGHT;
            svg.rect("rule", 0, top, WIDTH, 1, "");
            svg.text("name", 0, top + 44, machine);
            drawFaults(svg, machine, top + 3);
            drawRoles(svg, machine, top + 32);
            Set<String> drawn = new HashSet<>();
            for (Operation op : history) {
                if (op.node().equals(machine)
                        && SHOWN_TYPES.contains(op.type())
                        && drawn.add(Math.round(toX(op.start())) + " " + op.outcome())) {
                    svg.rect(
                            EnumNames.of(op.outcome()),
                            toX(op.start()),
                            top + 51 + 7.0 * OUTCOME_ROWS.indexOf(op.outcome()),
                            1.2,
                            6,
                            op + " " + op.text("error"));
                } else if (op.node().equals(machine) && op.type() == OperationType.EXIT) {
                    svg.rect("exit", toX(op.start()), top + 28, 3, 24, op + ", code " + op.text("code"));
                }
            }
        }
        return svg.render("A lane for each machine");
    }

    private void drawFaults(Svg svg, String machine, int top) {
        long busyUntil = 0;
        for (Operation fault : Operation.ofType(history, OperationType.FAULT)) {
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
                        name + ":" + fault.text("target") + ", " + fault.text("evidence") + fault.text("error"));
                busyUntil = Math.max(busyUntil, fault.end());
            }
        }
    }

    private void drawRoles(Svg svg, String machine, int top) {
        List<Operation> polls = Operation.ofType(history, OperationType.HEALTH).stream()
                .filter(op -> op.node().equals(machine))
                .toList();
        int first = 0;
        for (int i = 1; i <= polls.size(); i++) {
            Operation poll = polls.get(first);
            if (i == polls.size() || !describeState(polls.get(i)).equals(describeState(poll))) {
                String style = switch (poll.text("role")) {
                    case "ACTIVE" -> "active";
                    case "STANDBY", "WITNESS", "STORAGE" -> "standby";
                    case "" -> "silent";
                    default -> "changing";
                };
                drawBar(
                        svg,
                        style,
                        poll.start(),
                        i == polls.size() ? endMicros : polls.get(i).start(),
                        top,
                        16,
                        poll.text("epoch"),
                        describeState(poll));
                first = i;
            }
        }
    }

    private static String describeState(Operation poll) {
        return poll.isOk() ? poll.text("role") + " in epoch " + poll.text("epoch") : "no answer";
    }

    private void drawBar(Svg svg, String style, long from, long to, int top, int height, String label, String tooltip) {
        double width = Math.max(1, toX(to) - toX(from));
        svg.rect(style, toX(from), top, width, height, tooltip);
        int letters = (int) (width / LETTER_WIDTH);
        if (letters >= label.length() || (letters >= 3 && style.equals("fault"))) {
            svg.text(
                    "label",
                    toX(from) + 2,
                    top + height / 2.0 + 4,
                    label.substring(0, Math.min(letters, label.length())));
        }
    }

    /** Draws the operations' latencies on a logarithmic scale, with the faults shaded behind them. */
    String renderLatencies() {
        int bottom = DECADE_HEIGHT * (DECADE_LABELS.size() - 1) + 10;
        Svg svg = new Svg(WIDTH, bottom + AXIS_HEIGHT);
        for (Operation fault : Operation.ofType(history, OperationType.FAULT)) {
            svg.rect(
                    "shade", toX(fault.start()), 0, toX(fault.end()) - toX(fault.start()), bottom, fault.text("fault"));
        }
        drawAxis(svg, bottom);
        for (int i = 0; i < DECADE_LABELS.size(); i++) {
            svg.rect("rule", LEFT_MARGIN, bottom - i * DECADE_HEIGHT, WIDTH - LEFT_MARGIN, 1, "");
            svg.text("end", LEFT_MARGIN - 6, bottom - i * DECADE_HEIGHT + 4, DECADE_LABELS.get(i));
        }
        Set<String> drawn = new HashSet<>();
        for (Operation op : history) {
            double y = bottom
                    - DECADE_HEIGHT
                            * Math.clamp(Math.log10((op.end() - op.start()) / 1000.0), 0, DECADE_LABELS.size() - 1);
            String style = op.isOk() && op.type() != OperationType.WRITE && op.type() != OperationType.EXPIRE
                    ? "job"
                    : EnumNames.of(op.outcome());
            if (SHOWN_TYPES.contains(op.type())
                    && drawn.add(Math.round(toX(op.start()) / 2) + " " + Math.round(y / 2) + style)) {
                svg.rect(style, toX(op.start()), y - 1, 2.2, 2.2, "");
            }
        }
        return svg.render("Latencies over time");
    }

    private void drawAxis(Svg svg, int bottom) {
        long seconds = endMicros / 1_000_000;
        long step = LongStream.of(5, 10, 30, 60, 120, 300)
                .filter(candidate -> seconds / candidate <= 14)
                .findFirst()
                .orElse(600);
        for (long second = 0; second <= seconds; second += step) {
            svg.rect("rule", toX(second * 1_000_000), 0, 1, bottom, "");
            svg.text("middle", toX(second * 1_000_000), bottom + 15, second + " s");
        }
    }
}
