package io.holdfast.standard;

import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The typed view of a resource of type {@code operator}: the holder of an operator certificate. It is only a listing; the
 * certificate itself carries the permissions.
 *
 * @param name as in the certificate; unique
 * @param until when the certificate expires, {@code 2028-12-17T19:00:00Z}
 * @param enrolledBy the operator who enrolled this one; the first operator names itself
 * @param rights the rights that the certificate was issued with
 */
public record OperatorResource(String name, String until, String enrolledBy, Rights rights) {
    public OperatorResource {
        ResourceInfo.requireText("operator name", name);
        ResourceInfo.requireText("end of an operator's certificate", until);
        ResourceInfo.requireText("who enrolled an operator", enrolledBy);
    }

    public static OperatorResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.OPERATOR);
        return new OperatorResource(
                resource.name(),
                info.required("until"),
                info.required("enrolledBy"),
                info.optional("rights")
                        .map(text -> info.parse("rights", text, Rights::parse))
                        .orElse(Rights.ADMINISTRATOR));
    }

    public Resource toResource(UUID id) {
        Map<String, String> info = new TreeMap<>(Map.of("until", until, "enrolledBy", enrolledBy));
        if (!rights.isAdministrator()) {
            info.put("rights", rights.toString());
        }
        return ResourceInfo.newResource(id, Resource.Type.OPERATOR, name, info);
    }
}
