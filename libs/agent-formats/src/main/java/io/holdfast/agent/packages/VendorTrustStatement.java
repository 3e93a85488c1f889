package io.holdfast.agent.packages;

import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Resource;
import io.holdfast.transport.pki.EcKeys;
import java.security.PublicKey;
import java.util.List;
import java.util.stream.Collectors;

/**
 * States which signing keys of a vendor are trusted.
 *
 * @param keys none when the vendor is trusted no more
 */
public record VendorTrustStatement(String name, long millis, List<PublicKey> keys) implements AdminStatement {
    public VendorTrustStatement {
        keys = List.copyOf(keys);
    }

    static VendorTrustStatement of(JsonView json) {
        json.requireOnly(List.of("vendor", "millis", "keys"));
        return new VendorTrustStatement(
                PackageManifest.parseName(json.get("vendor")),
                json.longValue("millis"),
                json.list("keys").stream()
                        .map(key -> VendorKeys.parseKey(key.string()))
                        .toList());
    }

    @Override
    public Resource.Type type() {
        return Resource.Type.VENDOR;
    }

    @Override
    public Json json() {
        return Json.object()
                .put("vendor", name)
                .put("millis", millis)
                .put("keys", Json.strings(keys.stream().map(EcKeys::toBase64).toList()))
                .build();
    }

    @Override
    public String summary() {
        return keys.isEmpty()
                ? "not trusted"
                : keys.stream()
                        .map(VendorKeys::fingerprint)
                        .collect(Collectors.joining(" and ", "trusted with key ", ""));
    }
}
