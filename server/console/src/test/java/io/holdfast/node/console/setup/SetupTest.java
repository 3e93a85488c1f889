package io.holdfast.node.console.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.console.ParsedClientCache;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.init.Invitation;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Retention;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.CertificateAuthority;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the pages that set a cluster up decide and say. */
class SetupTest {
    private static final LocalDate TODAY = LocalDate.of(2026, 12, 17);

    private final List<ResourceView> record = new ArrayList<>();
    private final ResourceView gold =
            add(EditableResourceType.POLICY, "gold", Map.of("retention", "P30D, monthly 12", "rpo", "3h"));
    private final ResourceView db1 = add(
            EditableResourceType.CLIENT,
            "db1",
            Map.of(
                    "address",
                    "10.0.0.9:3456",
                    "drAddress",
                    "10.5.0.9:3456",
                    "source",
                    "/etc",
                    "owner",
                    "ada",
                    "group",
                    "all"));

    SetupTest() {
        add(EditableResourceType.SCHEDULE, "nightly", Map.of("cron", "30 1 * * *"));
        add(EditableResourceType.GROUP, "all", Map.of("schedule", "nightly", "policy", "gold", "device", "disk"));
        add(
                EditableResourceType.DEVICE,
                "disk",
                Map.of("ip", "10.0.0.2", "storage", "10.0.0.1:6543", "location", "/b"));
        add(EditableResourceType.REPLICATION, "10.0.0.1:6543", Map.of("remote", "10.5.0.1:3456"));
    }

    private ResourceView add(EditableResourceType kind, String name, Map<String, String> words) {
        record.add(ResourceView.of(kind.toResource(new UUID(1, record.size()), name, words, "", Optional.empty()), 1));
        return record.getLast();
    }

    private List<ResourceView> ofType(String type) {
        return record.stream().filter(r -> r.type().equals(type)).toList();
    }

    @Test
    void theMapMarksWhatOnlyThePresentRuleKeeps() {
        RetentionCalendar map =
                RetentionCalendar.of(Retention.parse("P35D"), Retention.parse("P30D, monthly 12"), TODAY);
        assertThat(map.summary()).endsWith("keeps 40, the oldest of 31 January 2026.");
        assertThat(map.days()).filteredOn(day -> day.cssClass().equals("f-bad")).hasSize(5);
    }

    @Test
    void theButtonCountsWhatTheLeaderWouldExpire() {
        PolicyDraft draft = PolicyDraft.of(gold, 2, Map.of("retention", "last 3"), TODAY, asked -> {
            assertThat(asked.put().getFirst().info()).containsEntry("retention", "last 3");
            return new ForecastView(
                    List.of(),
                    Stream.of("a", "b")
                            .map(c -> new ForecastView.Ending(c, 7, Moment.of(1), Moment.of(2)))
                            .toList(),
                    List.of(),
                    List.of(),
                    List.of(),
                    List.of(),
                    List.of());
        });
        assertThat(draft.saveButtonLabel()).isEqualTo("Save, and let 14 backups expire…");
        assertThat(draft.saveCommand().shellCommand()).isEqualTo("holdfast policy set gold --retention 'last 3'");
    }

    @Test
    void withoutALeaderNobodyIsToldThatNothingExpires() {
        Function<Requests.Changes, ForecastView> silent = _ -> {
            throw new ApiException(ApiException.Kind.UNAVAILABLE, "No leader.", "");
        };
        assertThat(PolicyDraft.of(gold, 1, Map.of("retention", "P1D"), TODAY, silent)
                        .impactMessages())
                .containsExactly("It is not known how many backups would expire. No leader.");
        assertThat(PolicyDraft.of(gold, 1, Map.of(), TODAY, silent).expiringBackups())
                .isZero();
        assertThat(PolicyDraft.of(gold, 1, Map.of("retention", "P1"), TODAY, silent)
                        .error())
                .startsWith("Expected clauses");
    }

    private PolicySummaries policies(boolean held) {
        return PolicySummaries.of(
                this::ofType,
                List.of(new ClientView(
                        db1.id(),
                        "db1",
                        Moment.of(1),
                        null,
                        null,
                        new ClientView.Rpo("3h", 60, held, 720, null),
                        null,
                        null,
                        ClientView.Facts.of(ClientResource.of(db1.toResource()), false),
                        null,
                        null,
                        null)));
    }

    @Test
    void aPolicyIsMetOnlyWhereThatWasMeasured() {
        assertThat(policies(true).policies())
                .containsExactly(new PolicySummaries.Policy(
                        "gold",
                        "at least every 3 h",
                        "at both sites",
                        "30 days, monthly 12",
                        1,
                        new PolicySummaries.Verdict("good", "yes", "slowest: 12 min")));
        assertThat(policies(false).title()).isEqualTo("Policy gold is not met");
        assertThat(PolicySummaries.of(this::ofType, List.of())
                        .policies()
                        .getFirst()
                        .compliance()
                        .label())
                .isEqualTo("not known");
    }

    @ParameterizedTest
    @CsvSource({
        "30 1 * * *,every day at 01:30 UTC",
        "0 4 * * 0,every Sunday at 04:00 UTC",
        "0 */6 * * *,every 6 hours",
        "0 */7 * * *,0 */7 * * * UTC",
        "0 * * * 1,0 * * * 1 UTC"
    })
    void aScheduleIsPutIntoWordsOnlyWhereTheyAreTrue(String cron, String words) {
        assertThat(PolicySummaries.describeSchedule(
                        ScheduleResource.of(add(EditableResourceType.SCHEDULE, "s", Map.of("cron", cron))
                                .toResource())))
                .isEqualTo(words);
    }

    @Test
    void theTableKnowsWhoUsesARowAndWhatHasNone() {
        ReplicationTable lacking = ReplicationTable.of(this::ofType, new ParsedClientCache());
        assertThat(lacking.title()).isEqualTo("No DR address for 10.0.0.2");
        assertThat(lacking.rows().getFirst().users()).containsExactly("device disk");
        assertThat(lacking.tryResolve("").explanation()).startsWith("Refused").contains("10.0.0.2");

        add(EditableResourceType.REPLICATION, "10.0.0.2", Map.of("remote", "10.5.0.1"));
        add(EditableResourceType.REPLICATION, "10.0.0.3", Map.of("remote", "10.5.0.3"));
        ReplicationTable whole = ReplicationTable.of(this::ofType, new ParsedClientCache());
        assertThat(whole.gaps()).isEmpty();
        assertThat(whole.rows()).extracting(ReplicationTable.Row::clients).containsExactly(1, 1, 0);
        assertThat(whole.tryResolve("").parts())
                .containsExactly("", "10.5.0.1:3456", "?WRITE:IP:", "10.5.0.1", ",dedupe?/b");
        assertThat(whole.tryResolve("").explanation()).isEqualTo("2 addresses replaced, by row 1 and row 2.");
        assertThat(whole.tryResolve("?").explanation()).startsWith("This is not an identifier");
    }

    private static String next(List<String> joined, int backedUp, List<Boolean> dr, String verdict) {
        return SetupChecklist.of(new SetupChecklist.Facts(
                        List.of("db1"),
                        joined,
                        backedUp,
                        dr.stream()
                                .map(up -> new StatusView.Member(
                                        "d1", "dr", "d1:8443", up, "STANDBY", false, null, 1, null, null))
                                .toList(),
                        1,
                        verdict))
                .title();
    }

    @Test
    void theTitleIsTheNextStep() {
        List<String> joined = List.of("db1");
        assertThat(next(List.of(), 0, List.of(), "")).isEqualTo("db1 waits for its agent");
        assertThat(next(joined, 0, List.of(), "")).isEqualTo("Nothing is backed up yet");
        assertThat(next(joined, 1, List.of(), "")).isEqualTo("Backups are at one site only");
        assertThat(next(joined, 1, List.of(false), "")).isEqualTo("Node d1 at DR does not answer");
        assertThat(next(joined, 1, List.of(true), "FAILED")).isEqualTo("The last rehearsal has failed");
        assertThat(next(joined, 1, List.of(true), "PASSED")).isEqualTo("The first steps are done");
    }

    @Test
    void aLineIsShownUntilItsAgentHasFinishedJoining() {
        Resource keyed = db1.toResource()
                .withOptional(
                        AgentPublicKey.fieldName(Site.LOCAL),
                        new AgentPublicKey(
                                        Instant.EPOCH,
                                        CertificateAuthority.generateKeyPair(new SecureRandom())
                                                .getPublic())
                                .toFieldValue());
        ClientOnboardingProgress.Line line = new ClientOnboardingProgress.Line("client/db1/local", "echo", "");
        assertThat(ClientOnboardingProgress.agents(keyed, invitedAt(Instant.EPOCH), List.of(line))
                        .getFirst())
                .isEqualTo(new ClientOnboardingProgress.Agent("local", "10.0.0.9", false, line));
        assertThat(ClientOnboardingProgress.agents(keyed, invitedAt(Instant.EPOCH.minusSeconds(1)), List.of(line))
                        .getFirst()
                        .joined())
                .as("enrolled by folder since")
                .isTrue();
        assertThat(ClientOnboardingProgress.agents(keyed, List.of(), List.of(line)))
                .containsExactly(
                        new ClientOnboardingProgress.Agent("local", "10.0.0.9", true, null),
                        new ClientOnboardingProgress.Agent("dr", "10.5.0.9", false, null));
    }

    private static List<ResourceView> invitedAt(Instant since) {
        var invitation = new Invitation(
                "client/db1/local", "agent/db1", "digest", since, since.plusSeconds(60), "ada", Map.of());
        return List.of(ResourceView.of(invitation.toResource(new UUID(2, 1)), 1));
    }

    @Test
    void theTargetOfCriticalClientsCounts() {
        record.set(0, gold.without("rpo").with("criticalRpo", "3h"));
        assertThat(policies(false).title()).isEqualTo("Policy gold is not met");
        assertThat(policies(true).policies().getFirst().frequency()).endsWith("; critical clients at least every 3 h");
    }
}
