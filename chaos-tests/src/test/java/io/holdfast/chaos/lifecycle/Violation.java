package io.holdfast.chaos.lifecycle;

import org.jspecify.annotations.Nullable;

/**
 * A difference between the cluster and the model.
 *
 * @param step the number of steps that had begun
 * @param rule the check or operation that failed
 * @param client absent if the whole cluster failed
 */
record Violation(int step, String rule, @Nullable Client client, String message) {
    boolean isLike(Violation other) {
        return rule.equals(other.rule) && client == other.client;
    }

    @Override
    public String toString() {
        return "step %d, %s%s: %s".formatted(step, rule, client == null ? "" : " of " + client, message);
    }
}
