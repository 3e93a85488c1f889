/**
 * The services of the media agent, the process on a client that reads or writes its data.
 *
 * <p>{@link io.holdfast.agent.AgentMain} starts it from an {@link io.holdfast.agent.config.AgentConfig};
 * {@link io.holdfast.agent.service.MediaAgentService} accepts job orders from the cluster's servers (the contract is
 * {@code agent.proto}) and dispatches each to the {@link io.holdfast.agent.method.Method} that it names. Outcomes are kept in the
 * {@link io.holdfast.agent.service.JobStateStore} until the server has acknowledged them.
 */
@NullMarked
package io.holdfast.agent.service;

import org.jspecify.annotations.NullMarked;
