package io.holdfast.replication.state;

import io.holdfast.standard.Site;

/**
 * A planned switchover in progress: no job is opened until it is done or aborted.
 *
 * @param target the site that is to become active
 * @param sinceMicros the leader's time of SwitchPrepare, epoch microseconds
 * @param limitMillis the time within which its coordinator completes or aborts it; 0 if unspecified
 */
public record PendingSwitchover(Site target, long sinceMicros, String reason, String operator, long limitMillis) {
    /** How the audit note of its beginning begins. */
    public static final String BEGIN_NOTE = "switchover begins: ";
}
