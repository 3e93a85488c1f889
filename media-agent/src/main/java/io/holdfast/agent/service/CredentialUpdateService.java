package io.holdfast.agent.service;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.CertificatesGrpc;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.TellReply;
import io.holdfast.agent.proto.v1.TellRequest;
import io.holdfast.standard.FormatException;
import io.holdfast.transport.pki.CertificateChainParser;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.RevocationList;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Set;

/** Receives renewed certificates, revocations and dedup domain moves from nodes, and verifies their signatures. Thread-safe. */
public final class CredentialUpdateService extends CertificatesGrpc.CertificatesImplBase {
    /** The roles that may call this service. */
    public static final Set<String> ROLES = Set.of(PeerIdentity.NODE_ROLE);

    private final TlsMaterial tls;
    private final RevocationList revocations;
    private final AgentKeyring keys;

    public CredentialUpdateService(TlsMaterial tls, RevocationList revocations, AgentKeyring keys) {
        this.keys = keys;
        this.tls = tls;
        this.revocations = revocations;
    }

    @Override
    public void tell(TellRequest request, StreamObserver<TellReply> response) {
        try {
            revocations.addAll(request.getRevocationsList());
            if (request.getChainCount() > 0) {
                tls.renew(CertificateChainParser.read(request.getChainList()));
            }
            TellReply.Builder reply = TellReply.newBuilder().setRevocationsDigest(revocations.digest());
            if (request.hasMove()) {
                try {
                    keys.applyMove(request.getMove(), tls);
                } catch (GeneralSecurityException | FormatException | IOException e) {
                    reply.setMoveRefused(String.valueOf(e.getMessage()));
                }
            }
            reply.setDomain(WireCodec.bytes(keys.get().domain()));
            for (X509Certificate certificate : tls.chain()) {
                reply.addChain(ByteString.copyFrom(certificate.getEncoded()));
            }
            response.onNext(reply.build());
            response.onCompleted();
        } catch (CertificateException e) {
            response.onError(RpcErrors.status(
                    ErrorDetail.Code.UNAUTHORIZED,
                    String.valueOf(e.getMessage()),
                    "Check this client's registered key"));
        } catch (IOException e) {
            response.onError(RpcErrors.unavailable(
                    "Agent " + tls.identity().id() + " cannot save it: " + e.getMessage(), "Check its disk"));
        }
    }
}
