package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.util.Optional;

/**
 * What tells one database server from another. It keeps a plan from replacing the live data of a server that both machines of a
 * client use. An empty text is unknown.
 *
 * @param system PostgreSQL's system identifier, which a server's copies and standbys have too
 * @param timeline PostgreSQL's timeline, or 0
 * @param machine a hash of MariaDB's host name, port and folder. Another one may still be a replica that has taken over
 * @param started when the server was started
 * @param address a hash of the host and port at which the agent reaches a server on another machine
 */
record ServerIdentity(String system, long timeline, String machine, String started, String address) {
    private static final String NOTE_KEY = "server";

    enum Likeness {
        SAME,
        UNKNOWN,
        OTHER
    }

    /** Reads a target's identity. */
    interface Reader {
        ServerIdentity read() throws IOException;
    }

    static ServerIdentity of(PgClientRunner postgres, JobMonitor monitor) throws IOException {
        String[] answer = postgres.sql(monitor, """
                                SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint, count(*) FROM pg_proc
                                WHERE proname IN ('pg_control_system', 'pg_control_checkpoint') AND pronamespace = 11 AND has_function_privilege(oid, 'EXECUTE')\
                                """).split("\\|", -1);
        String[] control = (answer[1].equals("2")
                        ? postgres.sql(
                                monitor,
                                "SELECT system_identifier, timeline_id FROM pg_control_system(), pg_control_checkpoint()")
                        : "|0")
                .split("\\|", -1);
        return new ServerIdentity(control[0], Long.parseLong(control[1]), "", answer[0], addressOf(postgres.server()));
    }

    static ServerIdentity of(MariaDbClientRunner client, JobMonitor monitor) throws IOException {
        // UUID_SHORT has the time of the start above a counter of 24 bits.
        String[] answer = client.sql(
                        monitor, "SELECT HEX(CONCAT_WS(' ', @@hostname, @@port, @@datadir)), UUID_SHORT() >> 24")
                .split("\t", -1);
        return new ServerIdentity("", 0, hash(answer[0]), answer[1], addressOf(client.server()));
    }

    private static String addressOf(DatabaseConnectionConfig server) throws IOException {
        return server.remoteHost()
                .map(host -> hash(host + " " + server.get("port").orElse("")))
                .orElse("");
    }

    private static String hash(String text) {
        return Sha256.hex(text).substring(0, 16);
    }

    void noteIn(DumpWriter dump) {
        dump.addNote(NOTE_KEY, String.join(",", system, Long.toString(timeline), machine, started, address));
    }

    /** A dump of release 0.4 has no note, and so is of an unknown server. */
    static ServerIdentity parse(Optional<String> note) {
        String[] fields = note.filter(text -> text.matches("[^,]*,\\d{1,10}(,[^,]*){3}"))
                .orElse(",0,,,")
                .split(",", -1);
        return new ServerIdentity(fields[0], Long.parseLong(fields[1]), fields[2], fields[3], fields[4]);
    }

    /** Compares the server of a dump with a target. Pure. */
    Likeness likeness(ServerIdentity target) {
        if (started.equals(target.started) && machine.equals(target.machine)) {
            return Likeness.SAME;
        }
        if (address.isEmpty() && target.address.isEmpty()) {
            return Likeness.OTHER; // each is on its own machine, even if one is a clone
        }
        if (isAnonymous() || target.isAnonymous()) {
            return Likeness.UNKNOWN;
        }
        if (!system.equals(target.system) || Math.abs(timeline - target.timeline) >= PgRecovery.MIN_SKIPPED_TIMELINES) {
            return Likeness.OTHER;
        }
        boolean mayHaveRestarted = timeline == target.timeline && machine.equals(target.machine);
        boolean mayHaveFailedOver = address.equals(target.address);
        return mayHaveRestarted || mayHaveFailedOver ? Likeness.UNKNOWN : Likeness.OTHER;
    }

    static ServerIdentity of(StoredDump dump) {
        return parse(dump.note(NOTE_KEY));
    }

    /** Whether a MariaDB or MySQL server is known not to be this one, even after a restart. */
    boolean isOtherMachine(ServerIdentity now) {
        return !machine.isEmpty() && !machine.equals(now.machine);
    }

    private boolean isAnonymous() {
        return system.isEmpty() && machine.isEmpty();
    }

    /** Refuses a plan's restore of the other machine's dump if the target may be the server that was dumped. */
    static void requireOtherServer(StoredDump dump, DatabaseConnectionConfig server, Reader target) throws IOException {
        if (!dump.isByPlan() || !dump.hasForeignOrigin()) {
            return;
        }
        String confirm = "holdfast client confirm CLIENT --source SOURCE --always";
        Likeness likeness = of(dump).likeness(target.read());
        if (likeness == Likeness.SAME) {
            throw JobFailed.refusal(
                    "This is the very server that the backup was taken from, so it has the live data; nothing was written. If both machines are to share it: %s. Otherwise name this machine's server in %s"
                            .formatted(confirm, server.file()));
        }
        if (likeness == Likeness.UNKNOWN && server.mayBeShared()) {
            throw JobFailed.refusal(
                    "This may be the server that the backup was taken from, with the live data; nothing was written. If both machines share it: %s. If it is this machine's own, add the line 'shared = no' to %s"
                            .formatted(confirm, server.file()));
        }
    }
}
