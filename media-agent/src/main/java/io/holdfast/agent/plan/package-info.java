/**
 * The agent's part in recovery plans: hooks, checks and guests, and the throwaway copy of the machine in which a test runs them.
 */
@NullMarked
package io.holdfast.agent.plan;

import org.jspecify.annotations.NullMarked;
