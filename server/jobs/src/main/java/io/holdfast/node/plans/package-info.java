/**
 * Warm stand-ins and recovery plans. Both only open ordinary jobs. {@code WarmCopies} and {@code RunPlanner} decide which, {@code
 * RunRules} decides when, and {@code WarmFollower} and {@code PlanRunner} do it on the leader.
 */
@NullMarked
package io.holdfast.node.plans;

import org.jspecify.annotations.NullMarked;
