package io.holdfast.chaos.lifecycle;

import com.google.common.base.Joiner;
import com.google.common.base.Preconditions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/** Draws, reads and prints sequences in which every step is possible. */
final class Sequences {
    /** Faults need several operations on one client, so a step tends to keep the previous one's. */
    private static final double SAME_CLIENT = 0.6;

    private Sequences() {}

    /** Adds the clients, draws {@code count} steps, tests one of their plans beforehand, and ends with a backup of every client. */
    static List<Step> draw(long seed, int count, List<Operation> operations) {
        RandomGenerator random = new SplittableRandom(seed);
        Model model = new Model();
        List<Step> steps = new ArrayList<>(Step.all(Operations.named("add")));
        steps.removeIf(step -> step.client() == Client.SHOP);
        steps.forEach(step -> step.applyTo(model));
        Client previous = Client.APP;
        for (int i = 0; i < count; i++) {
            Step step = next(random, model, operations, previous);
            step.applyTo(model);
            steps.add(step);
            previous = step.client() == null ? previous : step.client();
        }
        steps.add(Step.parse("backup-all"));
        return operations.contains(Operations.named("test")) ? withPlanTest(steps) : steps;
    }

    /** Tests the first plan that can be tested while both sites still run, and that then finds its stand-in unchanged. */
    private static List<Step> withPlanTest(List<Step> steps) {
        Model model = new Model();
        int lastNormal = 0;
        for (int i = 0; i < steps.size(); i++) {
            Step step = steps.get(i);
            lastNormal = model.is(Model.Phase.NORMAL) ? i : lastNormal;
            if (step.operation() == Operations.named("plan")) {
                List<Step> tested = new ArrayList<>(steps);
                tested.add(lastNormal, new Step(Operations.named("test"), step.client()));
                if (withoutImpossible(tested).equals(tested)
                        && modelAfter(tested.subList(0, i + 1))
                                .client(step.client())
                                .isTested()) {
                    return tested;
                }
            }
            step.applyTo(model);
        }
        return steps;
    }

    private static Model modelAfter(List<Step> steps) {
        Model model = new Model();
        steps.forEach(step -> step.applyTo(model));
        return model;
    }

    private static Step next(RandomGenerator random, Model model, List<Operation> operations, Client previous) {
        List<List<Step>> weighted = new ArrayList<>();
        for (Operation operation : operations) {
            List<Step> possible = Step.all(operation).stream()
                    .filter(step -> step.isPossible(model))
                    .toList();
            weighted.addAll(Collections.nCopies(possible.isEmpty() ? 0 : operation.weight(), possible));
        }
        Preconditions.checkArgument(!weighted.isEmpty(), "no operation is possible; leave out fewer");
        List<Step> choices = weighted.get(random.nextInt(weighted.size()));
        Step any = choices.get(random.nextInt(choices.size()));
        Step same = new Step(any.operation(), previous);
        return choices.contains(same) && random.nextDouble() < SAME_CLIENT ? same : any;
    }

    static List<Step> parse(String text) {
        Model model = new Model();
        List<Step> steps = new ArrayList<>();
        for (String word : text.strip().split("\\s+", -1)) {
            Step step = Step.parse(word);
            Preconditions.checkArgument(
                    step.isPossible(model),
                    "step %s, '%s', is not possible after the steps before it",
                    steps.size() + 1,
                    step);
            step.applyTo(model);
            steps.add(step);
        }
        return steps;
    }

    static List<Step> withoutImpossible(List<Step> steps) {
        Model model = new Model();
        List<Step> possible = new ArrayList<>();
        for (Step step : steps) {
            if (step.isPossible(model)) {
                step.applyTo(model);
                possible.add(step);
            }
        }
        return possible;
    }

    static String print(List<Step> steps) {
        return Joiner.on(' ').join(steps);
    }
}
