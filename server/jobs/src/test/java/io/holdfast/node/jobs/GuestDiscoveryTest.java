package io.holdfast.node.jobs;

import static io.holdfast.node.state.TestCluster.CRIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.proto.v1.DiscoverReply;
import io.holdfast.node.api.GuestApi.GuestState;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class GuestDiscoveryTest {
    private static final String ALL = "libvirt://*";

    private final TestCluster cluster = TestCluster.create().set(CRIT, Map.of("sourcePath", ALL));

    private StateQueries.Client client() {
        return cluster.reread().client(CRIT).orElseThrow();
    }

    private FoundGuests guests() {
        return FoundGuests.of(cluster.reread().state(), client()).orElseThrow();
    }

    private GuestDiscovery.Plan find(Site machine, List<String> names) {
        UUID id = TestCluster.pieceId(1);
        Job job = JobPlanner.backup(cluster.lookup(), client(), id, id);
        GuestDiscovery.Plan plan = GuestDiscovery.plan(
                job,
                guests(),
                DiscoverReply.newBuilder().addAllNames(names).build(),
                MachinesInService.of(cluster.state(), CRIT),
                machine);
        cluster.apply(plan.guests().toCommand());
        return plan;
    }

    private static Identifier input(GuestDiscovery.Plan plan) {
        return plan.job().pairs().getFirst().input();
    }

    private static List<String> sources(GuestDiscovery.Plan plan) {
        return Source.several(input(plan));
    }

    @Test
    void oneGuestIsAWholeBackupAndOneNamedByHandIsNot() {
        GuestDiscovery.Plan plan = find(Site.LOCAL, List.of("a"));

        assertThat(sources(plan)).containsExactly("libvirt://a");
        assertThat(JobPlanner.coversAllSources(input(plan), client().view())).isTrue();
        assertThat(JobPlanner.coversAllSources(
                        Source.input(client().view().address(), "libvirt://a", List.of()), client().view()))
                .isFalse();
    }

    @Test
    void aGuestVanishesOnlyFromTheMachineInServiceAndCanComeBack() {
        find(Site.LOCAL, List.of("a", "b"));

        assertThat(sources(find(Site.DR, List.of("a")))).containsExactly("libvirt://a", "libvirt://b");
        assertThat(guests().names(GuestState.VANISHED)).isEmpty();

        assertThat(sources(find(Site.LOCAL, List.of("a")))).containsExactly("libvirt://a");
        assertThat(guests().names(GuestState.VANISHED)).containsExactly("b");

        find(Site.LOCAL, List.of("a", "b"));
        assertThat(guests().names(GuestState.PRESENT)).containsExactly("a", "b");
    }

    @Test
    void aGuestThatIsListedByNameFailsInsteadOfVanishing() {
        cluster.set(CRIT, Map.of("sourcePath", ALL + "\nlibvirt://b?skip:vdb"));
        find(Site.LOCAL, List.of("a", "b"));

        assertThat(sources(find(Site.LOCAL, List.of("a")))).containsExactly("libvirt://b?skip:vdb", "libvirt://a");
        assertThat(guests().vanishedMessage()).isEmpty();
    }

    @Test
    void aNameThatCannotBeUsedMakesTheBackupIncomplete() {
        for (String name : List.of("*", "", "it's", "-x", "a\n/etc", "../a", "x".repeat(9000))) {
            GuestDiscovery.Plan plan = find(Site.LOCAL, List.of("a", name));

            assertThat(sources(plan)).as(name).containsExactly("libvirt://a", ALL);
            assertThat(plan.problems())
                    .singleElement()
                    .asString()
                    .contains("cannot be used")
                    .doesNotContain("\n");
        }
    }

    @Test
    void tooManyGuestsDisplaceNoKnownOne() {
        find(Site.LOCAL, List.of("z"));
        for (int length : List.of(3, 150)) {
            List<String> many = IntStream.rangeClosed(0, 120)
                    .mapToObj(i -> i == 0 ? "z" : "a".repeat(length) + i)
                    .toList();

            GuestDiscovery.Plan plan = find(Site.LOCAL, many);

            assertThat(sources(plan)).contains("libvirt://z", ALL).hasSizeBetween(40, 100);
            assertThat(plan.problems()).singleElement().asString().contains("not backed up");
        }
    }

    @Test
    void anAgentCannotFillTheClusterState() {
        for (int night = 0; night < 15; night++) {
            String prefix = night + "-";
            find(Site.LOCAL, IntStream.range(0, 90).mapToObj(i -> prefix + i).toList());
        }
        assertThat(guests().statesByName()).hasSize(1_000);

        cluster.apply(guests().with(guests().names(GuestState.VANISHED), GuestState.RELEASED)
                .toCommand());

        assertThat(sources(find(Site.LOCAL, List.of("new")))).containsExactly("libvirt://new");
        assertThat(guests().statesByName()).hasSize(1_000);
    }

    private static Map<String, String> idOfA(int number) {
        return Map.of("a", TestCluster.pieceId(number).toString());
    }

    private List<String> displacedBy(Map<String, String> ids) {
        return guests().displacedIn(
                        guests().with(ids.keySet(), GuestState.PRESENT).withIds(ids));
    }

    private Resource stored() {
        return cluster.state()
                .resource(Resource.Type.FOUND_GUESTS, CRIT.toString())
                .orElseThrow()
                .resource();
    }

    @Test
    void aVanishedGuestIsDisplacedByANamesakeButNotByItself() {
        find(Site.LOCAL, List.of("a", "b"));
        cluster.apply(guests().withIds(idOfA(7)).toCommand());
        find(Site.LOCAL, List.of("b"));

        assertThat(displacedBy(Map.of())).isEmpty();
        assertThat(displacedBy(idOfA(7))).isEmpty();
        assertThat(displacedBy(idOfA(8))).containsExactly("a");
    }

    /** Such a leader parses each info field as a state, and writes no free field. */
    @Test
    void aLeaderOfTheLastReleaseCanReadAndWriteTheGuests() {
        find(Site.LOCAL, List.of("a", "b"));
        assertThat(guests().withIds(idOfA(7)).isStoredIn(cluster.state())).isFalse();
        cluster.apply(guests().withIds(idOfA(7)).toCommand());

        assertThat(guests().isStoredIn(cluster.state())).isTrue();
        assertThat(stored().info()).isEqualTo(Map.of("a", "PRESENT", "b", "PRESENT"));

        cluster.apply(new StateCommand.PutResource(
                stored().withInfo(Map.of("a", "VANISHED", "b", "PRESENT")).withOptional(Map.of()), guests().version()));

        assertThat(guests().names(GuestState.VANISHED)).containsExactly("a");
        assertThat(displacedBy(Map.of())).isEmpty();
        assertThat(displacedBy(idOfA(8))).as("its UUID is unknown").containsExactly("a");
    }
}
