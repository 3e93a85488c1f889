/**
 * Enrols an agent with a one-time {@link io.holdfast.transport.join.JoinToken} (ADR 12).
 * {@link io.holdfast.agent.join.AgentJoinCommand} contacts the nodes through {@link io.holdfast.transport.join.JoinClient}, writes
 * the agent's folder and starts the agent. A running agent does not use this package.
 */
@NullMarked
package io.holdfast.agent.join;

import org.jspecify.annotations.NullMarked;
