package io.holdfast.node.service;

import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.client.Identity;
import io.holdfast.node.client.SignedRequest;
import io.holdfast.node.service.owners.RestoreTestVerdicts;
import io.holdfast.standard.Resource;
import java.nio.charset.StandardCharsets;
import java.time.Instant;

/** Verdicts as a record keeps them, for tests and benchmarks. */
public final class SignedVerdicts {
    private SignedVerdicts() {}

    /** One that is signed now. */
    public static Resource of(OwnerApi.Judgement judgement, Identity signer) {
        byte[] body = ApiJson.print(judgement).getBytes(StandardCharsets.UTF_8);
        return RestoreTestVerdicts.toResource(
                judgement,
                SignedRequest.sign(
                        signer,
                        "POST",
                        RestoreTestVerdicts.API_PATH,
                        body,
                        Instant.now(),
                        judgement.test().job()));
    }
}
