package io.holdfast.node.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.Apis;
import io.holdfast.node.api.AuditApi;
import io.holdfast.node.api.AuditView;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.audit.MemoryCluster.Node;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.replication.state.AuditChain;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.AuditEntry;
import io.holdfast.standard.Deed;
import io.holdfast.standard.NotedDeed;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class AuditLogSyncTest {
    @TempDir
    Path temp;

    private MemoryCluster cluster;
    private Node l1;
    private Node d1;

    @BeforeEach
    void start() throws IOException {
        cluster = new MemoryCluster(temp);
        l1 = cluster.start("l1");
        d1 = cluster.start("d1");
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void whatTheRecordLetsGoStaysOnEveryNodeAndReachesANewOne() throws IOException {
        d1.did("add client", 1_600);
        cluster.settle();
        AuditChain chain = ClusterState.parse(cluster.state.toBytes()).auditChain();
        assertThat(IntStream.range(0, 4).map(part -> chain.lines(part).size())).containsExactly(0, 0, 500, 101);
        assertThat(chain.partHash(0))
                .isEqualTo(AuditEntry.hashOf(Files.readAllLines(l1.file(0)).getLast()));

        Node d2 = cluster.start("d2");
        assertThat(d2.api.audit(AuditApi.AuditFilter.newest(1_000)).problems())
                .anyMatch(p -> p.contains("1 to 500 are missing"));
        l1.api = Apis.answering(_ -> List.of("a liar's line"));
        cluster.settle();
        l1.api = l1.clerk.api();
        assertThat(d2.find("add client"))
                .extracting(AuditView::subject)
                .hasSize(1_600)
                .doesNotHaveDuplicates();
        assertThat(d2.problems()).isEmpty();
    }

    @Test
    void eachKindOfTamperingIsFoundNeverShownAndMended() throws IOException {
        l1.did("expire", 1_100);
        cluster.settle();
        Map<String, Consumer<List<String>>> kinds = Map.of(
                "entry 8 was changed", lines -> lines.set(7, lines.get(7).replace("\"ada\"", "\"eve\"")),
                "entry 9 stands in the place of entry 8", lines -> lines.remove(7),
                "entry 5 stands in the place of entry 4", lines -> Collections.swap(lines, 3, 4),
                "entries 500 to 500 are missing", List::removeLast,
                "in the place of entry 501", lines -> lines.add(lines.getFirst()),
                "entry 9 does not follow", lines -> forge(lines, 7, 8),
                "are not those that the record proves", lines -> forge(lines, 7, 500));
        for (var kind : kinds.entrySet()) {
            List<String> lines = new ArrayList<>(Files.readAllLines(d1.file(0)));
            kind.getValue().accept(lines);
            Files.write(d1.file(0), lines);
            assertThat(l1.problems()).singleElement().asString().contains("node d1", kind.getKey());
            assertThat(d1.find("eve expire")).isEmpty();
            cluster.settle();
            assertThat(d1.file(0)).as(kind.getKey()).hasSameBinaryContentAs(l1.file(0));
        }
        assertThat(l1.find("eve expire")).as("nor is it carried in").isEmpty();
        assertThat(l1.find("mend audit log"))
                .as("but for the one that only lacked its end")
                .hasSize(6);
        assertThat(d1.folder.resolve("aside")).isDirectoryContaining("glob:**.damaged");
    }

    /** Puts another name into some lines, with hashes that fit. */
    static void forge(List<String> lines, int from, int to) {
        for (int i = from; i < to; i++) {
            AuditEntry e = AuditEntry.read(lines.get(i)).orElseThrow();
            NotedDeed forged = NotedDeed.parse(e.noted().line().replace("\"ada\"", "\"eve\""));
            lines.set(
                    i,
                    new AuditEntry(e.number(), AuditEntry.hashOf(lines.get(i - 1)), e.entered(), e.epoch(), "", forged)
                            .line());
        }
    }

    @Test
    void whatIsDoneWhileNobodyLeadsOutlivesTheProcessAndEntersOnce() throws IOException {
        cluster.settle();
        cluster.leader = Optional.empty();
        d1.did("log in", 1);
        var _ = d1.spool.begin(new Deed("ada", "fail over", "", Deed.Result.DONE, ""), Origin.NONE);
        d1 = cluster.start("d1");
        cluster.settle();
        assertThat(d1.api.audit(AuditApi.AuditFilter.newest(9)).noted()).hasSize(2);

        cluster.leader = Optional.of("l1");
        ClusterState old = cluster.state;
        d1.clerk.runRound();
        d1 = cluster.start("d1");
        d1.behind = Optional.of(old);
        d1.did("log out", 1);
        cluster.settle();
        assertThat(l1.find(""))
                .extracting(e -> e.action() + " " + e.result())
                .containsExactly("log out done", "fail over unknown", "log in done", "earlier note done");
        d1.behind = Optional.empty();
        cluster.settle();
        assertThat(cluster.start("d1").spool.all()).isEmpty();
    }

    @Test
    void whatAFailoverLeftBehindIsMissedAndThenCarriedInOnce() throws IOException {
        Node l2 = cluster.start("l2");
        l1.did("before", 2);
        cluster.settle();
        ClusterState atDr = cluster.state;
        d1.up = false;
        l1.did("alone", 600);
        cluster.settle();
        l2.behind = Optional.of(cluster.state);
        cluster.failOver(atDr);
        d1.up = true;
        assertThat(d1.problems()).singleElement().asString().contains("l2 and d1 have different chains");

        l2.behind = Optional.empty();
        l1.did("afterwards", 1);
        l1.clerk.runRound();
        assertThat(d1.problems())
                .isNotEmpty()
                .allMatch(p -> p.startsWith("600 audit entries of node l1 are missing after"));
        l1 = cluster.start("l1");
        cluster.settle();
        assertThat(d1.find("alone"))
                .hasSize(600)
                .noneMatch(e -> e.carriedBy().isEmpty())
                .extracting(AuditView::subject)
                .doesNotHaveDuplicates();
        assertThat(d1.find("before")).hasSize(2);
        assertThat(d1.find("begin epoch")).extracting(AuditView::detail).containsExactly("epoch 2.dr: fire");
        assertThat(d1.problems()).isEmpty();
    }

    @Test
    void aRecordThatIsReadAgainFromItsStartCostsTheArchiveNothing() throws IOException {
        cluster.settle();
        ClusterState early = cluster.state;
        l1.did("later", 5);
        cluster.settle();
        cluster.start("d1").behind = Optional.of(early);
        cluster.settle();
        assertThat(Files.readAllLines(d1.file(0))).hasSize(6);
        assertThat(l1.problems()).isEmpty();
    }

    @Test
    void nothingEntersWhileASiteHandsOver() {
        l1.did("early", 1);
        cluster.apply(cluster.state.epoch(), new StateCommand.SwitchPrepare(Site.DR, "", "ada", 0));
        cluster.settle();
        assertThat(cluster.index).isEqualTo(2);
        cluster.apply(cluster.state.epoch(), new StateCommand.SwitchAbort(""));
        cluster.settle();
        assertThat(d1.find("early")).hasSize(1);
    }

    @Test
    void nobodySpeaksForAnotherNodeOrTakesItsPlace() {
        l1.did("expire", 1);
        List<String> forged = List.of(l1.spool.all().getFirst().line().replace("expire", "look"));
        assertThatThrownBy(() -> d1.clientFor("l1").enterDeeds(new AuditApi.NotedDeeds(forged, false)))
                .hasMessageContaining("the node's own");
        assertThatThrownBy(() -> l1.api.enterDeeds(new AuditApi.NotedDeeds(forged, true)))
                .hasMessageContaining("only nodes");
        d1.clientFor("l1").enterDeeds(new AuditApi.NotedDeeds(forged, true));
        cluster.settle();
        assertThat(l1.find("db0"))
                .extracting(e -> e.action() + "/" + e.carriedBy())
                .containsExactly("expire/", "look/d1");
    }

    @Test
    void aFloodIsSummedAndHidesNothingElse() throws IOException {
        for (int i = 0; i < 1_000; i++) {
            l1.spool.note(
                    new Deed("ada", "log in", "", Deed.Result.REFUSED, "wrong password"),
                    new Origin("192.0.2." + i % 100, ""));
            if (i == 700) {
                l1 = cluster.start("l1");
            }
        }
        l1.spool.note(new Deed("bob", "expire", "", Deed.Result.REFUSED, ""), Origin.NONE);
        cluster.settle();
        assertThat(d1.find("bob expire")).hasSize(1);
        cluster.now = cluster.now.plus(RefusalAggregator.WINDOW);
        cluster.settle();
        assertThat(d1.find("log in")).hasSizeLessThan(100);
        assertThat(d1.find("log in").stream().mapToLong(AuditView::times).sum()).isEqualTo(1_000);
    }

    @Test
    void aDiskThatFailsHoldsNobodyUpAndIsTold() throws IOException {
        Files.createDirectories(d1.file(0));
        d1.did("log in", 1);
        cluster.settle();
        assertThat(HealthChecks.evaluate(d1.clerk.healthFacts().toList(), 0))
                .extracting(StatusView.Need::kind)
                .containsExactly("audit-not-kept");
        assertThat(l1.find("log in")).hasSize(1);
        Files.delete(d1.file(0));
        cluster.settle();
        assertThat(d1.clerk.healthFacts()).isEmpty();
        assertThat(l1.problems()).isEmpty();
    }

    /** What is hashed is a format: programs of two versions must make the same line. */
    @Test
    void aLineStaysWhatItIs() {
        NotedDeed noted = new NotedDeed(
                "l1",
                "r",
                1,
                cluster.now,
                "::1",
                "",
                1,
                new Deed("ä\n\u001b\ud800", "log in", "\"", Deed.Result.DONE, ""));
        assertThat(new AuditEntry(1, "p", cluster.now, "1.local", "", noted).line())
                .isEqualTo("""
{"action":"log in","carriedBy":"","detail":"","entered":"2026-12-25T10:00:00Z",\
"epoch":"1.local","from":"::1","node":"l1","number":1,"previous":"p","result":"done",\
"run":"r","said":"","serial":1,"subject":"\\"","time":"2026-12-25T10:00:00Z","times":1,"who":"ä  ?",\
"hash":"932a999d92a399fdab532b1e08c9758c01f723114d2ce6db01c1e4590d57840e"}\
""");
    }
}
