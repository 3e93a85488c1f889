package io.holdfast.node.cli.access;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.init.SsoConfig;
import io.holdfast.standard.OperatorResource;
import io.holdfast.standard.Resource;
import io.holdfast.transport.tls.PeerIdentity;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Who has access to a cluster, and how. Holds no secret. */
public final class AccessSummary {
    private AccessSummary() {}

    /** Returns lines of text by heading. Needs the permission to audit. */
    public static SequencedMap<String, List<String>> fetch(ClusterClient cluster) {
        AccountSupport accounts = new AccountSupport(cluster);
        SequencedMap<String, List<String>> summary = new LinkedHashMap<>();
        summary.put("Operators", operators(cluster));
        summary.put(
                "Users", accounts.users().stream().map(AccessSummary::describe).toList());
        summary.put(
                "API tokens",
                accounts.tokens().stream().map(AccessSummary::describe).toList());
        summary.put(
                "Single sign-on",
                Stream.of(false, true)
                        .flatMap(portal ->
                                SsoCommand.findConfig(cluster, portal)
                                        .map(view -> describe(SsoConfig.of(view.info()), portal))
                                        .stream())
                        .toList());
        summary.put(
                "Portals",
                cluster.resources(Resource.Type.PORTAL).stream()
                        .map(portal -> portal.name() + ": " + PortalCommand.urlOf(portal))
                        .toList());
        summary.put("Clients whose downloads are on", DownloadsCommand.allowedClients(cluster));
        return summary;
    }

    private static List<String> operators(ClusterClient cluster) {
        Map<String, String> roles = cluster.resources(Resource.Type.OPERATOR).stream()
                .collect(Collectors.toMap(
                        ResourceView::name,
                        r -> OperatorResource.of(r.toResource()).rights().toString()));
        return cluster.read(api -> api.certificates()).stream()
                .filter(c -> c.identity().startsWith(PeerIdentity.OPERATOR_ROLE + "/"))
                .map(c -> line(c.name(), roles.getOrDefault(c.name(), "unknown"), c.problem()))
                .distinct()
                .toList();
    }

    private static String describe(AccountView account) {
        return line(account.name(), account.rights(), account.problem());
    }

    private static String describe(SsoConfig provider, boolean portal) {
        return "%s: %s, client id %s".formatted(portal ? "portals" : "console", provider.issuer(), provider.client());
    }

    private static String line(String name, String roles, @Nullable String problem) {
        return name + ": " + roles + (problem == null ? "" : " (" + problem + ")");
    }
}
