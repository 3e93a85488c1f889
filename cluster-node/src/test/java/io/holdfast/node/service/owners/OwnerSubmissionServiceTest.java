package io.holdfast.node.service.owners;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.alerts.OwnerMessage;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Dates;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.init.UserAccount;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.service.resources.ProtectionDowngradeFinder;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.OwnerPortalData;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Rights;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Hand-overs, threads, settings and messages, on a record that is a value. */
class OwnerSubmissionServiceTest {
    private static final TestPki PKI = new TestPki(TestCluster.CLUSTER);
    private static final UUID CRIT = TestCluster.CRIT;
    private static final String HOOK = "https://hooks.example/teams/";
    private static final Map<String, Resource> ACCOUNTS = new ConcurrentHashMap<>();

    private final TestCluster cluster = TestCluster.create();
    private final InstantSource clock = () -> Instant.ofEpochMilli(cluster.now() / 1000);
    private final SealingKey seal = SealingKey.random(new SecureRandom());
    private final ClusterStateStore log = (ClusterStateStore) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {ClusterStateStore.class}, (proxy, method, args) -> {
                if (method.isDefault()) {
                    return InvocationHandler.invokeDefault(proxy, method, args);
                }
                synchronized (cluster) {
                    if (method.getName().equals("state")) {
                        return cluster.state();
                    }
                    cluster.apply((StateCommand) args[0]);
                    return null;
                }
            });
    private final OwnerSubmissionService desk = new OwnerSubmissionService(log, seal, clock);
    private final List<String> sent = new CopyOnWriteArrayList<>();
    private boolean postFails;
    private OwnerNotifier post = newLeader();

    OwnerSubmissionServiceTest() {
        for (String name : List.of("ada", "eve")) {
            cluster.put(ACCOUNTS.computeIfAbsent(
                    name,
                    _ -> UserAccount.create(
                                    UUID.randomUUID(),
                                    name,
                                    PKI.operator(name, "data-owner").chain(),
                                    "root")
                            .withFields(Map.of(UserAccount.AUTH_METHOD_FIELD, "PASSWORD"))
                            .toResource()));
        }
        owner("finance", "ada");
        cluster.set(CRIT, Map.of("owner", "finance"));
        put(
                Resource.Type.ALERT,
                "ops",
                Map.of(
                        "via",
                        "mail",
                        "to",
                        "ops@acme.example",
                        "from",
                        "b@acme.example",
                        "smtp",
                        "mail:25",
                        "ownersAt",
                        "acme.example\n" + HOOK));
        put(
                Resource.Type.PORTAL,
                "main",
                Map.of(
                        "address",
                        "portal:8686",
                        "until",
                        clock.instant().plus(Duration.ofDays(700)).toString()));
    }

    private static UUID id(String name) {
        return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
    }

    private void put(Resource.Type type, String name, Map<String, String> info) {
        cluster.put(new Resource(id(name), "", "", name, type, info, Optional.empty(), Map.of()));
    }

    private void owner(String name, String people) {
        put(Resource.Type.OWNER, name, Map.of("person", people));
    }

    private OwnerNotifier newLeader() {
        return new OwnerNotifier(
                log,
                (_, to, letter) -> {
                    if (postFails) {
                        throw new IOException("the connection was refused");
                    }
                    sent.add(to
                            + " "
                            + letter.news().stream()
                                    .map(OwnerMessage.Line::kind)
                                    .toList());
                },
                seal,
                clock);
    }

    private <T> T as(String name, Supplier<T> call) {
        return ScopedValue.where(
                        Caller.CURRENT,
                        Caller.operator(
                                name,
                                Rights.parse(ACCOUNTS.containsKey(name) ? "data-owner" : "backup-operator"),
                                null))
                .call(call::get);
    }

    private OwnerApi.Chosen choose(OwnerApi.Tell tell, String to, int remindDays) {
        return as("ada", () -> desk.changeSettings(new OwnerApi.Settings(tell, to, remindDays, Dates.GERMAN, 2)));
    }

    private List<String> sentAfter(Duration time) {
        sent.clear();
        cluster.pass(time);
        post.sendDue(() -> true);
        return List.copyOf(sent);
    }

    private List<String> needs() {
        return HealthChecks.evaluate(
                        OwnerHealthCollector.of(cluster.state(), clock.instant())
                                .toList(),
                        cluster.now())
                .stream()
                .map(need -> need.kind() + " " + need.subject())
                .toList();
    }

    private Optional<OwnerApi.Handover> handover() {
        return OwnerPortalData.pendingHandover(
                cluster.state(), cluster.state().resource(CRIT).orElseThrow().resource());
    }

    private void answer(String person, boolean declined) {
        as(person, () -> desk.acknowledge(new OwnerApi.Acknowledgement(List.of(CRIT), declined)));
    }

    @Test
    void eachNewOwnerIsAskedAndANoOrNobodyIsShownToTheTeam() {
        assertThat(handover()).contains(new OwnerApi.Handover(null, null));
        assertThatThrownBy(() -> answer("eve", false)).hasMessageContaining("their own clients");
        answer("ada", false);
        assertThat(handover()).isEmpty();
        owner("sales", "eve");
        cluster.set(CRIT, Map.of("owner", "sales"));
        assertThat(handover()).contains(new OwnerApi.Handover("finance", null));
        answer("eve", true);
        assertThat(handover()).contains(new OwnerApi.Handover("finance", "eve"));
        assertThat(needs()).containsExactly("not-theirs client crit");
        answer("eve", false);
        assertThat(needs()).isEmpty();
        owner("sales", "ada");
        assertThat(handover()).as("the team has changed").contains(new OwnerApi.Handover("eve", null));
        owner("sales", "nobody");
        assertThat(needs()).containsExactly("orphaned owner sales");
    }

    @Test
    void aMistypedOwnerOrPersonIsSaid() {
        StateQueries before = cluster.lookup();
        owner("finance", "adda");
        cluster.set(CRIT, Map.of("owner", "finnace"));
        assertThat(ProtectionDowngradeFinder.of(before, cluster.lookup()))
                .containsExactly(
                        "Client crit: there is no owner finnace, so nobody sees it in the portal.",
                        "Owner finance: adda is not a user of the role data-owner, and cannot sign in for it.");
    }

    @Test
    void aPortalIsNamedAMonthBeforeItsCertificateEnds() {
        cluster.pass(Duration.ofDays(669));
        assertThat(needs()).isEmpty();
        cluster.pass(Duration.ofDays(2));
        assertThat(needs()).containsExactly("portal-ends portal main");
    }

    private void write(String who, String text) {
        as(who, () -> desk.writeMessage(new OwnerApi.Writing("crit", text)));
    }

    @Test
    void aMessageSteersNoTerminalWhoeverSendsIt() {
        write("ada", "a\u001b[2J\r\nb\u202e");

        assertThat(OwnerPortalData.messages(cluster.state(), CRIT).getLast().text())
                .isEqualTo("a[2J\nb");
    }

    @Test
    void aQuestionWaitsForItsAnswerAndAThreadIsBounded() {
        write("ada", "Why?");
        write("ada", "Why?");
        assertThat(OwnerPortalData.messages(cluster.state(), CRIT)).hasSize(1);
        assertThat(needs()).containsExactly("owner-asks client crit");
        write("olga", "Because.");
        assertThat(needs()).isEmpty();
        assertThatThrownBy(() -> write("ada", " ")).hasMessageContaining("1 to 1000");
        IntStream.range(1, OwnerSubmissionService.MAX_MESSAGES_PER_DAY).forEach(n -> write("ada", "And " + n));
        assertThatThrownBy(() -> write("ada", "More")).hasMessageContaining("within a day");
        IntStream.range(0, 15).forEach(n -> write("olga", "Well " + n));
        assertThat(OwnerPortalData.messages(cluster.state(), CRIT))
                .hasSize(OwnerPortalData.MAX_MESSAGES_PER_CLIENT)
                .last()
                .extracting(OwnerApi.Message::text)
                .isEqualTo("Well 14");
    }

    @Test
    void anOwnerMakesNoNodeCallWhatTheTeamHasNotAllowed() {
        for (String to : List.of(
                "http://169.254.169.254/latest",
                "https://127.0.0.1:8443/api/v1/gc",
                "https://hooks.example/admin",
                "https://hooks.example.evil.org/teams/x",
                "https://hooks.example@10.0.0.1/teams/x",
                HOOK + "../admin",
                HOOK + "%2e%2e/admin",
                HOOK + "x\nBearer y",
                HOOK + "x#y",
                HOOK + "\\..\\x",
                "ada@evil.example",
                "ada@notacme.example",
                "ada@acme.example,eve@evil.example",
                "a@acme.example\r\nBcc: b@acme.example")) {
            assertThatThrownBy(() -> choose(OwnerApi.Tell.ALWAYS, to, 7))
                    .as(to)
                    .hasMessage("Messages cannot go to that address");
        }
        String shown = choose(OwnerApi.Tell.ALWAYS, HOOK + "s3cret?sig=%2F", 0)
                .settings()
                .to();
        assertThat(shown).isEqualTo(HOOK + "…");
        assertThat(cluster.state().resources().toString()).doesNotContain("s3cret");
        choose(OwnerApi.Tell.FAILURE, shown, 0);
        assertThat(sentAfter(Duration.ZERO)).containsExactly(HOOK + "s3cret?sig=%2F [greeting]");

        cluster.set(id("ops"), Map.of("ownersAt", "acme.example"));
        cluster.end(cluster.backup(CRIT, 1), JobState.FAILED, "no");
        assertThat(sentAfter(Duration.ofHours(1))).isEmpty();
        assertThat(as("ada", desk::currentSettings).problem()).contains("no longer");
    }

    @Test
    void eachJobIsToldOnceAsWishedWhoeverLeads() {
        choose(OwnerApi.Tell.FAILURE, "ada@acme.example", 0);
        cluster.complete(cluster.backup(CRIT, 1));
        cluster.end(cluster.backup(CRIT, 2), JobState.FAILED, "no");
        cluster.end(cluster.backup(TestCluster.NONCRIT, 3), JobState.FAILED, "not hers");
        write("olga", "We look into it.");
        assertThat(sentAfter(Duration.ZERO)).containsExactly("ada@acme.example [greeting, failed, answer]");
        post = newLeader();
        assertThat(sentAfter(Duration.ofHours(1))).isEmpty();

        choose(OwnerApi.Tell.ALWAYS, "ada@acme.example", 0);
        cluster.complete(cluster.backup(CRIT, 4));
        postFails = true;
        assertThat(sentAfter(Duration.ofHours(1))).isEmpty();
        assertThat(as("ada", desk::currentSettings).problem()).isEqualTo("the connection was refused");
        postFails = false;
        assertThat(sentAfter(Duration.ofHours(1))).containsExactly("ada@acme.example [done]");
        assertThat(as("ada", desk::currentSettings).problem()).isNull();

        choose(OwnerApi.Tell.NEVER, "ada@acme.example", 0);
        cluster.end(cluster.backup(CRIT, 5), JobState.FAILED, "no");
        assertThat(sentAfter(Duration.ofHours(1))).isEmpty();
    }

    @Test
    void whatIsUnknownIsRemindedOfOnceInEachPeriod() {
        choose(OwnerApi.Tell.NEVER, "ada@acme.example", 7);
        cluster.complete(cluster.backup(CRIT, 1));
        sentAfter(Duration.ofHours(1));
        assertThat(IntStream.range(0, 21)
                        .mapToObj(_ -> sentAfter(Duration.ofDays(1)))
                        .flatMap(List::stream))
                .hasSize(3)
                .containsOnly("ada@acme.example [hand-over, test-due]");
    }

    @Test
    void notesGoWithTheirAccount() {
        choose(OwnerApi.Tell.ALWAYS, "ada@acme.example", 7);
        cluster.delete(ACCOUNTS.get("ada").id());
        assertThat(sentAfter(Duration.ZERO)).isEmpty();
        assertThat(cluster.state().resources(Resource.Type.OWNER_NOTE)).isEmpty();
    }
}
