package io.holdfast.node.alerts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.AdminReport;
import io.holdfast.node.api.AdminReportReader;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Outcomes;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.node.state.TestCluster;
import io.holdfast.node.state.Timing;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.SentAlerts;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.CertificateAuthority;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.subethamail.smtp.DropConnectionException;
import org.subethamail.smtp.helper.SimpleMessageListener;
import org.subethamail.smtp.internal.command.ReceiptCommand;
import org.subethamail.smtp.internal.server.BaseCommand;
import org.subethamail.smtp.server.SMTPServer;
import org.subethamail.smtp.server.Session;

/** Who is told what and when, with the real record and a clock that is turned by hand. */
@Tag("slow")
@Tag("gate")
class AlertDispatcherTest {
    private static final String SPAM = "XJS*C4JDBQADN1";
    private static final Need DISK = need("disk", "node d1");
    private static final Need FAILED = need("failed-backup", "client crit");

    @TempDir
    Path folder;

    private TestCluster cluster = TestCluster.create().put(alert("ops", Map.of()));
    private final List<AlertMessage> sent = new ArrayList<>();
    private final List<ReportMessage> reports = new ArrayList<>();
    private final List<AdminReportReader.Scope> asked = new ArrayList<>();
    private boolean catalogAnswers = true;
    private final Map<String, AlertDispatcher> tellers = new HashMap<>();
    private final Set<String> broken = new HashSet<>();
    private AlertTransport transport = new Kept();
    private int attempts;
    private boolean writable = true;
    private Duration now = Duration.ZERO;
    private String node = "l1";
    private HealthSnapshot.Leader leader = HealthSnapshot.Leader.SELF;
    private Set<String> silent = Set.of();
    private Map<String, Set<String>> peers = Map.of();

    private static Need need(String kind, String subject) {
        return new Need(kind, subject, subject + " has " + kind, "holdfast status");
    }

    private static Resource alert(String name, Map<String, String> more) {
        Map<String, String> words = new HashMap<>(more);
        words.put("via", "webhook");
        return EditableResourceType.ALERT.toResource(new UUID(7, name.hashCode()), name, words, "", Optional.empty());
    }

    private final class Kept implements AlertTransport {
        @Override
        public void check(Resource alert) {}

        @Override
        public Delivery send(Resource alert, ChannelMessage message) throws IOException {
            if (broken.contains(alert.name()) || message.json().print().contains(SPAM)) {
                attempts++;
                throw new IOException("it is down");
            }
            if (message instanceof ReportMessage report) {
                reports.add(report);
            } else {
                sent.add((AlertMessage) message);
            }
            return Delivery.COMPLETE;
        }
    }

    private void write(StateCommand command) {
        if (!writable || leader != HealthSnapshot.Leader.SELF) {
            throw new ApiException(ApiException.Kind.UNAVAILABLE, "no leader", "");
        }
        cluster.apply(command);
    }

    private AdminReport report(AdminReportReader.Scope scope) {
        if (!catalogAnswers) {
            throw new ApiException(ApiException.Kind.UNAVAILABLE, "No catalog answers", "");
        }
        asked.add(scope);
        Moment at = Moment.of(cluster.now());
        return new AdminReport(at, at, Outcomes.NONE, List.of(), List.of(), List.of(), null, null);
    }

    /** Lets the time pass until the next such hour of UTC, without a round. */
    private void skipTo(int hour) {
        Instant at = Instant.EPOCH.plus(cluster.now(), ChronoUnit.MICROS);
        Instant next = at.truncatedTo(ChronoUnit.DAYS).plus(Duration.ofHours(hour));
        skip(Duration.between(at, next.isAfter(at) ? next : next.plus(Duration.ofDays(1))));
    }

    private void skip(Duration time) {
        now = now.plus(time);
        cluster.pass(time);
    }

    private AlertDispatcher teller() {
        return tellers.computeIfAbsent(
                node,
                id -> new AlertDispatcher(
                        id,
                        folder.resolve(id),
                        transport,
                        this::write,
                        this::report,
                        Runnable::run,
                        Timing.REAL.withClock(() -> Instant.EPOCH.plus(cluster.now(), ChronoUnit.MICROS))));
    }

    /** The subjects of what is sent in so many minutes in which these needs stand. */
    private List<String> during(int minutes, Need... needs) {
        int before = sent.size();
        for (int i = 0; i < 2 * minutes; i++) {
            teller().dispatch(
                            cluster.state(),
                            () -> new HealthSnapshot(cluster.state(), List.of(needs), leader, silent, peers),
                            now);
            now = now.plusSeconds(30);
            cluster.pass(Duration.ofSeconds(30));
        }
        return sent.stream()
                .skip(before)
                .map(l -> l.subject().replace("[Holdfast acme] ", ""))
                .toList();
    }

    private static Need[] missed(int clients) {
        return IntStream.range(0, clients)
                .mapToObj(i -> need("missed-backup", "client c" + i))
                .toArray(Need[]::new);
    }

    @Test
    void whatLastsIsRemindedOfOnceADayInOneMessageAlsoAfterARestart() {
        assertThat(during(5, FAILED)).hasSize(1);
        skip(Duration.ofHours(12));
        assertThat(during(5, FAILED, DISK)).hasSize(1);
        skip(Duration.ofHours(11));
        assertThat(during(5, FAILED, DISK)).isEmpty();
        for (int day = 0; day < 2; day++) {
            skip(Duration.ofHours(1));
            assertThat(during(5, FAILED, DISK))
                    .containsExactly("Still open: CRITICAL failed-backup: client crit, and 1 more");
            tellers.clear();
            skip(Duration.ofHours(23));
            assertThat(during(5, FAILED, DISK)).isEmpty();
        }
        assertThat(sent).extracting(AlertMessage::id).doesNotHaveDuplicates();
        assertThat(during(5)).containsExactly("All problems are resolved");
    }

    @Test
    void aNodeWithoutALeaderRemindsByItselfUnlessRemindersAreOff() {
        cluster.put(alert("quiet", Map.of("remind", "off")));
        leader = HealthSnapshot.Leader.NONE;
        assertThat(during(5)).hasSize(2);
        skip(Duration.ofDays(1));
        assertThat(during(30)).containsExactly("Still open: CRITICAL no-leader: cluster");
        assertThat(sent.getLast().alert()).isEqualTo("ops");
    }

    @Test
    void aDailyReportComesOnceADayOverARestartAndAFailover() {
        skipTo(12);
        cluster.put(alert("ops", Map.of("report", "daily", "reportAt", "7:00 Asia/Dubai")));
        assertThat(during(5)).isEmpty();
        assertThat(reports).hasSize(1);
        tellers.clear();
        skipTo(2);
        assertThat(during(55)).as("its key is no problem that is over").isEmpty();
        assertThat(reports).hasSize(1);
        during(10);
        assertThat(reports).hasSize(2);

        node = "d1";
        cluster = cluster.failover(new Epoch(2, Site.DR));
        assertThat(during(30)).containsExactly("CRITICAL failover: epoch 2.dr");
        assertThat(reports).hasSize(2);
        skip(Duration.ofDays(3));
        during(30);
        assertThat(reports).extracting(ReportMessage::id).hasSize(3).doesNotHaveDuplicates();
        assertThat(asked).containsOnly(new AdminReportReader.Scope(1, null, null));
        assertThat(cluster.state().sentAlerts(alert("ops", Map.of()).id()).open())
                .hasSize(1);
    }

    @Test
    void aWeeklyReportComesOnMondaysAndOnlyFromTheLeader() {
        skipTo(12);
        cluster.put(alert("ops", Map.of("report", "weekly", "owner", "finance")));
        leader = HealthSnapshot.Leader.OTHER;
        during(5);
        assertThat(reports).isEmpty();
        leader = HealthSnapshot.Leader.SELF;
        for (int day = 0; day <= 14; day++) {
            during(5);
            skipTo(12);
        }
        assertThat(reports.stream().skip(1))
                .extracting(r -> Instant.parse(r.report().until().iso())
                        .atZone(ZoneOffset.UTC)
                        .getDayOfWeek())
                .containsExactly(DayOfWeek.MONDAY, DayOfWeek.MONDAY);
        assertThat(asked).containsOnly(new AdminReportReader.Scope(8, null, "finance"));
    }

    @Test
    void aReportThatFailsComesLaterAndOneThatIsNotRecordedKeepsItsId() {
        skipTo(12);
        cluster.put(alert("ops", Map.of("report", "daily")));
        catalogAnswers = false;
        assertThat(during(5, FAILED)).as("problems are sent all the same").hasSize(1);
        catalogAnswers = true;
        broken.add("ops");
        during(10, FAILED);
        assertThat(reports).isEmpty();
        broken.clear();
        writable = false;
        during(30, FAILED);
        assertThat(reports).hasSize(1);
        tellers.clear();
        writable = true;
        during(30, FAILED);
        assertThat(reports).hasSize(2);
        assertThat(reports.getLast().id()).isEqualTo(reports.getFirst().id());
    }

    @Test
    void timesThatMakeNoSenseAreRefused() {
        Map.of("report", "monthly", "reportAt", "07:00 Mars/Base", "remind", "5m")
                .forEach((key, value) -> assertThatThrownBy(() -> alert("ops", Map.of(key, value)))
                        .hasMessageContaining(value));
    }

    @Test
    void fortyAreOneMessageAndThenAllIsWell() {
        assertThat(during(1, missed(3))).isEmpty();
        assertThat(during(60, missed(40))).containsExactly("CRITICAL missed-backup: client c0, and 39 more");
        assertThat(sent.getLast().lines())
                .filteredOn(l -> l.startsWith("CRITICAL"))
                .hasSize(40);
        assertThat(during(5, missed(39))).containsExactly("OVER missed-backup: client c39");
        assertThat(during(5)).containsExactly("All problems are resolved");
        ClusterState rested = cluster.state();
        assertThat(during(60)).isEmpty();
        assertThat(cluster.state()).isSameAs(rested);
    }

    private static Need failed(String client, String said) {
        return new Need(
                "failed-backup",
                "client " + client,
                "Client " + client + " has no good backup: the one of today FAILED, \"" + said + "\"",
                "holdfast jobs 1");
    }

    /** A filter may also drop a message without saying so. */
    @Test
    void aThiefsWordsStandInNoMessageAboutOthersOrOfHisAlarm() {
        Need alarm = HealthChecks.evaluate(
                        List.of(new HealthChecks.Fact.Alarm("client evil", false, "ticket", 1, 0, SPAM + ": " + SPAM)),
                        0)
                .getFirst();

        assertThat(during(5, alarm)).hasSize(1);
        assertThat(sent.getLast().text()).contains("ALARM client evil: ticket, 1 time");
        assertThat(during(5, alarm, failed("evil", SPAM), DISK)).hasSize(1);
        assertThat(sent.getLast().text())
                .contains("Client evil has no good backup. Next: holdfast jobs 1", "node d1 has disk");
        assertThat(attempts).isZero();
    }

    @Test
    void aMessageOfOneBackupSaysWhyUnlessItIsRefused() {
        Need honest = failed("crit", "no such folder");
        during(5, honest);
        assertThat(sent.getLast().text()).contains("no such folder");

        assertThat(during(5, honest, failed("evil", SPAM))).containsExactly("CRITICAL failed-backup: client evil");
    }

    @Test
    void tenThousandProblemsMakeOneShortMessage() {
        assertThat(during(3, missed(10_000))).hasSize(1);
        assertThat(sent.getLast().text()).contains("And more: 9940 missed-backup");
        assertThat(cluster.reread()
                        .state()
                        .sentAlerts(alert("ops", Map.of()).id())
                        .open())
                .hasSize(10_000);
    }

    @Test
    void withoutAnAlertNothingIsLookedAtOrKept() {
        during(5, FAILED);
        UUID id = alert("ops", Map.of()).id();
        cluster.delete(id);
        teller().dispatch(
                        cluster.state(),
                        () -> {
                            throw new AssertionError("looked");
                        },
                        now);
        assertThat(cluster.state().sentAlerts(id)).isEqualTo(SentAlerts.EMPTY);
    }

    @Test
    void theOtherSiteTellsOfTheLossAndTheFailoverAndRepeatsNothing() {
        assertThat(during(5, FAILED)).hasSize(1);
        node = "d1";
        leader = HealthSnapshot.Leader.OTHER;
        assertThat(during(5, FAILED, DISK)).isEmpty();
        leader = HealthSnapshot.Leader.NONE;
        assertThat(during(5, FAILED, need("active-silent", "site local")))
                .containsExactly("CRITICAL no-leader: cluster");
        assertThat(sent.getLast().text()).contains("site local has active-silent");
        tellers.clear();
        assertThat(during(5, FAILED)).as("after a restart").isEmpty();
        cluster = cluster.failover(new Epoch(2, Site.DR));
        leader = HealthSnapshot.Leader.SELF;
        assertThat(during(30, FAILED)).containsExactly("CRITICAL failover: epoch 2.dr");
        assertThat(sent.getLast().text()).contains("by ada", "OVER no-leader");
        cluster.put(alert("later", Map.of()));
        assertThat(during(5)).containsExactly("All problems are resolved");
        cluster.switchover(new Epoch(3, Site.LOCAL));
        assertThat(during(5)).hasSize(2).containsOnly("WARNING switchover: epoch 3.local");
    }

    @Test
    void ofThoseThatAreLeftTheFirstThatCanTells() {
        node = "d2";
        leader = HealthSnapshot.Leader.NONE;
        peers = Map.of("d1", Set.of(), "d3", Set.of());
        assertThat(during(5)).isEmpty();
        peers = Map.of("d1", Set.of("ops"), "d3", Set.of());
        assertThat(during(5)).hasSize(1);
        leader = HealthSnapshot.Leader.OTHER;
        assertThat(during(5)).containsExactly("OVER no-leader: cluster");
    }

    @Test
    void whatCouldNotBeNotedIsRepeatedByAnotherNodeAloneAndWithTheSameId() {
        writable = false;
        assertThat(during(30, FAILED)).hasSize(1);
        node = "l2";
        during(5, FAILED);
        assertThat(sent)
                .extracting(AlertMessage::id)
                .hasSize(2)
                .containsOnly(sent.getFirst().id());
        writable = true;
        assertThat(during(5, FAILED)).isEmpty();
        node = "l3";
        assertThat(during(5, FAILED)).isEmpty();
    }

    @Test
    void anUnobservableProblemIsNotReportedAsResolved() {
        during(5, DISK, FAILED);
        silent = Set.of("d1");
        JobRecord again = cluster.backup(TestCluster.CRIT, 1);
        assertThat(during(30)).isEmpty();
        cluster.complete(again);
        assertThat(during(5)).containsExactly("OVER failed-backup: client crit");
        silent = Set.of();
        assertThat(during(5)).containsExactly("All problems are resolved");
    }

    @Test
    void aWarnedBackupIsTold() {
        cluster.end(cluster.backup(TestCluster.CRIT, 1), JobState.COMPLETE_WITH_WARNINGS, "changed while read");
        assertThat(during(5)).containsExactly("WARNING warned-backup: client crit");
    }

    @Test
    void routesGoBySeverityOwnerAndGroup() {
        cluster.set(TestCluster.NONCRIT, Map.of("owner", "bob"))
                .put(alert("pager", Map.of("severity", "critical")))
                .put(alert("bob", Map.of("owner", "bob")))
                .put(alert("daily", Map.of("group", "daily")));
        Need[] needs = {DISK, FAILED, need("rto", "client noncrit")};
        during(5, needs);
        assertThat(sent)
                .extracting(l -> l.alert()
                        + l.newProblems().stream().map(AlertLine::kind).toList())
                .containsExactly(
                        "bob[rto]",
                        "daily[failed-backup, rto]",
                        "ops[failed-backup, disk, rto]",
                        "pager[failed-backup]");
        cluster.put(alert("ops", Map.of("severity", "critical")));
        assertThat(during(5, needs)).as("a narrower route mends nothing").isEmpty();
    }

    @Test
    void aChannelThatFailsIsNamedTriedAgainAndHoldsUpNoOther() {
        cluster.put(alert("other", Map.of()));
        broken.add("ops");
        assertThat(during(60, FAILED)).hasSize(1);
        assertThat(attempts).isBetween(10, 20);
        Need fails = HealthChecks.evaluate(
                        List.of(new HealthChecks.Fact.UnsentAlert(
                                "l1", teller().unsentAlerts().getFirst())),
                        0)
                .getFirst();
        assertThat(fails.line()).isEqualTo("Node l1 cannot send alert ops: it is down. Next: holdfast alert test ops");
        broken.clear();
        assertThat(during(7, FAILED, fails))
                .containsExactlyInAnyOrder(
                        "CRITICAL failed-backup: client crit", "WARNING alert-fails: alert ops at node l1");
        assertThat(teller().unsentAlerts()).isEmpty();
    }

    @Test
    void aClientThatFailsByTurnsInEverNewWordsIsToldThreeTimes() {
        for (int i = 0; i < 50; i++) {
            during(5, new Need(FAILED.kind(), FAILED.subject(), "words " + i, ""));
            during(5);
        }
        assertThat(sent).extracting(AlertMessage::severity).containsExactly("critical", "over", "critical");
        assertThat(during(125)).containsExactly("All problems are resolved");
    }

    @Test
    void aFloodIsSlowedAndDelaysNothingUrgent() {
        for (int i = 0; i < 62; i++) {
            during(1, need("alarm", "stranger " + i));
        }
        assertThat(sent).hasSize(AlertRateLimiter.BURST + 6);
        assertThat(during(2, need("damage", "store of site dr"))).hasSize(1);
    }

    @Test
    void aGreylistedRecipientGetsTheSameMessagesLaterAndInOrder() throws Exception {
        Set<String> greylisted = ConcurrentHashMap.newKeySet();
        Map<String, List<String>> messageIds = new ConcurrentHashMap<>();
        SimpleMessageListener inbox = new SimpleMessageListener() {
            @Override
            public boolean accept(String from, String to) {
                return !to.startsWith("gone");
            }

            @Override
            public void deliver(String from, String to, InputStream mail) throws IOException {
                new String(mail.readAllBytes(), StandardCharsets.UTF_8)
                        .lines()
                        .filter(line -> line.startsWith("Message-ID:"))
                        .forEach(messageIds.computeIfAbsent(to, _ -> new CopyOnWriteArrayList<>())::add);
            }
        };
        SMTPServer server = SMTPServer.port(0)
                .bindAddress(InetAddress.getLoopbackAddress())
                .hostName("mail")
                .insertReceivedHeaders(false)
                .simpleMessageListener(inbox)
                .build();
        server.getCommandHandler().addCommand(new BaseCommand("RCPT", "Greylists.") {
            @Override
            public void execute(String line, Session session) throws IOException, DropConnectionException {
                if (greylisted.stream().anyMatch(line::contains)) {
                    session.sendResponse("450 4.2.0 Greylisted");
                } else {
                    new ReceiptCommand().execute(line, session);
                }
            }
        });
        server.start();
        try {
            Map<String, String> mail = Map.of(
                    "via",
                    "mail",
                    "to",
                    "a@x\nb@x\ngone@x",
                    "from",
                    "backup@x",
                    "tls",
                    "none",
                    "smtp",
                    "127.0.0.1:" + server.getPortAllocated());
            cluster = TestCluster.create()
                    .put(EditableResourceType.ALERT.toResource(new UUID(7, 7), "ops", mail, "", Optional.empty()));
            transport = new MultiChannelAlertTransport(
                    "l1",
                    folder,
                    CertificateAuthority.generateKeyPair(new SecureRandom()).getPrivate(),
                    Duration.ofMinutes(2));
            greylisted.add("b@x");
            during(4, DISK);
            String status = teller().unsentAlerts().getFirst().why();
            during(2);
            assertThat(messageIds).containsOnlyKeys("a@x");
            greylisted.clear();
            during(10);
            assertThat(messageIds.get("b@x")).hasSize(2).isEqualTo(messageIds.get("a@x"));
            assertThat(status).contains("refuses gone@x;", "defers b@x");
            assertThat(teller().unsentAlerts().getFirst().why())
                    .contains("gone@x")
                    .doesNotContain("b@x");
        } finally {
            server.stop();
        }
    }
}
