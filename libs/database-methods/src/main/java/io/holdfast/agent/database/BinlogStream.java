package io.holdfast.agent.database;

import io.holdfast.agent.database.BinlogSession.LogFile;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.BlockInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.util.OptionalLong;

/**
 * The bytes of one file of a server's binary log from an event on, as the server sends them. A connection that breaks or stalls is
 * replaced. The stream ends where a new connection gets no further either: at the file's end, or at damage. Not thread-safe.
 */
final class BinlogStream extends BlockInputStream {
    private final Source source;
    private final String file;
    private final OptionalLong replicaId;
    private final BinlogEventHead firstEvent;
    private BinlogDownload download;
    private long offset;
    private long eventStart;
    private long eventEnd;
    private boolean mayReconnect = true;

    /** No connection to the log could be made, which says nothing about what it contains. */
    static final class Unreachable extends JobFailed {
        private static final long serialVersionUID = 1;

        Unreachable(String reason) {
            super("The binary log cannot be streamed: " + reason);
        }
    }

    /** Is asked after each new connection, and throws unless the server still has the log that the caller knows. */
    interface Witness {
        void confirm() throws IOException;
    }

    /** Where streams come from. */
    record Source(MariaDbClientRunner server, JobMonitor monitor, Witness witness) {
        /** Opens what a file has now. */
        BinlogStream open(String file, long from) throws IOException {
            return new BinlogStream(this, file, from, OptionalLong.empty());
        }

        /** Connects at the file's given size, so that the server sends little else. */
        BinlogEventHead firstEvent(LogFile file) throws IOException {
            try (BinlogStream stream = open(file.name(), file.size())) {
                return stream.firstEvent();
            }
        }
    }

    /** @param replicaId present to wait for what the server adds to the file */
    BinlogStream(Source source, String file, long from, OptionalLong replicaId) throws IOException {
        this.source = source;
        this.file = file;
        this.replicaId = replicaId;
        this.offset = from;
        this.eventStart = from;
        this.eventEnd = from;
        this.download = new BinlogDownload(source.server(), file, from, replicaId, source.monitor());
        this.firstEvent = readFirstEvent();
    }

    String file() {
        return file;
    }

    /** The event that says how to read the others. The server clears its mark of a file in use. */
    BinlogEventHead firstEvent() {
        return firstEvent;
    }

    /** Ends the connection. What has already arrived can be read. */
    void stop() throws IOException {
        download.stop();
    }

    /** Lets the stream end with its present connection. */
    void keepConnection() {
        mayReconnect = false;
    }

    private BinlogEventHead readFirstEvent() throws IOException {
        try {
            download.output().skipNBytes(BinlogEventHead.FIRST_EVENT_OFFSET);
            BinlogEventHead first = BinlogEventHead.read(download.output()).orElseThrow(EOFException::new);
            source.witness().confirm();
            return first;
        } catch (JobFailed | EOFException e) {
            download.close();
            throw new Unreachable(e instanceof JobFailed ? String.valueOf(e.getMessage()) : "nothing has arrived");
        } catch (IOException | RuntimeException e) {
            download.close();
            throw e;
        }
    }

    @Override
    protected byte[] nextBlock() throws IOException {
        if (offset == BinlogEventHead.FIRST_EVENT_OFFSET) {
            eventEnd = offset += firstEvent.size();
            return firstEvent.head();
        }
        byte[] block = tryRead(0);
        if (block.length == 0 && mayReconnect) {
            long from = offset == eventEnd ? offset : eventStart;
            download.close();
            download = new BinlogDownload(source.server(), file, from, replicaId, source.monitor());
            if (!readFirstEvent().fingerprint().equals(firstEvent.fingerprint())) {
                throw new Unreachable("the server has replaced " + file);
            }
            block = tryRead(offset - from);
        }
        offset += block.length;
        return block;
    }

    /** Returns no bytes if the download has failed, or if its next event belongs elsewhere. */
    private byte[] tryRead(long skippedBytes) throws IOException {
        try {
            download.output().skipNBytes(skippedBytes);
            if (offset < eventEnd) {
                return download.output().readNBytes((int) Math.min(eventEnd - offset, BinlogEventHead.MAX_HEAD_BYTES));
            }
            BinlogEventHead event = BinlogEventHead.read(download.output()).orElseThrow(EOFException::new);
            if (!event.mayBeginAt(offset)) {
                return END;
            }
            eventStart = offset;
            eventEnd = offset + event.size();
            return event.head();
        } catch (JobFailed | EOFException _) {
            return END; // the job's log has the program's message
        }
    }

    @Override
    public void close() throws IOException {
        download.close();
    }
}
