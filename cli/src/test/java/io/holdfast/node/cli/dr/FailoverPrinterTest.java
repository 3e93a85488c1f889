package io.holdfast.node.cli.dr;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.LossLedgerView.SourcePoint;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.VaultView;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.PlanStep;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FailoverPrinterTest {
    private static final List<ClientResource> CLIENTS =
            List.of(client("nightly", true, false), client("web", true, true), client("lab", false, true));
    private static final LossLedgerView LEDGER = new LossLedgerView(
            null,
            null,
            false,
            List.of(),
            List.of(point("nightly", "/a", 1), point("lab", "/a", 2), point("web", "/a", 3), point("web", "/b", 4)));

    private static ClientResource client(String name, boolean critical, boolean continuous) {
        return new ClientResource(
                name,
                Endpoint.parse("127.0.0.1:1"),
                Optional.of(Endpoint.parse("127.0.0.1:2")),
                List.of("/a", "/b"),
                critical,
                "ada",
                "main",
                "daily",
                Optional.empty(),
                false,
                BackupRules.NONE,
                Optional.empty(),
                false,
                ClientResource.DEFAULT_AWAY_LIMIT,
                false,
                false,
                continuous);
    }

    private static SourcePoint point(String client, String source, int second) {
        return new SourcePoint(client, source, Moment.at(Instant.ofEpochSecond(second)), false);
    }

    private static String momentOf(String member) {
        PlanStep step = PlanStep.parse("{\"name\": \"all\", \"restore\": [\"%s\"]}".formatted(member));
        var plan = new PlanResource("shop", List.of(step), false, Optional.empty(), true);
        return FailoverPrinter.formatCommonMoment(LEDGER, CLIENTS, Optional.of(plan));
    }

    private static VaultView vault(String name, VaultView.State state, VaultView.@Nullable Rescued rescued) {
        return new VaultView(
                name, "/mnt/" + name, "P35D", List.of(), false, state, false, 0, null, 0, null, List.of(), rescued);
    }

    @Test
    void aLedgerNamesTheVaultsThatHaveOrMayHaveLostBackups() {
        UUID backup = new UUID(1, 2);
        List<VaultView> vaults = List.of(
                vault("read", VaultView.State.CURRENT, new VaultView.Rescued(2, backup, Moment.at(Instant.EPOCH))),
                vault("unread", VaultView.State.UNKNOWN, null),
                vault("even", VaultView.State.CURRENT, null));

        assertThat(FailoverPrinter.formatRescued(true, vaults))
                .hasLineCount(2)
                .contains("Vault read has 2 backups", "extract " + backup, "Vault unread may have");
        assertThat(FailoverPrinter.formatRescued(false, vaults)).doesNotContain("may have");
        assertThat(FailoverPrinter.formatRescued(true, null)).isEmpty();
    }

    @Test
    void theOldestContinuousSourceOfThePlanDecidesItsMoment() {
        assertThat(FailoverPrinter.formatCommonMoment(LEDGER, CLIENTS, Optional.empty()))
                .contains("where web:/a ends");
        assertThat(momentOf("web:/b")).contains("where web:/b ends");
        assertThat(momentOf("lab")).contains("where lab:/a ends");
        assertThat(momentOf("nightly")).isEmpty();
    }
}
