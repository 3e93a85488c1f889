package io.holdfast.agent.database;

import io.holdfast.agent.database.BinlogSession.LogFile;
import io.holdfast.agent.piece.Cadence;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One job that protects a MariaDB or MySQL database continuously. Each of its pieces has the newest dump and the {@link
 * ShippedBinlog} since, so none needs another; what earlier pieces have is only referenced.
 *
 * <p>It stores only what a restore can replay. Where the server's log does not continue that, the job keeps what came before, and
 * asks for a new dump.
 */
final class BinlogShipper {
    private final MariaDbClientRunner server;
    private final BinlogSpool logs;
    private final String database;
    private final DumpWriter dump;
    private final JobMonitor monitor;
    private final BinlogDatabaseMatcher matcher;
    private final BinlogFollower follower;
    private final LogAppender appender;
    private final StoredDump base;
    private final Instant baseEndTime;
    private BinlogPosition tail;
    private long storedBytes;
    private String describedFile = "";

    /** All that was committed before this second is stored. */
    private Instant until = Instant.EPOCH;

    private Instant lastChange = Instant.EPOCH;

    /** The time of the newest stored transaction, as far as this job knows. */
    private long lastCommitSecond;

    /** Whether this job has added anything to the earlier piece. */
    private boolean hasAdvanced;

    /** The server's log does not continue what is stored. */
    private static final class Gap extends JobFailed {
        private static final long serialVersionUID = 1;

        Gap(String message) {
            super(message);
        }
    }

    private BinlogShipper(
            MariaDbClientRunner server,
            BinlogSpool logs,
            String database,
            DumpWriter dump,
            StoredDump base,
            BinlogPosition start)
            throws JobFailed {
        this.server = server;
        this.logs = logs;
        this.database = database;
        this.dump = dump;
        this.monitor = dump.monitor();
        this.matcher = new BinlogDatabaseMatcher(database);
        this.follower = new BinlogFollower(logs, matcher, monitor);
        this.appender = new LogAppender(dump, ShippedBinlog.FOLDER);
        this.base = base;
        this.baseEndTime = PitrLogs.endTime(base);
        this.tail = start;
    }

    static void ship(MariaDbClientRunner server, String database, DumpWriter dump) throws IOException {
        JobMonitor monitor = dump.monitor();
        Optional<String> problem = BinlogCoverageCheck.findProblemToFollow(server, database, monitor);
        if (problem.isPresent()) {
            throw new JobFailed("Database %s cannot be protected continuously: %s".formatted(database, problem.get()));
        }
        try (BinlogSession session = new BinlogSession(server, monitor)) {
            BinlogStream.Source source = new BinlogStream.Source(server, monitor, session::requireSameFiles);
            // No new dump helps if nothing can be streamed, so find that out before asking for one.
            var _ = source.firstEvent(session.files().getLast());
            long replicaId = session.replicaId(server.server().file() + "/" + database);
            try (BinlogSpool logs = new BinlogSpool(source, replicaId)) {
                continuing(server, logs, database, dump).run(session);
            }
        }
    }

    /** Returns a job that has the newest dump, and what the earlier piece has stored since. */
    private static BinlogShipper continuing(
            MariaDbClientRunner server, BinlogSpool logs, String database, DumpWriter dump) throws IOException {
        JobMonitor monitor = dump.monitor();
        Optional<StoredDump> earlier = dump.previousDump(true);
        Optional<StoredDump> earlierBase =
                earlier.isPresent() ? earlier.get().folder(PgWalShipper.BASE_FOLDER) : Optional.empty();
        StoredDump base = dump.previousDump(false)
                .filter(scheduled ->
                        scheduled.names().contains(MariaDbMethod.DUMP_FILE) && !BinlogDumpPosition.wasMissed(scheduled))
                .or(() -> earlierBase)
                .orElseThrow(() -> requestDump(
                        "This machine has no dump with a position in the binary log and with its current keys",
                        monitor));
        ServerIdentity identity = ServerIdentity.of(server, monitor);
        if (ServerIdentity.of(base).isOtherMachine(identity)) {
            throw otherServer("This is not the server of the last dump: it has another host name, port or folder");
        }
        BinlogPosition start = BinlogPosition.of(base)
                .orElseThrow(() -> requestDump("The last dump has no position in the binary log", monitor));
        BinlogShipper shipper = new BinlogShipper(server, logs, database, dump, base, start);
        identity.noteIn(dump);
        dump.folder(PgWalShipper.BASE_FOLDER).reuseStreams(base);
        dump.closeFolder(PgWalShipper.BASE_FOLDER);
        if (earlierBase.flatMap(BinlogPosition::of).equals(Optional.of(start))) {
            shipper.carryOver(earlier.orElseThrow());
        }
        return shipper;
    }

    private static JobFailed requestDump(String reason, JobMonitor monitor) {
        monitor.requestBaseBackup();
        return new JobFailed(reason + ". The database is protected continuously again after a new dump");
    }

    /** It may be an empty replacement for a lost server, so no dump is requested. */
    private static JobFailed otherServer(String reason) {
        return new JobFailed(reason + ". If it has the right data, back up this client");
    }

    private void carryOver(StoredDump earlier) throws IOException {
        tail = BinlogPosition.of(earlier).orElseThrow();
        storedBytes = ShippedBinlog.of(earlier).orElseThrow().bytes();
        until = PitrLogs.endTime(earlier);
        if (storedBytes > 0) {
            appender.carryOver(earlier, 0);
        }
    }

    private void run(BinlogSession session) throws IOException {
        try {
            follow(session);
        } catch (Gap gap) {
            JobFailed failure = requestDump(String.valueOf(gap.getMessage()), monitor);
            if (!hasAdvanced || until.isBefore(baseEndTime)) {
                throw failure;
            }
            monitor.warn(String.valueOf(failure.getMessage()));
        }
        writeNotes();
    }

    private void follow(BinlogSession session) throws IOException {
        BinlogCoverageCheck.ReplicaWatch replica = BinlogCoverageCheck.watchReplica(server, base);
        Cadence cadence = new Cadence(monitor, Continuous.INTERVAL);
        for (boolean isFirst = true; ; isFirst = false) {
            Instant moment = cadence.next();
            List<LogFile> files;
            boolean mayBeOtherHistory;
            boolean hasUnloggedChanges;
            try {
                files = session.files();
                mayBeOtherHistory = isFirst || session.mayHaveReset();
                hasUnloggedChanges = replica.hasUnloggedChanges(session);
            } catch (IOException e) {
                if (isFirst) {
                    throw e;
                }
                monitor.warn("The binary log ends early: " + e.getMessage());
                catchUp(List.of(logs.drain()));
                return;
            }
            if (hasUnloggedChanges) {
                throw new Gap("The server has applied changes as a replica without log_slave_updates");
            }
            // A server purges a file only after it has sent it, so the stream has its rest.
            if (!mayBeOtherHistory && files.getFirst().follows(tail.file())) {
                files = Stream.concat(Stream.of(logs.finish()), files.stream()).toList();
            }
            requireSameHistory(files, mayBeOtherHistory);
            catchUp(files);
            until = moment;
            hasAdvanced = true;
            if (!cadence.hasNext()) {
                return;
            }
            writeNotes();
            dump.checkpoint();
            monitor.covers(until);
        }
    }

    private void requireSameHistory(List<LogFile> files, boolean comparesBytes) throws IOException {
        boolean isListed =
                files.stream().anyMatch(file -> file.name().equals(tail.file()) && file.size() >= tail.offset());
        if (isListed && (!comparesBytes || hasTail(files.getLast().name().equals(tail.file())))) {
            return;
        }
        String reason =
                "The binary log does not continue what is stored: it was purged or reset, or the server was restored";
        // A server that was set up anew looks the same, but for its data.
        boolean hasData = server.userDatabases(monitor).contains(database)
                && !server.tables(monitor, database).isEmpty();
        throw hasData ? new Gap(reason) : otherServer(reason + ". Its database %s has no tables".formatted(database));
    }

    /** Reads the bytes before the tail anew, and returns whether they are those that were stored. */
    private boolean hasTail(boolean isGrowing) throws IOException {
        logs.forget();
        logs.follow(tail.file(), tail.resumeOffset(), isGrowing);
        BinlogPosition found;
        try {
            found = logs.positionAt(tail.file(), tail.resumeOffset(), tail.offset());
        } catch (BinlogStream.Unreachable e) {
            throw e;
        } catch (JobFailed | EOFException noEventBeginsThere) {
            return false;
        }
        if (!found.text().equals(tail.text())) {
            return false;
        }
        tail = found;
        return true;
    }

    private void catchUp(List<LogFile> files) throws IOException {
        Instant listed = Instant.now();
        BinlogFollower.Batch batch;
        do {
            batch = follower.read(files, tail, until, listed);
            if (!batch.commits().isEmpty()) {
                try (InputStream bytes =
                        new BinlogExtract(logs, matcher, batch.commits(), describedFile, storedBytes == 0)) {
                    storedBytes += appender.append(storedBytes, bytes);
                }
                describedFile = batch.commits().getLast().file();
                batch.commits().forEach(commit -> lastCommitSecond = Math.max(lastCommitSecond, commit.second()));
                hasAdvanced = true;
            }
            tail = batch.end();
            hasAdvanced |= batch.reached().isAfter(until);
            until = batch.reached();
        } while (batch.hasMore());
        if (batch.gap().isPresent()) {
            throw new Gap(batch.gap().get());
        }
    }

    private void writeNotes() {
        // A commit just after a moment is stored with it, but counts only at the next one.
        if (lastCommitSecond >= lastChange.getEpochSecond()) {
            lastChange = until;
        }
        new ShippedBinlog(server.isMySql(), storedBytes).noteIn(dump);
        tail.noteIn(dump);
        dump.addNote(PitrLogs.END_TIME_KEY, until.toString());
        dump.setCoverage(new Coverage(baseEndTime, until), lastChange);
    }
}
