package io.holdfast.harness.checker;

import io.holdfast.harness.checker.Linearizability.Call;
import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import io.holdfast.harness.history.Outcome;
import io.holdfast.replication.state.VersionedResource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks that the writes, compare-and-sets and final read of each register are linearizable. Other reads may be stale, since a node that
 * cannot reach the leader answers from its own state, but they show only what was written.
 */
public final class RegisterChecker {
    private static final String NAME = "register";
    private static final int SEARCH_LIMIT = 2_000_000;

    private RegisterChecker() {}

    private record Register(long version, String value) {}

    public static CheckResult check(List<Operation> history) {
        CheckResult.Findings findings = new CheckResult.Findings();
        ResourceWrites writes = new ResourceWrites(history);
        Map<String, List<Operation>> byKey = writes.byKey(OperationType.WRITE, NAME);
        List<Operation> kept = byKey.values().stream()
                .flatMap(List::stream)
                .filter(writes::isKept)
                .toList();
        findings.requireEvidence(kept, "acknowledged write");
        writes.finalRead(findings).ifPresent(last -> {
            Map<String, String> values = last.map("values");
            Map<String, String> versions = last.map("versions");
            byKey.forEach((key, ops) -> {
                Register end = new Register(
                        writeCount(Long.parseLong(versions.getOrDefault(key, "0"))), values.getOrDefault(key, ""));
                List<Call<Register>> calls = new ArrayList<>();
                ops.stream()
                        .filter(op -> writes.isKept(op) || op.outcome() == Outcome.UNKNOWN)
                        .forEach(op -> calls.add(toCall(op)));
                calls.add(new Call<>(
                        last.start(), last.end(), now -> Optional.of(now).filter(end::equals)));
                switch (Linearizability.check(new Register(0, ""), calls, SEARCH_LIMIT)) {
                    case VALID -> {}
                    case UNKNOWN ->
                        findings.addDoubt("Register %s has too many unknown writes to decide.".formatted(key));
                    case INVALID ->
                        findings.addViolation("Register %s is not linearizable. It ends at version %s with value '%s'."
                                .formatted(key, end.version(), end.value()));
                }
            });
        });
        writes.byKey(OperationType.READ, NAME).forEach((key, reads) -> {
            for (Operation read : reads) {
                if (read.isOk()
                        && read.number("version") > 0
                        && byKey.getOrDefault(key, List.of()).stream().noneMatch(write -> couldProduce(write, read))) {
                    findings.addViolation("%s of %s shows a value or version that was refused, or never written."
                            .formatted(read, key));
                }
            }
        });
        return findings.toResult(NAME, kept.size() + " writes on " + byKey.size() + " registers");
    }

    private static Call<Register> toCall(Operation write) {
        long expected = write.number("expected");
        return new Call<>(write.start(), write.isOk() ? write.end() : Call.NEVER, before -> {
            Register after = new Register(before.version() + 1, write.text("value"));
            boolean possible = (expected < 0 || writeCount(expected) == before.version())
                    && (!write.isOk() || writeCount(write.number("version")) == after.version());
            return possible ? Optional.of(after) : Optional.empty();
        });
    }

    /** Returns a version without what failovers have added. */
    private static long writeCount(long version) {
        return version % VersionedResource.FORK_STEP;
    }

    private static boolean couldProduce(Operation write, Operation read) {
        return write.text("value").equals(read.text("value"))
                && write.start() <= read.end()
                && (write.outcome() == Outcome.UNKNOWN
                        || (write.isOk() && writeCount(write.number("version")) == writeCount(read.number("version"))));
    }
}
