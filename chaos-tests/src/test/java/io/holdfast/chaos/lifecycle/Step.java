package io.holdfast.chaos.lifecycle;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An operation with its client, if it takes one. Written as {@code failover} or {@code backup:web}. */
record Step(Operation operation, @Nullable Client client) {
    /** Every step of this operation. */
    static List<Step> all(Operation operation) {
        return operation.scope() == Operation.Scope.CLIENT
                ? Stream.of(Client.values())
                        .map(client -> new Step(operation, client))
                        .toList()
                : List.of(new Step(operation, null));
    }

    static Step parse(String word) {
        List<Step> choices = all(Operations.named(word.split(":", -1)[0]));
        return choices.stream()
                .filter(step -> step.toString().equals(word))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("'" + word + "' is no step; choose from " + choices));
    }

    boolean isPossible(Model model) {
        return Operations.isAllowed(operation, model) && operation.possible().test(model, client);
    }

    /** Changes the model, and returns the same change for the real cluster. */
    Operation.Action applyTo(Model model) {
        Operation.Action action = operation.effect().apply(model, client);
        model.clients().forEach(ClientModel::applyRetention);
        return action;
    }

    @Override
    public String toString() {
        return operation.name() + (client == null ? "" : ":" + client);
    }
}
