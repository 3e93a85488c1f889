package io.holdfast.harness.fault;

import io.holdfast.harness.history.EnumNames;
import java.util.List;
import java.util.Optional;

/**
 * A fault as the command line names it: {@code kill}, or {@code kill:leader}.
 *
 * @param target empty for all of the fault's targets in turn
 */
public record FaultChoice(Fault fault, Optional<String> target) {
    /** @throws IllegalArgumentException listing the valid names */
    public static FaultChoice parse(String text) {
        String[] parts = text.split(":", 2);
        Fault fault = EnumNames.parse(Fault.class, parts[0]);
        if (parts.length == 2 && !fault.targets().contains(parts[1])) {
            throw new IllegalArgumentException("'%s' is no target of %s; choose from %s"
                    .formatted(parts[1], parts[0], String.join(", ", fault.targets())));
        }
        return new FaultChoice(fault, parts.length == 2 ? Optional.of(parts[1]) : Optional.empty());
    }

    /** Expands a pool fault into one choice per target, so that a run covers them all. Returns any other fault unchanged. */
    public List<FaultChoice> expandPerTarget() {
        return fault.needsPool()
                ? targets().stream()
                        .map(one -> new FaultChoice(fault, Optional.of(one)))
                        .toList()
                : List.of(this);
    }

    List<String> targets() {
        return target.map(List::of).orElseGet(fault::targets);
    }

    @Override
    public String toString() {
        return EnumNames.of(fault) + target.map(name -> ":" + name).orElse("");
    }
}
