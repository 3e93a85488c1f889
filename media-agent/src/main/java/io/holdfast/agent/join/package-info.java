/**
 * How a machine or a person joins a cluster with a one-time {@link io.holdfast.transport.join.JoinToken} (ADR 12). {@link
 * io.holdfast.transport.join.JoinClient} talks to the nodes' doors, for every role; {@link
 * io.holdfast.agent.join.AgentJoinCommand} makes a running agent of the answer. A running agent uses nothing of this.
 */
@NullMarked
package io.holdfast.agent.join;

import org.jspecify.annotations.NullMarked;
