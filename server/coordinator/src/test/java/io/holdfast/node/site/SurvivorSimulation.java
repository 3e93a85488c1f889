package io.holdfast.node.site;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.Requests;
import io.holdfast.node.schedule.FakeLeader;
import io.holdfast.node.schedule.JobScheduler;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.GroupResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Clients die and return, sites take over, leaders change, and administrators add stand-ins, around the hour of the nightly backup.
 * The real probes' decisions, cluster state, address resolution and scheduler run on a simulated clock.
 */
@Tag("slow")
@Tag("gate")
class SurvivorSimulation {
    private static final Instant NIGHTLY = Instant.parse("2023-11-15T02:30:00Z");
    private static final int CLIENTS = 6;
    private static final int STEP_SECONDS = 5;
    private static final long ADMITTED = SurvivorProbes.PROBE_INTERVAL.toSeconds() + 2 * STEP_SECONDS;
    private static final long SUSPENDED = ADMITTED + SurvivorProbes.SUSPEND_TIMEOUT.toSeconds();

    private static final class Machine {
        final UUID id;
        final String name;
        final String address;
        boolean alive = true;
        boolean hasStandIn;
        boolean wasAliveInEpoch = true;
        long unchangedSince;

        Machine(int number) {
            id = idOf(number);
            name = "web" + number;
            address = "127.10.12." + (number + 1) + ":3456";
        }

        Resource resource() {
            return TestCluster.client(name, address, hasStandIn ? standIn() : "")
                    .toResource(id);
        }

        String standIn() {
            return address.replace("127.10.", "127.50.");
        }
    }

    private final Map<UUID, Machine> machines = new HashMap<>();
    private final Set<UUID> backedUp = new HashSet<>();
    private TestCluster cluster = TestCluster.create();
    private SurvivorProbes probes = new SurvivorProbes();
    private boolean standInsOnly;
    private long seconds;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, 40);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void whoeverAnswersDrIsBackedUpAtItsOwnAddress(long seed) {
        Random random = new Random(seed);
        for (int i = 0; i < CLIENTS; i++) {
            Machine machine = new Machine(i);
            machines.put(machine.id, machine);
            cluster.put(machine.resource());
        }
        Instant start = NIGHTLY.minus(Duration.ofMinutes(10));
        JobScheduler scheduler =
                new FakeLeader(this::backUp).scheduler(() -> cluster.state(), () -> start.plusSeconds(seconds));

        takeOver();
        for (; seconds < 1800; seconds += STEP_SECONDS) {
            if (seconds < 1500 && random.nextInt(8) == 0) {
                disturb(random);
            }
            probe();
            scheduler.runOnce();
            machines.values().forEach(this::check);
        }
        machines.values().stream()
                .filter(m -> !m.hasStandIn && m.alive && !standInsOnly)
                .forEach(m -> assertThat(backedUp).as("the backup of " + m.name).contains(m.id));
    }

    private void disturb(Random random) {
        Machine machine = machines.get(idOf(random.nextInt(CLIENTS)));
        switch (random.nextInt(20)) {
            case 0 -> {
                machine.hasStandIn = !machine.hasStandIn;
                cluster.put(machine.resource());
                machine.unchangedSince = seconds;
            }
            case 1 -> {
                standInsOnly = !standInsOnly;
                UUID group = cluster.state()
                        .resource(Resource.Type.GROUP, "daily")
                        .orElseThrow()
                        .resource()
                        .id();
                cluster.put(new GroupResource("daily", "nightly", "month", "disk", standInsOnly, List.of())
                        .toResource(group));
                restartClocks();
            }
            case 2 -> {
                probes = new SurvivorProbes(); // another leader
                restartClocks();
            }
            case 3 -> {
                activate(Site.LOCAL);
                assertThat(cluster.state().survivors()).isEmpty();
                takeOver();
            }
            default -> {
                machine.alive = !machine.alive;
                machine.unchangedSince = seconds;
            }
        }
    }

    /** The pre-flight hears every client, and the disaster then takes those that are dead. */
    private void takeOver() {
        StateQueries before = cluster.lookup();
        before.possibleSurvivors()
                .forEach(client -> probes.record(client, before.state().epoch(), true, nanos()));
        activate(Site.DR);
        assertThat(probes.survivors(cluster.lookup(), nanos())).isEmpty();
        machines.values().forEach(machine -> machine.wasAliveInEpoch = false);
        restartClocks();
    }

    private void activate(Site site) {
        cluster = cluster.failover(cluster.state().epoch().successor(site));
        cluster.apply(cluster.lookup().suspensionCommand(site));
    }

    private void restartClocks() {
        machines.values().forEach(machine -> machine.unchangedSince = seconds);
    }

    private void probe() {
        machines.values().forEach(machine -> machine.wasAliveInEpoch |= machine.alive);
        StateQueries lookup = cluster.lookup();
        for (StateQueries.Client client : probes.dueClients(lookup, nanos())) {
            Machine machine = machines.get(client.id());
            probes.record(client, lookup.state().epoch(), machine != null && machine.alive, nanos());
        }
        Set<UUID> survivors = probes.survivors(lookup, nanos());
        if (!survivors.equals(lookup.state().survivors())) {
            cluster.apply(lookup.withSurvivors(survivors).suspensionCommand(Site.DR));
            assertThat(cluster.reread().state().survivors()).isEqualTo(survivors);
        }
    }

    private void backUp(Requests.Backup request) {
        StateQueries.Client client = cluster.lookup().client(request.client());
        assertThat(cluster.lookup().suspensionReason(client, Site.DR)).isEmpty();
        backedUp.add(client.id());
    }

    private void check(Machine machine) {
        StateQueries lookup = cluster.lookup();
        Optional<String> dialled =
                lookup.currentAddress(Endpoint.parse(machine.address)).map(Endpoint::toString);
        assertThat(lookup.suspensionReason(lookup.client(machine.name), Site.DR).isPresent())
                .isEqualTo(dialled.isEmpty());
        long unchanged = seconds - machine.unchangedSince;
        if (machine.hasStandIn) {
            assertThat(dialled).contains(machine.standIn());
        } else if (standInsOnly || !machine.wasAliveInEpoch || !machine.alive && unchanged > SUSPENDED) {
            assertThat(dialled).as("%s after %d s", machine.name, seconds).isEmpty();
        } else if (machine.alive && unchanged > ADMITTED) {
            assertThat(dialled).as("%s after %d s", machine.name, seconds).contains(machine.address);
        }
    }

    /** An id says when its client was added. */
    private static UUID idOf(int number) {
        return Uuid7.of(TestCluster.START / 1000, 0, number);
    }

    private long nanos() {
        return Duration.ofSeconds(seconds).toNanos();
    }
}
