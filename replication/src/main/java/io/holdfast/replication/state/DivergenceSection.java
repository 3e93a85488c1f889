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

    DivergenceSection(StateSections sections) {
        super(sections);
    }

    @Override
    void write(State.Builder builder) {
        reports.forEach(r -> builder.addReports(report(r)));
        uploads.values()
                .forEach(u -> builder.addUploadsBuilder()
                        .setMember(u.member())
                        .setParts(u.parts().toProto()));
    }

    @Override
    void read(State proto) {
        reports = proto.getReportsList().stream().map(DivergenceCodec::report).toList();
        for (var u : proto.getUploadsList()) {
            uploads = uploads.with(u.getMember(), new Upload(u.getMember(), MultipartLogValue.fromProto(u.getParts())));
        }
    }

    CommandReply beginUpload(StateCommand.ReportBegin command) {
        uploads = uploads.with(
                command.member(),
                new Upload(
                        command.member(),
                        new MultipartLogValue(command.report(), command.totalBytes(), command.sha256(), List.of())));
        return new Done(0);
    }

    private Optional<Upload> findUpload(UUID report) {
        return uploads.values().filter(u -> u.parts().id().equals(report)).findFirst();
    }

    private CommandReply refuseUnknownUpload(UUID report) {
        return refused(
                Code.CONFLICT,
                "Refused: report %s was not begun here, or another one has replaced it.".formatted(report),
                "Begin the report again.");
    }

    CommandReply appendChunk(StateCommand.ReportChunk command) {
        Optional<Upload> found = findUpload(command.report());
        if (found.isEmpty()) {
            return refuseUnknownUpload(command.report());
        }
        Upload upload = found.get();
        MultipartLogValue parts = upload.parts();
        if (command.sequence() < parts.chunks().size()) {
            return new Done(0);
        }
        if (!parts.accepts(command.sequence(), command.data())) {
            return refused(
                    Code.CORRUPT,
                    "Refused piece %s of report %s: %s was expected, of %s bytes in all."
                            .formatted(
                                    command.sequence(),
                                    command.report(),
                                    parts.chunks().size(),
                                    parts.totalBytes()),
                    "Begin the report again.");
        }
        uploads = uploads.with(upload.member(), new Upload(upload.member(), parts.withChunk(command.data())));
        return new Done(0);
    }

    CommandReply finishUpload(StateCommand.ReportEnd command, long nowMicros) {
        Optional<Upload> found = findUpload(command.report());
        if (found.isEmpty()) {
            return refuseUnknownUpload(command.report());
        }
        MultipartLogValue parts = found.get().parts();
        ByteString bytes = ByteString.copyFrom(parts.chunks());
        uploads = uploads.without(found.get().member());
        if (bytes.size() != parts.totalBytes() || !ClusterState.sha256(bytes).equals(parts.sha256())) {
            sections.keepChangesOnRefusal = true;
            return refused(
                    Code.CORRUPT,
                    "Refused report %s: its %s bytes do not match the announced hash of %s bytes."
                            .formatted(command.report(), bytes.size(), parts.totalBytes()),
                    "Begin the report again.");
        }
        DivergenceReport report = DivergenceReport.parse(bytes).withTime(nowMicros);
        List<DivergenceReport> next = new ArrayList<>(reports);
        for (int i = 0; i < next.size(); i++) {
            if (next.get(i).lineage().equals(report.lineage())) {
                next.set(i, next.get(i).merge(report));
                reports = List.copyOf(next);
                return new Done(0);
            }
        }
        next.add(report);
        reports = List.copyOf(next);
        recordEvent(
                "report return",
                nowMicros,
                "system",
                "site %s returned: %s resources and %s jobs differ"
                        .formatted(
                                report.epoch().site().word(),
                                report.resources().size(),
                                report.jobs().size()),
                report.lineage().toString());
        return new Done(0);
    }

    CommandReply sign(StateCommand.ReportSigned command, long nowMicros) {
        List<DivergenceReport> next = new ArrayList<>(reports);
        for (int i = 0; i < next.size(); i++) {
            DivergenceReport report = next.get(i);
            if (report.lineage().equals(command.lineage())) {
                if (report.signature().isEmpty()) {
                    next.set(
                            i,
                            report.withSignature(
                                    new DivergenceReport.Signature(command.who(), nowMicros, command.reason())));
                    reports = List.copyOf(next);
                    recordNote(
                            nowMicros,
                            command.who(),
                            "signed the report of the return: " + command.reason(),
                            command.lineage().toString());
                }
                return new Done(0);
            }
        }
        return refused(
                Code.NOT_FOUND, "There is no report of lineage " + command.lineage() + ".", "See: holdfast reconcile");
    }
}
