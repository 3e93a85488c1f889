package io.holdfast.harness.checker;

import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import io.holdfast.harness.history.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Builds a history in which each operation begins after the one before has ended. */
final class TestHistory {
    final List<Operation> ops = new ArrayList<>();
    private final String client;
    private String epoch = "1.local";
    private long index;
    private long idle;

    TestHistory(String client) {
        this.client = client;
    }

    TestHistory add(OperationType type, Outcome outcome, Object... namesAndValues) {
        Map<String, Object> fields = new HashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            fields.put((String) namesAndValues[i], namesAndValues[i + 1]);
        }
        long start = 10L * ops.size() + idle;
        ops.add(new Operation(
                ops.size(),
                client,
                type,
                (String) fields.getOrDefault("node", "l1"),
                start,
                start + 5,
                outcome,
                fields));
        return this;
    }

    TestHistory idle(long seconds) {
        idle += seconds * 1_000_000;
        return this;
    }

    TestHistory ok(OperationType type, Object... namesAndValues) {
        return add(type, Outcome.OK, namesAndValues);
    }

    /** An acknowledged write of key {@code k}. An epoch's lineage is named after it. */
    TestHistory write(String value, long version, String level) {
        return ok(
                OperationType.WRITE,
                "key",
                "k",
                "value",
                value,
                "expected",
                -1,
                "version",
                version,
                "level",
                level,
                "epoch",
                epoch,
                "lineage",
                epoch,
                "index",
                ++index);
    }

    TestHistory write(String value, long version) {
        return write(value, version, "PROTECTED");
    }

    TestHistory write(String value, Outcome outcome) {
        return add(OperationType.WRITE, outcome, "key", "k", "value", value, "expected", -1);
    }

    /** A failover to 2.dr that keeps the log up to an index, with its report. */
    TestHistory fork(long forkIndex, Map<String, String> theirs) {
        ok(OperationType.FAILOVER, "fromEpoch", epoch, "fromLineage", epoch, "lineage", "2.dr");
        ok(OperationType.RECONCILE, "lineage", epoch, "forkIndex", forkIndex, "theirs", theirs);
        epoch = "2.dr";
        return this;
    }

    TestHistory health(String site, String role, String in) {
        return ok(OperationType.HEALTH, "node", site, "site", site, "role", role, "epoch", in, "writable", true);
    }

    List<Operation> endsAs(String value, long version) {
        return ok(OperationType.FINAL_READ, "values", Map.of("k", value), "versions", Map.of("k", version)).ops;
    }
}
