package io.holdfast.node.cli.dr;

import io.holdfast.node.api.Counts;
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.LossLedgerView.SourcePoint;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.StepView;
import io.holdfast.node.api.SuspendedView;
import io.holdfast.node.api.SwitchoverView;
import io.holdfast.node.api.VaultText;
import io.holdfast.node.api.VaultView;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.Verbose;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.WalSource;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Prints failover information as text. */
final class FailoverPrinter {
    private static final int MAX_SOURCES_SHOWN = 20;

    private FailoverPrinter() {}

    static String format(PreflightView view) {
        StringBuilder text = new StringBuilder();
        text.append("Pre-flight at ").append(view.node()).append(" (").append(view.site());
        text.append(", ").append(view.role()).append(Verbose.ifOn(" in epoch " + view.epoch()));
        text.append("): ").append(view.verdict()).append('\n');
        view.refusals().forEach(r -> text.append("  blocker: ").append(r).append('\n'));
        view.seen().forEach(s -> text.append("  seen:    ").append(s).append('\n'));
        text.append("  replication ").append(view.replication());
        if (view.replicationSince() != null) {
            text.append(" since ").append(CliFormat.time(view.replicationSince()));
        }
        text.append(", last contact ")
                .append(CliFormat.time(view.lastContact()))
                .append('\n');
        text.append("  resumes: ").append(joinNames(view.goOn())).append('\n');
        appendSuspended(text, view.suspended());
        view.unmapped().forEach(i -> text.append("  NO MAPPING %s: %s\n".formatted(i.logical(), i.refusal())));
        text.append(formatLosses(view.lossLedger()));
        return text.toString();
    }

    /** @param before the pre-flight's ledger, which has the WAL that is not listed yet */
    static String format(FailoverView view, LossLedgerView before) {
        StringBuilder text = new StringBuilder();
        text.append("Failover done");
        text.append(Verbose.ifOn(", epoch " + view.previousEpoch() + " -> " + view.epoch()));
        text.append(": the site is active after ");
        text.append(CliFormat.millis(view.writableMillis())).append('\n');
        appendSteps(text, view.steps());
        appendIdentifiers(text, view.rewritten());
        text.append("  resumes: ").append(joinNames(view.goOn())).append('\n');
        appendSuspended(text, view.suspended());
        text.append(formatLosses(view.lossLedger().withSources(point -> atLeast(point, before))));
        return text.toString();
    }

    /**
     * Names the continuous source that holds a plan's others back; empty if it has none.
     *
     * @param plan empty for the plan of all critical clients
     */
    static String formatCommonMoment(LossLedgerView ledger, List<ClientResource> clients, Optional<PlanResource> plan) {
        Set<String> continuous = clients.stream()
                .filter(client -> client.continuous() && (plan.isPresent() || client.critical()))
                .map(ClientResource::name)
                .collect(Collectors.toSet());
        return Objects.requireNonNullElse(ledger.sources(), List.<SourcePoint>of()).stream()
                .filter(point -> point.asOf() != null
                        && continuous.contains(point.clientName())
                        && Continuous.isPossible(point.source())
                        && plan.map(own -> restores(own, point)).orElse(true))
                .min(SourcePoint.OLDEST_FIRST)
                .map(point -> "The plan would restore its continuous sources as of about %s%s, where %s:%s ends\n"
                        .formatted(
                                CliFormat.time(point.asOf()),
                                point.shipsWal() ? " or later" : "",
                                point.clientName(),
                                point.source()))
                .orElse("");
    }

    private static boolean restores(PlanResource plan, SourcePoint point) {
        return plan.steps().stream()
                .flatMap(step -> step.members().stream())
                .filter(member -> member.client().equals(point.clientName()))
                .anyMatch(member -> member.source()
                        .map(source -> ClientResource.overlap(source, point.source()))
                        .orElse(true));
    }

    private static SourcePoint atLeast(SourcePoint point, LossLedgerView before) {
        return Objects.requireNonNullElse(before.sources(), List.<SourcePoint>of()).stream()
                .filter(other -> point.shipsWal()
                        && other.clientName().equals(point.clientName())
                        && other.source().equals(point.source()))
                .filter(other -> SourcePoint.OLDEST_FIRST.compare(other, point) > 0)
                .map(other -> new SourcePoint(point.clientName(), point.source(), other.asOf(), true))
                .findFirst()
                .orElse(point);
    }

    static String format(SwitchoverView view) {
        StringBuilder text = new StringBuilder();
        text.append("Switchover done: ").append(view.from()).append(" -> ").append(view.to());
        text.append(Verbose.ifOn(", epoch " + view.previousEpoch() + " -> " + view.epoch()));
        text.append("; nothing acknowledged was lost\n");
        appendSteps(text, view.steps());
        appendIdentifiers(text, view.rewritten());
        if (!view.resumed().isEmpty()) {
            text.append("  resumed: ").append(joinNames(view.resumed())).append('\n');
        }
        appendSuspended(text, view.suspended());
        return text.toString();
    }

    static String format(LossLedgerView view) {
        boolean noFailover = view.epoch() == null && view.unknownSince() == null;
        return noFailover && view.entries().isEmpty()
                ? "Loss ledger: empty, since there was no failover. What one would lose: holdfast failover --dry-run\n"
                : formatLosses(view);
    }

    /**
     * Says what the vaults have of the backups that a ledger calls lost. Only a leader that has read a vault knows.
     *
     * @param vaults null from an older node
     */
    static String formatRescued(boolean isSiteLost, @Nullable List<VaultView> vaults) {
        StringBuilder text = new StringBuilder();
        for (VaultView vault : Objects.requireNonNullElse(vaults, List.<VaultView>of())) {
            Optional<String> rescued = VaultText.rescued(vault);
            if (rescued.isPresent()) {
                text.append(rescued.get()).append('\n');
            } else if (isSiteLost && vault.state() != VaultView.State.CURRENT) {
                text.append("Vault %s may have backups that this site lacks. Once it is read: holdfast loss-ledger\n"
                        .formatted(vault.name()));
            }
        }
        return text.toString();
    }

    /** Formats a lost site's ledger. Never calls it empty, since that site may have done work unknown here. */
    private static String formatLosses(LossLedgerView view) {
        StringBuilder text = new StringBuilder("Loss ledger");
        if (view.epoch() != null && Verbose.isOn()) {
            text.append(" of epoch ").append(view.epoch());
        }
        text.append(": ").append(Counts.of(view.entries().size(), "job"));
        text.append(
                view.complete()
                        ? ", complete: the other site has returned\n"
                        : ", and whatever came after the last contact"
                                + (view.unknownSince() == null
                                        ? ", whose time is not known"
                                        : " at " + CliFormat.time(view.unknownSince()))
                                + "\n");
        CliFormat.Table table = new CliFormat.Table(
                "JOB", "CLIENT", "BACKUP", "STATE", "STARTED", "ACKNOWLEDGED", ">SIZE", "BECAME", "");
        for (LossLedgerView.Entry e : view.entries()) {
            UUID piece = e.piece();
            table.row(
                    e.job().toString(),
                    e.clientName(),
                    piece == null ? "-" : piece.toString(),
                    e.state(),
                    CliFormat.time(e.started()),
                    CliFormat.time(e.committed()),
                    e.sizeBytes() == 0 ? "-" : CliFormat.bytes(e.sizeBytes()),
                    Objects.requireNonNullElse(e.resolution(), "-"),
                    e.note());
        }
        return text.append(table.toStringOr(""))
                .append(formatSources(
                        view.complete() ? List.of() : Objects.requireNonNullElse(view.sources(), List.of())))
                .toString();
    }

    private static String formatSources(List<SourcePoint> sources) {
        CliFormat.Table table = new CliFormat.Table("CLIENT", "SOURCE", "CHANGES ARE LOST SINCE");
        sources.stream()
                .limit(MAX_SOURCES_SHOWN)
                .forEach(point -> table.row(
                        point.clientName(),
                        point.source(),
                        point.asOf() == null
                                ? "no backup is known; see: holdfast backups"
                                : CliFormat.time(point.asOf())
                                        + (point.shipsWal()
                                                ? (WalSource.isBase(point.source()) ? ", or later WAL" : ", or later")
                                                        + "; see: holdfast client show " + point.clientName()
                                                : "")));
        return table.toStringOr("")
                + (sources.size() > MAX_SOURCES_SHOWN
                        ? "%d more with newer backups; --json lists all\n".formatted(sources.size() - MAX_SOURCES_SHOWN)
                        : "");
    }

    static String format(ReconcileView view) {
        if (view.state().equals("NONE")) {
            return (view.allNotes().isEmpty() ? "Nothing to reconcile." : String.join("\n", view.allNotes())) + "\n";
        }
        StringBuilder text = new StringBuilder();
        text.append("Return of site ").append(Objects.requireNonNullElse(view.site(), "?"));
        text.append(": ").append(view.state()).append('\n');
        text.append("  chunks moved ").append(CliFormat.bytes(view.bytesMoved()));
        text.append(" of ").append(CliFormat.bytes(view.bytesMissing()));
        text.append(" missing when the catch-up began");
        if (view.bytesMissing() > 0) {
            text.append(String.format(Locale.ROOT, " (%.3f)", (double) view.bytesMoved() / view.bytesMissing()));
        }
        text.append('\n');
        if (!view.handedOver().isEmpty()) {
            text.append("  transfer complete: ");
            text.append(String.join(", ", view.handedOver())).append('\n');
        }
        CliFormat.Table merged = new CliFormat.Table("MERGED BACKUP", "CLIENT", "BACKED UP", ">SIZE", "SAFETY", "WHAT");
        for (ReconcileView.Merged m : view.merged()) {
            merged.row(
                    m.piece().toString(),
                    m.clientName(),
                    CliFormat.time(m.backupTime()),
                    CliFormat.bytes(m.sizeBytes()),
                    JobCommandSupport.formatProtection(m.protection()),
                    m.dataPiece());
        }
        text.append(merged.toStringOr(""));
        view.aborted()
                .forEach(j -> text.append("  aborted there: job ").append(j).append('\n'));
        view.corrupt()
                .forEach(c -> text.append("  CORRUPTION: job %s of %s has backup %s there and %s here; verify both\n"
                        .formatted(c.job(), c.clientName(), c.theirs(), c.ours())));
        view.allNotes().forEach(note -> text.append("  ").append(note).append('\n'));
        text.append(formatSettings(view.settings()));
        ReconcileView.Signature signature = view.signature();
        if (view.needsSignature()) {
            text.append("  NOT SIGNED: a switchover waits for it. Apply what you want with ");
            text.append("holdfast reconcile apply, then: holdfast reconcile sign\n");
        } else if (signature != null) {
            text.append("  signed by ").append(signature.who()).append(" at ");
            text.append(CliFormat.time(signature.at())).append(": ").append(signature.reason());
            text.append('\n');
        }
        return text.toString();
    }

    /** Formats the settings that the returned site had changed, with their differences. */
    static String formatSettings(List<ReconcileView.Setting> settings) {
        CliFormat.Table table = new CliFormat.Table("SETTING", "TYPE", "CLASS", "ITEM", "DETAIL");
        for (ReconcileView.Setting s : settings) {
            table.row(s.resource(), s.type(), s.classification(), s.item().toString(), s.detail());
            for (ReconcileView.Difference d : s.differences()) {
                table.row(
                        "",
                        "",
                        "",
                        "",
                        "  %s: base %s, theirs %s, ours %s".formatted(d.name(), d.base(), d.theirs(), d.ours()));
            }
        }
        return table.toStringOr("");
    }

    private static void appendSteps(StringBuilder text, List<StepView> steps) {
        CliFormat.Table table = new CliFormat.Table("  STEP", ">TIME", "");
        for (StepView step : steps) {
            table.row("  " + step.name(), CliFormat.millis(step.millis()), step.detail());
        }
        text.append(Verbose.ifOn(table.toString())); // the steps were shown as progress
    }

    private static void appendIdentifiers(StringBuilder text, List<IdentifierView> identifiers) {
        if (!Verbose.isOn()) {
            long usable =
                    identifiers.stream().filter(one -> one.physical() != null).count();
            text.append("  identifiers: %d of %d have an address now; --verbose lists them\n"
                    .formatted(usable, identifiers.size()));
            return;
        }
        for (IdentifierView identifier : identifiers) {
            text.append("  ").append(identifier.logical()).append("\n    -> ");
            text.append(identifier.physical() != null ? identifier.physical() : "refused: " + identifier.refusal());
            text.append('\n');
        }
    }

    private static void appendSuspended(StringBuilder text, List<SuspendedView> suspended) {
        for (SuspendedView s : suspended) {
            text.append("  SUSPENDED ").append(s.name()).append(": ");
            text.append(s.reason()).append('\n');
        }
    }

    private static String joinNames(List<String> names) {
        return names.isEmpty() ? "nobody" : String.join(", ", names);
    }
}
