package io.holdfast.chaos.lifecycle;

import io.holdfast.chaos.lifecycle.Model.Phase;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A kind of step.
 *
 * @param weight how often it is drawn, relative to the others that are possible
 * @param effect changes the model, and returns the same change for the real cluster
 */
record Operation(
        String name,
        int weight,
        String description,
        Scope scope,
        BiPredicate<Model, Client> possible,
        BiFunction<Model, Client, Action> effect) {

    /** Whose restores are checked after the step. */
    enum Scope {
        /** The client that the step names. */
        CLIENT,
        /** Every client. */
        CLUSTER,
        /** Every client, also the continuous ones. Their restore ends the running job, so not every step has it. */
        DISASTER
    }

    interface Action {
        void perform(LifecycleRun run) throws Exception;
    }

    static Operation onClient(
            String name,
            int weight,
            String description,
            Predicate<ClientModel> possible,
            Function<ClientModel, Action> effect) {
        return new Operation(
                name,
                weight,
                description,
                Scope.CLIENT,
                (model, client) -> possible.test(model.client(client)),
                (model, client) -> effect.apply(model.client(client)));
    }

    static Operation onCluster(
            String name, int weight, String description, Predicate<Model> possible, Function<Model, Action> effect) {
        return new Operation(
                name,
                weight,
                description,
                Scope.CLUSTER,
                (model, _) -> possible.test(model),
                (model, _) -> effect.apply(model));
    }

    /** A disaster begins when all is as safe as it can be, so that the model knows what survives. */
    static Operation disaster(
            String name, int weight, String description, Predicate<Model> possible, Phase next, Action action) {
        return new Operation(
                name, weight, description, Scope.DISASTER, (model, _) -> possible.test(model), (model, _) -> {
                    model.enter(next);
                    return run -> {
                        run.awaitStored();
                        action.perform(run);
                    };
                });
    }
}
