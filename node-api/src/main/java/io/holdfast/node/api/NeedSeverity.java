package io.holdfast.node.api;

import io.holdfast.node.api.StatusView.Need;
import java.util.Comparator;
import java.util.Set;

/** Ranks what needs attention, alike for the status, the console and alerts. */
public final class NeedSeverity {
    /** The problem kinds that are only warnings. Every other kind is critical. */
    public static final Set<String> WARNINGS = Set.of(
            "agent-silent",
            "alert-fails",
            "approval",
            "certificate",
            "clock",
            "console",
            "deletion-fails",
            "deletion-waits",
            "disk",
            "empty-backup",
            "few-copies",
            "flood",
            "future-backup",
            "group-incomplete",
            "incomplete-backup",
            "index",
            "no-alert",
            "no-answer",
            "not-certified",
            "not-pushed",
            "not-theirs",
            "orphaned",
            "owner-asks",
            "plan-test",
            "portal-ends",
            "rehearsal-due",
            "returned",
            "row-set-aside",
            "rto",
            "site-leaves",
            "suspended",
            "switchover",
            "test",
            "test-due",
            "vanished",
            "vault-behind",
            "warm-stopped",
            "warned-backup");

    /** Critical before warning; then the cluster, ransomware, and other problems of clients. */
    public static final Comparator<Need> WORST_FIRST = Comparator.comparing((Need need) -> !isCritical(need.kind()))
            .thenComparing(need -> need.subject().startsWith("client "))
            .thenComparing(need ->
                    !need.kind().equals("suspect-backup") && !need.kind().equals("bad-backup"));

    private NeedSeverity() {}

    public static boolean isCritical(String kind) {
        return !WARNINGS.contains(kind);
    }
}
