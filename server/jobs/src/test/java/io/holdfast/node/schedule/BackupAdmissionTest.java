package io.holdfast.node.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.jobs.StorageCapacity;
import io.holdfast.node.schedule.BackupAdmission.Backup;
import io.holdfast.standard.BackupWindow;
import io.holdfast.standard.CronSchedule;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.ScheduleResource.AtOnce;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules one by one, and whole nights by seed. */
class BackupAdmissionTest {
    private static final Instant OPENS = Instant.parse("2026-01-15T22:00:00Z");
    private static final ScheduleResource NIGHT = new ScheduleResource(
            "night",
            CronSchedule.parse("@daily"),
            ZoneOffset.UTC,
            "incremental",
            Optional.of(BackupWindow.parse("22:00-06:00")),
            AtOnce.UNLIMITED);

    private static Backup backup(int n, boolean critical, String owner, Map<String, Integer> lanes) {
        return new Backup(new UUID(0, n), critical, owner, n, lanes);
    }

    @Test
    void aSmallOwnerIsServedInTurnWithALargeOne() {
        List<Backup> waiting = IntStream.range(0, 20)
                .mapToObj(n -> backup(n, false, n < 18 ? "large" : "small", Map.of()))
                .toList();

        assertThat(BackupAdmission.selectToStart(waiting, List.of(), Map.of(), 5, Map.of()))
                .extracting(Backup::owner)
                .containsExactly("large", "small", "large", "small", "large");
        assertThat(BackupAdmission.selectToStart(waiting, List.of(), Map.of("large", 7L), 1, Map.of()))
                .as("one place, in turn")
                .containsExactly(waiting.get(18));
    }

    @Test
    void aCriticalClientThatWaitsForItsNetworkKeepsAPlaceInItsStorage() {
        Backup running = backup(1, false, "a", Map.of("net", 1, "disk", 3));
        Backup critical = backup(2, true, "a", Map.of("net", 1, "disk", 3));
        List<Backup> waiting =
                List.of(critical, backup(3, false, "a", Map.of("disk", 3)), backup(4, false, "a", Map.of("disk", 3)));

        assertThat(BackupAdmission.selectToStart(waiting, List.of(running), Map.of(), 9, Map.of()))
                .containsExactly(waiting.get(1));
    }

    @Test
    void neighboursShareANetwork() {
        assertThat(Stream.of(
                                "10.1.2.3",
                                "10.1.2.200",
                                "10.1.3.3",
                                "a.se.example",
                                "b.se.example",
                                "a.nw.example",
                                "db1",
                                "db2",
                                "2001:db8::1",
                                "2001:db8::2%eth0",
                                "2001:db8:0:1::1")
                        .map(BackupAdmission::network)
                        .distinct())
                .hasSize(7);
    }

    private record Ending(long second, Backup backup) {}

    /** 2,000 clients of uneven owners, groups and networks; most take a minute or two, some an hour. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void aNightKeepsEveryLimitAndEndsWithinItsWindow(long seed) {
        Random random = new Random(seed);
        Map<Backup, Long> turns = new HashMap<>();
        for (int n = 0; n < 2_000; n++) {
            Backup backup = new Backup(
                    new UUID(random.nextLong(), random.nextLong()),
                    random.nextInt(20) == 0,
                    "owner " + random.nextInt(1 + random.nextInt(12)),
                    random.nextInt(1000),
                    Map.of(
                            "group " + random.nextInt(5),
                            5,
                            "storage " + random.nextInt(2),
                            7,
                            "network " + random.nextInt(40),
                            2));
            turns.put(
                    backup,
                    Duration.between(OPENS, BackupStartTimes.dueTime(NIGHT, backup.client(), backup.critical(), OPENS))
                            .toSeconds());
        }
        Deque<Backup> coming = new ArrayDeque<>(turns.keySet().stream()
                .sorted(Comparator.comparing((Backup b) -> turns.get(b)).thenComparing(Backup::client))
                .toList());
        List<Backup> waiting = new ArrayList<>();
        List<Ending> running = new ArrayList<>();
        Map<String, Long> served = new HashMap<>();
        int[] startsByHour = new int[8];
        long starts = 0;
        for (long now = 0; now < 8 * 3600; now += 10) {
            long second = now;
            running.removeIf(one -> one.second() <= second);
            while (!coming.isEmpty() && turns.get(coming.peek()) <= now) {
                waiting.add(coming.pop());
            }
            for (Backup next : BackupAdmission.selectToStart(
                    waiting,
                    running.stream().map(Ending::backup).toList(),
                    served,
                    StorageCapacity.UNKNOWN.maxScheduledBackups() - running.size(),
                    Map.of())) {
                assertThat(fits(next, running))
                        .as("seed %d: within its limits", seed)
                        .isTrue();
                assertThat(next.critical() || waiting.stream().noneMatch(b -> b.critical() && fits(b, running)))
                        .as("seed %d: critical first", seed)
                        .isTrue();
                assertThat(waiting.stream()
                                .filter(b -> b.critical() == next.critical()
                                        && b.lanes().equals(next.lanes()))
                                .allMatch(b -> load(b, running) >= load(next, running)))
                        .as("seed %d: the owner with the fewest", seed)
                        .isTrue();
                waiting.remove(next);
                running.add(new Ending(now + (random.nextInt(200) == 0 ? 3600 : 30 + random.nextInt(120)), next));
                served.put(next.owner(), ++starts);
                startsByHour[(int) (now / 3600)]++;
            }
            assertThat(running.size()).isLessThanOrEqualTo(StorageCapacity.UNKNOWN.maxScheduledBackups());
            assertThat(now < 2 * 3600 || waiting.stream().noneMatch(Backup::critical))
                    .as("seed %d: critical ones early", seed)
                    .isTrue();
        }
        assertThat(starts).as("seed %d", seed).isEqualTo(2_000);
        assertThat(Arrays.stream(startsByHour).limit(6).boxed())
                .as("seed %d: spread", seed)
                .allMatch(n -> n > 200 && n < 480);
    }

    private static boolean fits(Backup backup, List<Ending> running) {
        return backup.lanes().entrySet().stream()
                .allMatch(lane -> running.stream()
                                .filter(r -> r.backup().lanes().containsKey(lane.getKey()))
                                .count()
                        < lane.getValue());
    }

    private static long load(Backup backup, List<Ending> running) {
        return running.stream()
                .filter(r -> r.backup().owner().equals(backup.owner()))
                .count();
    }
}
