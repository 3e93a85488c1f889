package io.holdfast.transport.wire;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.ErrorText;
import io.holdfast.common.LogSanitizer;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Letters;
import io.holdfast.transport.epoch.ImpossibleEpochException;
import io.holdfast.transport.epoch.StaleEpochException;
import java.security.cert.CertificateException;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maps errors to and from gRPC statuses. A server's handler throws or sends {@link #status}; a client turns what it
 * catches into a {@link RemoteException} with {@link #of}.
 *
 * <table>
 * <caption>How a client reads a status</caption>
 * <tr><th>status</th><th>means</th></tr>
 * <tr><td>any, with an ErrorDetail</td><td>what the detail says: UNAVAILABLE is Unavailable, an
 * unknown code is Unknown, every other code is Refused</td></tr>
 * <tr><td>any, before the request left this process</td><td>Unavailable</td></tr>
 * <tr><td>caused by a certificate or TLS handshake</td><td>Refused, UNAUTHORIZED</td></tr>
 * <tr><td>UNIMPLEMENTED</td><td>Refused, WRONG_VERSION</td></tr>
 * <tr><td>UNAUTHENTICATED, PERMISSION_DENIED</td><td>Refused, UNAUTHORIZED</td></tr>
 * <tr><td>everything else: UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, UNKNOWN, INTERNAL, ...</td>
 * <td>Unknown: the request may have been done</td></tr>
 * </table>
 */
public final class RpcErrors {
    /** The error text for a roaming agent that is not connected. */
    public static final String ROAMING_DISCONNECTED = "it roams, and is not connected";

    /** The error text for a roaming agent that this node rejects, so waiting would not help. */
    public static final String ROAMING_REFUSED = "it roams, and this node refuses its connection";

    /** The trailer that holds an {@link ErrorDetail}. */
    public static final Metadata.Key<byte[]> DETAIL_KEY =
            Metadata.Key.of("holdfast-error-bin", Metadata.BINARY_BYTE_MARSHALLER);

    /**
     * Set by this process's channels, never by a server: the request did not leave this process.
     * Anything of this name that came over the wire is removed.
     */
    static final Metadata.Key<String> NOT_SENT_KEY =
            Metadata.Key.of("holdfast-local-not-sent", Metadata.ASCII_STRING_MARSHALLER);

    private static final Logger log = LoggerFactory.getLogger(RpcErrors.class);

    private RpcErrors() {}

    /**
     * Returns an error to throw or send from a handler.
     *
     * @param advice what the user should do next; may be empty
     * @param maxEpoch for STALE_EPOCH, the highest accepted epoch
     */
    public static StatusRuntimeException status(
            ErrorDetail.Code code, String message, String advice, @Nullable Epoch maxEpoch) {
        ErrorDetail.Builder detail =
                ErrorDetail.newBuilder().setCode(code).setMessage(message).setNext(advice);
        if (maxEpoch != null) {
            detail.setMaxEpoch(maxEpoch.encoded());
        }
        Metadata trailers = new Metadata();
        trailers.put(DETAIL_KEY, detail.build().toByteArray());
        return statusOf(code).withDescription(message).asRuntimeException(trailers);
    }

    /** Returns an error that names no epoch. */
    public static StatusRuntimeException status(ErrorDetail.Code code, String message, String advice) {
        return status(code, message, advice, null);
    }

    /** {@link #status} with code UNAVAILABLE. */
    public static StatusRuntimeException unavailable(String message, String advice) {
        return status(ErrorDetail.Code.UNAVAILABLE, message, advice);
    }

    /** {@link #status} with code REFUSED. */
    public static StatusRuntimeException refused(String message, String advice) {
        return status(ErrorDetail.Code.REFUSED, message, advice);
    }

    /** Maps a handler's exception to a status. An unrecognised one becomes UNKNOWN without detail, meaning an unknown outcome. */
    public static StatusRuntimeException fromHandler(Throwable thrown) {
        return switch (thrown) {
            case StatusRuntimeException e -> e;
            case StatusException e ->
                e.getStatus().asRuntimeException(e.getTrailers() == null ? new Metadata() : e.getTrailers());
            case StaleEpochException e ->
                status(
                        ErrorDetail.Code.STALE_EPOCH,
                        ErrorText.of(e),
                        "The active site has changed; see: holdfast status",
                        e.max());
            case FormatException e -> refused(ErrorText.of(e), "Correct the request");
            case ImpossibleEpochException e ->
                refused(ErrorText.of(e), "The active site has changed; see: holdfast status");
            case StoreException.Full e ->
                status(
                        ErrorDetail.Code.FULL,
                        ErrorText.of(e),
                        "Free space, then run the job again; nothing acknowledged is lost");
            case StoreException.Missing e -> status(ErrorDetail.Code.NOT_FOUND, ErrorText.of(e), "");
            case StoreException.ReadOnly e -> refused(ErrorText.of(e), "Write to the store itself");
            case StoreException.Corrupt e ->
                status(
                        ErrorDetail.Code.CORRUPT,
                        ErrorText.of(e),
                        "Repair it from the other site: holdfast verify --heal");
            default -> {
                log.warn("An RPC handler failed unexpectedly; its caller sees an unknown outcome", thrown);
                yield Status.UNKNOWN
                        .withDescription(ErrorText.of(thrown))
                        .withCause(thrown)
                        .asRuntimeException();
            }
        };
    }

    /** Classifies a failed call as refused, unavailable or unknown. */
    public static RemoteException of(Throwable thrown) {
        return switch (thrown) {
            case RemoteException already -> already;
            case StatusRuntimeException e -> of(e.getStatus(), e.getTrailers(), e);
            case StatusException e -> of(e.getStatus(), e.getTrailers(), e);
            default -> new RemoteException.Unknown("Outcome unknown: " + ErrorText.of(thrown), thrown);
        };
    }

    /** Classifies a call's closing status and trailers as refused, unavailable or unknown. */
    public static RemoteException of(Status status, @Nullable Metadata trailers, @Nullable Throwable cause) {
        byte[] encoded = trailers == null ? null : trailers.get(DETAIL_KEY);
        if (encoded != null) {
            RemoteException detailed = ofDetail(encoded, cause);
            if (detailed != null) {
                return detailed;
            }
        }
        RemoteException tls = ofTls(status.getCause(), cause);
        if (tls != null) {
            return tls;
        }
        String text = describe(status);
        if (trailers != null && trailers.containsKey(NOT_SENT_KEY)) {
            // gRPC passes a proxy's status on only as text.
            return text.contains(ROAMING_REFUSED)
                    ? new RemoteException.Refused(ErrorDetail.Code.UNAUTHORIZED, ROAMING_REFUSED, "", null, cause)
                    : RemoteException.Unavailable.notSent(connectFailure(text), cause);
        }
        return switch (status.getCode()) {
            case UNIMPLEMENTED ->
                new RemoteException.Refused(
                        ErrorDetail.Code.WRONG_VERSION,
                        "The server does not know this call: " + text,
                        "Bring both programs to the same version",
                        null,
                        cause);
            case UNAUTHENTICATED, PERMISSION_DENIED ->
                new RemoteException.Refused(ErrorDetail.Code.UNAUTHORIZED, text, "", null, cause);
            default ->
                new RemoteException.Unknown(
                        "Outcome unknown, the request may have been done: " + text,
                        cause,
                        // A status created locally by the transport has a cause.
                        status.getCode() == Status.Code.UNKNOWN && status.getCause() == null
                                ? status.getDescription()
                                : null);
        };
    }

    /** Reduces an untrusted peer's status, and the detail in its trailers, to single lines. */
    public static Status sanitize(Status status, Metadata trailers) {
        byte[] encoded = trailers.get(DETAIL_KEY);
        if (encoded != null) {
            trailers.discardAll(DETAIL_KEY);
            try {
                ErrorDetail detail = ErrorDetail.parseFrom(encoded);
                trailers.put(
                        DETAIL_KEY,
                        detail.toBuilder()
                                .setMessage(LogSanitizer.of(detail.getMessage()))
                                .setNext(LogSanitizer.of(detail.getNext()))
                                .build()
                                .toByteArray());
            } catch (InvalidProtocolBufferException e) {
                // An unreadable detail is dropped.
            }
        }
        String text = status.getDescription();
        return text == null ? status : status.withDescription(LogSanitizer.of(text));
    }

    private static @Nullable RemoteException ofDetail(byte[] encoded, @Nullable Throwable cause) {
        ErrorDetail detail;
        try {
            detail = ErrorDetail.parseFrom(encoded);
        } catch (InvalidProtocolBufferException e) {
            return null;
        }
        return switch (detail.getCode()) {
            case UNAVAILABLE ->
                new RemoteException.Unavailable(
                        detail.getNext().isEmpty()
                                ? detail.getMessage()
                                : detail.getMessage() + ". " + detail.getNext(),
                        cause);
            case CODE_UNSPECIFIED, UNRECOGNIZED ->
                new RemoteException.Unknown("Outcome unknown, the server said: " + detail.getMessage(), cause);
            default ->
                new RemoteException.Refused(
                        detail.getCode(), detail.getMessage(), detail.getNext(), epochOf(detail), cause);
        };
    }

    private static @Nullable Epoch epochOf(ErrorDetail detail) {
        if (detail.getMaxEpoch() == 0) {
            return null;
        }
        try {
            return Epoch.decode(detail.getMaxEpoch());
        } catch (FormatException e) {
            return null;
        }
    }

    /** Maps a certificate failure to a refusal, since it occurs before any request is sent. Returns null for other failures. */
    private static @Nullable RemoteException ofTls(@Nullable Throwable status, @Nullable Throwable cause) {
        SSLException alert = null;
        Throwable at = status;
        for (int depth = 0; at != null && depth < 16; depth++, at = at.getCause()) {
            if (at instanceof CertificateException refusal) {
                return new RemoteException.Refused(
                        ErrorDetail.Code.UNAUTHORIZED, ErrorText.of(refusal), "", null, cause);
            }
            if (at instanceof SSLException ssl && alert == null) {
                alert = ssl;
            }
        }
        if (alert == null) {
            return null;
        }
        String text = Letters.lower(ErrorText.of(alert));
        boolean aboutCertificate = text.contains("certificate") || text.contains("unknown_ca") || text.contains(" ca");
        return aboutCertificate
                ? new RemoteException.Refused(
                        ErrorDetail.Code.UNAUTHORIZED,
                        "The server refused the certificate of this process (%s)".formatted(ErrorText.of(alert)),
                        "Check that it was issued by the same cluster and has not expired; the server's log says who and why",
                        null,
                        cause)
                : null;
    }

    /** The usual reasons why no connection is made, without the transport's internals. */
    private static String connectFailure(String text) {
        if (text.contains(ROAMING_DISCONNECTED)) {
            return ROAMING_DISCONNECTED;
        }
        return Stream.of(
                        "connection refused",
                        "no route to host",
                        "network is unreachable",
                        "connection timed out",
                        "unable to resolve host")
                .filter(Letters.lower(text)::contains)
                .findFirst()
                .orElse(text);
    }

    private static String describe(Status status) {
        StringBuilder text =
                new StringBuilder(Letters.lower(status.getCode().name()).replace('_', ' '));
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
            return "timed out";
        }
        if (status.getDescription() != null && !status.getDescription().equals("io exception")) {
            text.append(": ").append(status.getDescription());
        }
        Throwable at = status.getCause();
        for (int depth = 0; at != null && depth < 4; depth++, at = at.getCause()) {
            if (at.getMessage() != null && text.indexOf(ErrorText.of(at)) < 0) {
                text.append(": ").append(ErrorText.of(at));
            }
        }
        return text.toString();
    }

    private static Status statusOf(ErrorDetail.Code code) {
        return switch (code) {
            case STALE_EPOCH -> Status.FAILED_PRECONDITION;
            case REFUSED, WRONG_VERSION -> Status.INVALID_ARGUMENT;
            case NOT_FOUND -> Status.NOT_FOUND;
            case CORRUPT -> Status.DATA_LOSS;
            case FULL -> Status.RESOURCE_EXHAUSTED;
            case UNAVAILABLE -> Status.UNAVAILABLE;
            case UNAUTHORIZED, REHEARSAL -> Status.PERMISSION_DENIED;
            case CODE_UNSPECIFIED, UNRECOGNIZED -> Status.UNKNOWN;
        };
    }
}
