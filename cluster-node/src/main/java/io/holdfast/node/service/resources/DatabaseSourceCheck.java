package io.holdfast.node.service.resources;

import io.holdfast.node.api.ApiException;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DatabaseNames;
import io.holdfast.standard.Source;
import io.holdfast.standard.SourcePattern;
import java.util.List;

/** Rejects an invalid named source when it is configured, before a backup fails on it. */
final class DatabaseSourceCheck {
    private DatabaseSourceCheck() {}

    /**
     * @param existingSources not checked, so that they never block another change
     * @param packagedMethods the methods installed as packages, which accept any source name
     */
    static void check(String client, List<String> sources, List<String> existingSources, List<String> packagedMethods) {
        if (sources.stream().filter(SourcePattern::isPattern).count() > 1) {
            throw ApiException.usage(
                    "Refused client %s: it has libvirt://* twice".formatted(client),
                    "Keep one, and list a guest that needs other parameters by its name");
        }
        for (String source : sources) {
            if (Source.isNamed(source)
                    && !existingSources.contains(source)
                    && !packagedMethods.contains(Source.parse(source).method())) {
                String method = Source.parse(source).method();
                if (!Source.BUILT_IN.contains(method) && !source.equals(ClientResource.SETTINGS)) {
                    throw ApiException.usage(
                            "Refused client %s: no agent can back up %s. The method '%s' is neither built in (%s) nor in the repository"
                                    .formatted(client, source, method, String.join(", ", Source.BUILT_IN)),
                            "Correct the name, or add the method's package first: holdfast method add --help");
                }
                DatabaseNames.correction(Source.parse(source)).ifPresent(correction -> {
                    throw ApiException.usage(
                            "Refused client %s: %s names nothing that its method can back up".formatted(client, source),
                            correction);
                });
            }
        }
    }
}
