package io.holdfast.node.service.backups;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.node.api.ApiException;
import io.holdfast.transport.wire.RemoteException;
import org.junit.jupiter.api.Test;

class PieceServiceTest {
    /** A path that a piece does not hold is no refusal by mode, epoch or policy. */
    @Test
    void whatAnAgentDoesNotFindIsNotFound() {
        assertThat(kind(ErrorDetail.Code.NOT_FOUND)).isEqualTo(ApiException.Kind.NOT_FOUND);
        assertThat(kind(ErrorDetail.Code.STALE_EPOCH)).isEqualTo(ApiException.Kind.STALE_EPOCH);
        assertThat(kind(ErrorDetail.Code.UNAUTHORIZED)).isEqualTo(ApiException.Kind.REFUSED);
    }

    private static ApiException.Kind kind(ErrorDetail.Code code) {
        return PieceService.toApiException(
                        "Agent x did not list it", new RemoteException.Refused(code, "why", "", null, null))
                .kind();
    }
}
