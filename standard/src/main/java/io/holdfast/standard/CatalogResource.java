package io.holdfast.standard;

import java.util.Map;
import java.util.UUID;

/**
 * The typed view of a resource of type {@code catalog}: a catalog and the endpoint that serves it.
 *
 * @param name unique among catalogs; kept in every row as its origin
 * @param address where the catalog service listens, with a port
 * @param combined whether it is the one DR catalog into which all local ones are replicated
 */
public record CatalogResource(String name, Endpoint address, boolean combined) {
    public CatalogResource {
        ResourceInfo.requireText("catalog name", name);
        if (address.port().isEmpty()) {
            throw new FormatException(
                    "catalog address", address.toString(), address.toString().length(), "a port");
        }
    }

    public static CatalogResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.CATALOG);
        return new CatalogResource(
                resource.name(),
                info.parse("address", Endpoint::parse),
                info.parse("combined", info.optional("combined").orElse("false"), BooleanParser::parse));
    }

    public Resource toResource(UUID id) {
        return ResourceInfo.newResource(
                id,
                Resource.Type.CATALOG,
                name,
                Map.of("address", address.toString(), "combined", Boolean.toString(combined)));
    }
}
