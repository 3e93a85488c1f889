package io.holdfast.replication.state;

import static io.holdfast.replication.state.DivergenceCodec.report;

import com.google.protobuf.ByteString;
import io.holdfast.replication.proto.cluster.v1.State;
import io.holdfast.replication.state.CommandReply.Code;
import io.holdfast.replication.state.CommandReply.Done;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The divergent changes of sites that have returned after a forced failover. */
final class DivergenceSection extends ClusterStateSection {
    /** Oldest first. */
    List<DivergenceReport> reports = List.of();

    /** Reports that are being received, by the member that sends them. */
    PersistentMap<String, Upload> uploads = PersistentMap.empty();

    /** A report of a returned member that is being received. */
    record Upload(String member, MultipartLogValue parts) {}

    DivergenceSection(StateSections all) {
        super(all);
    }

    @Override
    void write(State.Builder b) {
        reports.forEach(r -> b.addReports(report(r)));
        uploads.values()
                .forEach(u ->
                        b.addUploadsBuilder().setMember(u.member()).setParts(u.parts().toProto()));
    }

    @Override
    void read(State p) {
        reports = p.getReportsList().stream().map(DivergenceCodec::report).toList();
        for (var u : p.getUploadsList()) {
            uploads =
                    uploads.with(
                            u.getMember(),
                            new Upload(u.getMember(), MultipartLogValue.of(u.getParts())));
        }
    }

    CommandReply begin(StateCommand.ReportBegin c) {
        uploads =
                uploads.with(
                        c.member(),
                        new Upload(
                                c.member(),
                                new MultipartLogValue(
                                        c.report(), c.totalBytes(), c.sha256(), List.of())));
        return new Done(0);
    }

    private Optional<Upload> upload(UUID report) {
        return uploads.values().filter(u -> u.parts().seed().equals(report)).findFirst();
    }

    private CommandReply noUpload(UUID report) {
        return refused(
                Code.CONFLICT,
                "Refused: report "
                        + report
                        + " was not begun here, or another one has replaced it.",
                "Begin the report again.");
    }

    CommandReply chunk(StateCommand.ReportChunk c) {
        Optional<Upload> found = upload(c.report());
        if (found.isEmpty()) {
            return noUpload(c.report());
        }
        Upload upload = found.get();
        MultipartLogValue parts = upload.parts();
        if (c.sequence() < parts.chunks().size()) {
            return new Done(0);
        }
        if (c.sequence() > parts.chunks().size()
                || c.data().size() > StateCommand.MAX_SEED_CHUNK
                || parts.receivedBytes() + c.data().size() > parts.totalBytes()) {
            return refused(
                    Code.CORRUPT,
                    "Refused piece "
                            + c.sequence()
                            + " of report "
                            + c.report()
                            + ": "
                            + parts.chunks().size()
                            + " was expected, of "
                            + parts.totalBytes()
                            + " bytes in all.",
                    "Begin the report again.");
        }
        uploads = uploads.with(upload.member(), new Upload(upload.member(), parts.plus(c.data())));
        return new Done(0);
    }

    CommandReply end(StateCommand.ReportEnd c, long now) {
        Optional<Upload> found = upload(c.report());
        if (found.isEmpty()) {
            return noUpload(c.report());
        }
        MultipartLogValue parts = found.get().parts();
        ByteString bytes = ByteString.copyFrom(parts.chunks());
        uploads = uploads.without(found.get().member());
        if (bytes.size() != parts.totalBytes()
                || !ClusterState.sha256(bytes).equals(parts.sha256())) {
            all.keepsOnRefusal = true;
            return refused(
                    Code.CORRUPT,
                    "Refused report "
                            + c.report()
                            + ": its "
                            + bytes.size()
                            + " bytes do not match the announced hash of "
                            + parts.totalBytes()
                            + " bytes.",
                    "Begin the report again.");
        }
        DivergenceReport report = DivergenceReport.parse(bytes).at(now);
        List<DivergenceReport> next = new ArrayList<>(reports);
        for (int i = 0; i < next.size(); i++) {
            if (next.get(i).lineage().equals(report.lineage())) {
                next.set(i, next.get(i).with(report));
                reports = List.copyOf(next);
                return new Done(0);
            }
        }
        next.add(report);
        reports = List.copyOf(next);
        event(
                "report return",
                now,
                "system",
                "site "
                        + report.epoch().site().word()
                        + " returned: "
                        + report.resources().size()
                        + " resources and "
                        + report.jobs().size()
                        + " jobs differ",
                report.lineage().toString());
        return new Done(0);
    }

    CommandReply sign(StateCommand.ReportSigned c, long now) {
        List<DivergenceReport> next = new ArrayList<>(reports);
        for (int i = 0; i < next.size(); i++) {
            DivergenceReport report = next.get(i);
            if (report.lineage().equals(c.lineage())) {
                if (report.signature().isEmpty()) {
                    next.set(
                            i,
                            report.signed(
                                    new DivergenceReport.Signature(c.who(), now, c.reason())));
                    reports = List.copyOf(next);
                    note(
                            now,
                            c.who(),
                            "signed the report of the return: " + c.reason(),
                            c.lineage().toString());
                }
                return new Done(0);
            }
        }
        return refused(
                Code.NOT_FOUND,
                "There is no report of lineage " + c.lineage() + ".",
                "See: holdfast reconcile");
    }
}
