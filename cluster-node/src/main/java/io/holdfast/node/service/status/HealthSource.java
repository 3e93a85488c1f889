package io.holdfast.node.service.status;

import io.holdfast.node.health.HealthChecks.Fact;
import java.util.stream.Stream;

/** A part of the node that contributes to the health checks. It answers from memory, without RPCs. */
public interface HealthSource {
    Stream<Fact> facts();
}
