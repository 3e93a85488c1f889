package io.holdfast.replication.raft;

import com.google.protobuf.ByteString;
import io.holdfast.replication.raft.ClusterStateMachine.View;
import io.holdfast.replication.state.LogTail;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Reads entries from this node's own log of a lineage while Ratis appends, replaces and purges them.
 * Thread-safe. {@link RaftHost} says what callers may expect.
 */
final class RaftLogReader {
    /** Supplies the currently applied view of a lineage. */
    interface Views {
        View of(UUID lineage) throws SubmitException.Unavailable;
    }

    private final RatisNode ratis;
    private final Views views;

    RaftLogReader(RatisNode ratis, Views views) {
        this.ratis = ratis;
        this.views = views;
    }

    LogTail readTail(UUID lineage) throws IOException {
        RaftServer.Division division = ratis.division(lineage).orElseThrow(() -> ratis.notOpen(lineage));
        RaftLog log = division.getRaftLog();
        for (int attempt = 0; attempt < 10; attempt++) {
            View base = views.of(lineage);
            TermIndex last = log.getLastEntryTermIndex();
            if (last == null || last.getIndex() <= base.index()) {
                return LogTail.of(lineage, base.term(), base.index(), base.state(), List.of());
            }
            List<LogTail.LogEntry> entries = readEntries(log, base.index() + 1, last.getIndex());
            // Entries that a newer leader replaced meanwhile, or that were purged: read again.
            if (entries.size() == last.getIndex() - base.index()
                    && last.equals(log.getTermIndex(last.getIndex()))
                    && entries.getLast().term() == last.getTerm()) {
                return LogTail.of(lineage, base.term(), base.index(), base.state(), entries);
            }
            RatisNode.sleepBeforeRetry();
        }
        throw new IOException("The log of lineage " + lineage + " changes faster than it can be read.");
    }

    List<LogTail.LogEntry> readLog(UUID lineage, long lastIndex) throws IOException {
        RaftLog log = ratis.division(lineage)
                .orElseThrow(() -> ratis.notOpen(lineage))
                .getRaftLog();
        List<LogTail.LogEntry> entries = List.of();
        for (int attempt = 0; attempt < 10; attempt++) {
            long start = Math.max(0, log.getStartIndex());
            entries = readEntries(log, start, lastIndex);
            // An old segment that was purged meanwhile ends the walk early: read again.
            if (start > lastIndex || entries.size() == lastIndex - start + 1) {
                return entries;
            }
            RatisNode.sleepBeforeRetry();
        }
        throw new IOException("The log of lineage %s ends after %s entries, before %s."
                .formatted(lineage, entries.size(), lastIndex));
    }

    /** The entries {@code from} to {@code to}, both included; ends early at one that the log lacks. */
    static List<LogTail.LogEntry> readEntries(RaftLog log, long from, long to) throws IOException {
        List<LogTail.LogEntry> entries = new ArrayList<>();
        for (long index = from; index <= to; index++) {
            RaftProtos.LogEntryProto entry = log.get(index);
            if (entry == null) {
                break;
            }
            entries.add(new LogTail.LogEntry(
                    entry.getTerm(),
                    entry.getIndex(),
                    entry.hasStateMachineLogEntry()
                            ? ByteString.copyFrom(
                                    entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer())
                            : ByteString.EMPTY));
        }
        return entries;
    }
}
