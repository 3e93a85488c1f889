package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.Progress;
import io.holdfast.node.api.JobView;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class JobProgressTrackerTest {
    @TempDir
    Path temp;

    private static UUID job(int number) {
        return new UUID(0x10b, number);
    }

    private static LogLine line(LogLine.Level level, String path, String message) {
        return LogLine.newBuilder()
                .setLevel(level)
                .setPath(path)
                .setMessage(message)
                .build();
    }

    @Test
    void anUnknownJobHasNothing() {
        JobProgressTracker.View view =
                new JobProgressTracker(temp.resolve("jobs"), InstantSource.system()).view(job(1));
        assertThat(view.progress()).isEqualTo(Progress.getDefaultInstance());
        assertThat(view.outcome()).isNull();
        assertThat(view.seconds()).isZero();
        assertThat(view.lines()).isEmpty();
    }

    @Test
    void tellsWhatWasHeardLast() {
        JobProgressTracker journal = new JobProgressTracker(temp, InstantSource.system());
        Progress progress = Progress.newBuilder().setFiles(2).build();
        Outcome outcome = Outcome.newBuilder().setState(Outcome.State.COMPLETED).build();
        journal.attach(job(1), "in", "out");
        journal.recordProgress(job(1), Progress.newBuilder().setFiles(1).build());
        journal.recordProgress(job(1), progress);
        journal.recordOutcome(job(1), outcome);
        JobProgressTracker.View view = journal.view(job(1));
        assertThat(view.input()).isEqualTo("in");
        assertThat(view.output()).isEqualTo("out");
        assertThat(view.progress()).isEqualTo(progress);
        assertThat(view.outcome()).isEqualTo(outcome);
        // The clock of a job that has ended stands.
        assertThat(journal.view(job(1)).seconds()).isEqualTo(view.seconds()).isNotNegative();
        assertThat(journal.view(job(2)).input()).isEmpty();
    }

    @Test
    void linesSurviveOnDisk() {
        JobProgressTracker journal = new JobProgressTracker(temp, InstantSource.system());
        journal.appendLog(job(1), line(LogLine.Level.INFO, "", "begins"));
        journal.appendLog(job(1), line(LogLine.Level.WARNING, "/a \"b\"\n\\ä", "two\nlines\u0000\t"));
        journal.appendError(job(1), "broken");
        journal.appendError(job(2), "another job's");
        assertThat(journal.view(job(1)).lines())
                .containsExactly(
                        new JobView.LogLine("INFO", "", "begins"),
                        new JobView.LogLine("WARNING", "/a \"b\"\n\\ä", "two\nlines\u0000\t"),
                        new JobView.LogLine("ERROR", "", "broken"));
        assertThat(new JobProgressTracker(temp, InstantSource.system())
                        .view(job(1))
                        .lines())
                .isEqualTo(journal.view(job(1)).lines());
    }

    /** The agent tells its whole log to whoever attaches: after a lost stream, and to the next leader. */
    @Test
    void whatAnAgentTellsAgainIsNotNotedTwice() {
        LogLine first = line(LogLine.Level.INFO, "", "begins");
        LogLine twice = line(LogLine.Level.WARNING, "/a", "vanished");
        LogLine last = line(LogLine.Level.INFO, "", "ends");
        List<JobView.LogLine> all = List.of(
                new JobView.LogLine("INFO", "", "begins"),
                new JobView.LogLine("WARNING", "/a", "vanished"),
                new JobView.LogLine("WARNING", "/a", "vanished"),
                new JobView.LogLine("INFO", "", "ends"));
        JobProgressTracker journal = new JobProgressTracker(temp, InstantSource.system());
        journal.attach(job(1), "in", "out");
        List.of(first, twice).forEach(l -> journal.appendLog(job(1), l));
        journal.attach(job(1), "in", "out");
        List.of(first, twice, twice).forEach(l -> journal.appendLog(job(1), l));
        assertThat(journal.view(job(1)).lines()).isEqualTo(all.subList(0, 3));
        assertThat(journal.hasOutcome(job(1))).isFalse();

        JobProgressTracker restarted = new JobProgressTracker(temp, InstantSource.system());
        restarted.attach(job(1), "in", "out");
        assertThat(restarted.view(job(1)).lines()).isEqualTo(all.subList(0, 3));
        List.of(first, twice, twice, last).forEach(l -> restarted.appendLog(job(1), l));
        assertThat(restarted.view(job(1)).lines()).isEqualTo(all);
        assertThat(new JobProgressTracker(temp, InstantSource.system())
                        .view(job(1))
                        .lines())
                .isEqualTo(all);
        restarted.recordOutcome(job(1), Outcome.getDefaultInstance());
        assertThat(restarted.hasOutcome(job(1))).isTrue();
    }

    /** An agent that was restarted has forgotten what it told: both stand, in the order heard. */
    @Test
    void linesOfAnAgentThatBeganAnewAreAdded() {
        JobProgressTracker journal = new JobProgressTracker(temp, InstantSource.system());
        journal.attach(job(1), "in", "out");
        journal.appendLog(job(1), line(LogLine.Level.INFO, "", "one"));
        journal.attach(job(1), "in", "out");
        journal.appendLog(job(1), line(LogLine.Level.INFO, "", "two"));
        journal.appendLog(job(1), line(LogLine.Level.INFO, "", "one"));
        assertThat(journal.view(job(1)).lines())
                .extracting(JobView.LogLine::message)
                .containsExactly("one", "two", "one");
    }

    @Test
    void theLogsOfTwoLeadersAreOneLog() {
        JobView.LogLine a = new JobView.LogLine("INFO", "", "a");
        JobView.LogLine b = new JobView.LogLine("INFO", "", "b");
        JobView.LogLine own = new JobView.LogLine("ERROR", "", "the agent did not answer");
        assertThat(JobProgressTracker.mergeLogs(List.of(), List.of(a, b))).containsExactly(a, b);
        assertThat(JobProgressTracker.mergeLogs(List.of(a, b), List.of())).containsExactly(a, b);
        assertThat(JobProgressTracker.mergeLogs(List.of(a, own), List.of(a, a, b)))
                .containsExactly(a, a, b, own);
        assertThat(JobProgressTracker.mergeLogs(List.of(a, a, b), List.of(b, a)))
                .containsExactly(a, a, b);
    }

    @Test
    void aDamagedLineIsShownAndHidesNoOther() throws Exception {
        new JobProgressTracker(temp, InstantSource.system()).appendError(job(1), "broken");
        Path file = temp.resolve(job(1) + ".log");
        Files.writeString(file, "{\"level\":\"INFO\"}\n{\"lev\n" + Files.readString(file));
        assertThat(new JobProgressTracker(temp, InstantSource.system())
                        .view(job(1))
                        .lines())
                .containsExactly(
                        new JobView.LogLine("WARNING", "", "unreadable line: {\"level\":\"INFO\"}"),
                        new JobView.LogLine("WARNING", "", "unreadable line: {\"lev"),
                        new JobView.LogLine("ERROR", "", "broken"));
    }

    @Test
    void aFileThatIsNoTextIsAWarning() throws Exception {
        Files.write(temp.resolve(job(1) + ".log"), new byte[] {(byte) 0xff, (byte) 0xfe, 10});
        assertThat(new JobProgressTracker(temp, InstantSource.system())
                        .view(job(1))
                        .lines())
                .singleElement()
                .satisfies(l -> assertThat(l.level()).isEqualTo("WARNING"))
                .satisfies(l -> assertThat(l.message()).startsWith("unreadable"));
    }

    @Test
    void tooManyLinesAreCountedAndNotKept() throws Exception {
        JobProgressTracker journal = new JobProgressTracker(temp, InstantSource.system());
        for (int i = 0; i < JobProgressTracker.MAX_LINES + 7; i++) {
            journal.appendError(job(1), "line " + i);
        }
        assertThat(journal.view(job(1)).lines())
                .hasSize(JobProgressTracker.MAX_LINES + 1)
                .endsWith(
                        new JobView.LogLine("ERROR", "", "line " + (JobProgressTracker.MAX_LINES - 1)),
                        new JobView.LogLine("WARNING", "", "7 more lines were dropped"));
        try (var lines = Files.lines(temp.resolve(job(1) + ".log"))) {
            assertThat(lines).hasSize(JobProgressTracker.MAX_LINES);
        }
        assertThat(new JobProgressTracker(temp, InstantSource.system())
                        .view(job(1))
                        .lines())
                .hasSize(JobProgressTracker.MAX_LINES);
    }

    @Test
    void longLinesAreCountedToo() {
        JobProgressTracker journal = new JobProgressTracker(temp, InstantSource.system());
        String line = "x".repeat(JobProgressTracker.MAX_JOB_BYTES / 9);
        for (int i = 0; i < 6; i++) {
            journal.appendError(job(1), i + line.substring(1));
        }
        assertThat(journal.view(job(1)).lines())
                .hasSize(5)
                .endsWith(new JobView.LogLine("WARNING", "", "2 more lines were dropped"));
    }

    @Test
    void theLinesOfAllJobsStayWithinTheirMemory() {
        JobProgressTracker journal = new JobProgressTracker(temp, InstantSource.system());
        for (int i = 0; i < 1_000; i++) {
            journal.appendError(job(0), Integer.toString(i));
        }
        assertThat(journal.memoryBytes())
                .as("a line of one character takes more than the character")
                .isGreaterThan(150_000);
        String line = "x".repeat(JobProgressTracker.MAX_JOB_BYTES / 20);
        for (int i = 1; i < 30; i++) {
            for (int k = 0; k < 9; k++) {
                journal.appendError(job(i), k + line);
            }
            assertThat(journal.memoryBytes()).isLessThanOrEqualTo(JobProgressTracker.MAX_MEMORY_BYTES);
        }
        assertThat(journal.memoryBytes()).isGreaterThan(JobProgressTracker.MAX_MEMORY_BYTES / 2);
    }

    @Test
    void longLogsPushNoOtherJobOutOfMemory() {
        JobProgressTracker journal = new JobProgressTracker(temp, InstantSource.system());
        journal.attach(job(0), "in", "out");
        for (int n = 1; n <= 40; n++) {
            journal.appendError(job(n), "x".repeat(1 << 20));
        }
        assertThat(journal.view(job(0)).input()).isEqualTo("in");
        assertThat(journal.memoryBytes()).isLessThanOrEqualTo(JobProgressTracker.MAX_MEMORY_BYTES);
    }

    @Test
    void theJobLeastRecentlyUsedLeavesMemoryAndItsLinesStay() {
        JobProgressTracker journal = new JobProgressTracker(temp, InstantSource.system());
        for (int i = 0; i < JobProgressTracker.MAX_JOBS; i++) {
            journal.attach(job(i), "in", "out");
        }
        journal.appendError(job(1), "broken");
        assertThat(journal.view(job(0)).input()).isEqualTo("in");
        // Job 2 is now the one that was used longest ago.
        journal.attach(job(-1), "in", "out");
        assertThat(journal.view(job(2)).input()).isEmpty();
        assertThat(journal.view(job(0)).input()).isEqualTo("in");
        assertThat(journal.view(job(1)).input()).isEqualTo("in");
        for (int i = 0; i < JobProgressTracker.MAX_JOBS; i++) {
            journal.attach(job(1000 + i), "in", "out");
        }
        assertThat(journal.view(job(1)).input()).isEmpty();
        assertThat(journal.view(job(1)).lines()).containsExactly(new JobView.LogLine("ERROR", "", "broken"));
    }

    @Test
    void ofAnOutcomeLittleIsKept(@TempDir Path logs) throws Exception {
        String fat = "x".repeat(100_000);
        Outcome.Builder said = Outcome.newBuilder();
        for (var field : Outcome.getDescriptor().getFields()) {
            Object value = switch (field.getJavaType()) {
                case STRING -> fat;
                case BYTE_STRING -> ByteString.copyFromUtf8(fat);
                default -> null;
            };
            if (value != null && field.isRepeated()) {
                said.addRepeatedField(field, value);
            } else if (value != null) {
                said.setField(field, value);
            }
        }
        JobProgressTracker kept = new JobProgressTracker(logs, InstantSource.system());
        UUID job = UUID.randomUUID();
        kept.recordOutcome(job, AgentReportTruncator.truncate(said.build()));
        assertThat(kept.view(job).outcome().getSerializedSize()).isLessThan(5_000);
    }

    /** The folder is on the disk of the cluster's record, and no quota counts it. */
    @Test
    void longLogsDoNotFillTheDiskAndTakeNoShortOne() throws Exception {
        Path logs = temp.resolve("jobs");
        long most = 1 << 20;
        JobProgressTracker journal = new JobProgressTracker(logs, most, InstantSource.system());
        UUID honest = new UUID(1, 0);
        journal.appendError(honest, "x".repeat(5_000));
        for (int job = 1; job <= 10; job++) {
            for (int line = 0; line < 30; line++) {
                journal.appendError(new UUID(1, job), line + "\u20ac".repeat(AgentReportTruncator.MAX_CHARS));
            }
        }

        try (var files = Files.list(logs)) {
            assertThat(files.mapToLong(file -> file.toFile().length()).sum()).isLessThan(most + most / 8);
        }
        JobProgressTracker next = new JobProgressTracker(logs, most, InstantSource.system());
        assertThat(next.view(honest).lines().getFirst().message()).hasSize(5_000);
        assertThat(IntStream.rangeClosed(1, 10).mapToObj(job -> next.view(new UUID(1, job))))
                .anyMatch(view -> view.lines().getFirst().message().contains("removed"));
    }

    @Test
    void aListOfJobsReadsNoLog() {
        new JobProgressTracker(temp, InstantSource.system()).appendError(job(1), "long ago");
        assertThat(new JobProgressTracker(temp, InstantSource.system())
                        .viewFromMemory(job(1))
                        .lines())
                .isEmpty();
    }

    /** A pipe stands for a log that takes long to read. The reader must open it only once, unlike {@code Files.lines}. */
    @Test
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void whoReadsAnOldLogHoldsUpNoRunningJob() throws Exception {
        JobProgressTracker journal = new JobProgressTracker(temp, InstantSource.system());
        Path log = temp.resolve(job(1) + ".log");
        assertThat(new ProcessBuilder("mkfifo", log.toString()).start().waitFor())
                .isZero();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            var reading = threads.submit(() -> journal.view(job(1)));
            try (OutputStream _ = Files.newOutputStream(log)) {
                assertThat(threads.submit(() -> journal.attach(job(2), "in", "out")))
                        .succeedsWithin(10, TimeUnit.SECONDS);
            }
            var _ = reading.get();
        }
    }
}
