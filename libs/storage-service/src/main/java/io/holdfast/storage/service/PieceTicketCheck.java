package io.holdfast.storage.service;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.PieceFields;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.util.Map;
import java.util.Set;

/** Checks that a frame to be committed is a PIECE, and for a backup that it matches the ticket. Thread-safe. */
final class PieceTicketCheck {
    /** The optional catalog fields that an agent may add to the ticket's. */
    private static final Set<String> AGENT_FIELDS = Set.of("job", "files", "root");

    /** The allowance in a PIECE frame for the keys and counts that the agent adds. */
    private static final int MAX_ADDED_BYTES = 8192;

    private final SecurityAlarmSink alarms;

    PieceTicketCheck(SecurityAlarmSink alarms) {
        this.alarms = alarms;
    }

    PieceHeader parseAndValidate(ByteString frame, StorageSessionRegistry.Session session) {
        boolean backup = session.purpose == Purpose.BACKUP;
        if (backup) {
            requireSizeLimit(frame.size(), session.ticket.getFields());
        }
        PieceHeader piece = requirePiece(frame.toByteArray());
        if (backup) {
            requireMatchesTicket(piece, session);
        }
        return piece;
    }

    /** Runs before parsing: a valid header is little larger than the ticket's fields. */
    private static void requireSizeLimit(int bytes, PieceFields ordered) {
        int maxBytes = 2 * ordered.getSerializedSize() + MAX_ADDED_BYTES;
        if (bytes > maxBytes) {
            throw RpcErrors.refused(
                    "The frame to commit has %s bytes; a PIECE of this job has at most %s".formatted(bytes, maxBytes),
                    "Correct the sender");
        }
    }

    /** Prevents a client from committing in another's name. */
    private void requireMatchesTicket(PieceHeader piece, StorageSessionRegistry.Session session) {
        TicketBody ticket = session.ticket;
        PieceFields fields = ticket.getFields();
        CatalogRecord record = piece.record();
        boolean ordered = (ticket.getPiece().equals(WireCodec.bytes(record.piece())) || isCheckpoint(piece, ticket))
                && ticket.getJob().equals(WireCodec.bytes(piece.job()))
                && ticket.getDomain().equals(WireCodec.bytes(piece.domain()))
                && fields.getClient().equals(WireCodec.bytes(record.client()))
                && fields.getClientName().equals(record.clientName())
                && fields.getDataPiece().equals(record.dataPiece())
                && fields.getType().equals(record.type())
                && fields.getOwner().equals(record.owner())
                && fields.getLocation().equals(record.location())
                && fields.getBackupTimeMicros() == record.backupTimeMicros()
                && fields.getExpiryMicros() == record.expiryMicros()
                && fields.getOriginCatalog().equals(record.originCatalog())
                && optionalFieldsMatch(record.optional(), fields.getOptionalMap(), Continuous.isType(fields.getType()));
        if (!ordered) {
            String message = "Refused piece %s of client %s from %s: its ticket is for another piece"
                    .formatted(record.piece(), fields.getClientName(), session.peer);
            alarms.raise(session.peer.uri(), SecurityAlarmSink.TICKET, message);
            throw RpcErrors.refused(message, "Commit the piece as it was ordered");
        }
    }

    private static boolean isCheckpoint(PieceHeader piece, TicketBody ticket) {
        return Continuous.isType(ticket.getFields().getType())
                && Continuous.checkpointId(
                                WireCodec.uuid(ticket.getPiece(), "backup id"),
                                piece.root().toString())
                        .equals(piece.record().piece());
    }

    /** The agent may add only fields that it alone knows. It may not set a retention lock, for example. */
    private static boolean optionalFieldsMatch(
            Map<String, String> optional, Map<String, String> ordered, boolean isContinuous) {
        return optional.entrySet().containsAll(ordered.entrySet())
                && optional.keySet().stream()
                        .allMatch(key -> ordered.containsKey(key)
                                || AGENT_FIELDS.contains(key)
                                || (isContinuous && Continuous.isValidField(optional, key)));
    }

    private static PieceHeader requirePiece(byte[] frame) {
        try {
            if (Frame.parse(frame, 0, frame.length).kind() == FrameKind.PIECE) {
                return PieceHeader.parse(frame);
            }
        } catch (StoreException.Corrupt | IllegalArgumentException e) {
            throw RpcErrors.refused("The frame to commit was refused: " + e.getMessage(), "Send a PIECE frame");
        }
        throw RpcErrors.refused("The frame to commit is no PIECE", "Send other frames by Put");
    }
}
