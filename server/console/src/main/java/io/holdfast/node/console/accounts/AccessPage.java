package io.holdfast.node.console.accounts;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.CertificateView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.init.SsoConfig;
import io.holdfast.standard.OperatorResource;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Rights;
import io.holdfast.web.page.PageFormat;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The model of the page that lists users, tokens and operators. Pure after construction.
 *
 * @param accounts users and tokens
 * @param operators the certificates of command-line operators
 * @param roles the operators' roles, by name
 * @param offset how many rows of each list are skipped
 */
public record AccessPage(
        List<AccountView> accounts,
        List<CertificateView> operators,
        Map<String, String> roles,
        Optional<SsoConfig> provider,
        int skip) {
    public static final int ROWS = 50;

    static AccessPage of(ConsoleRequest visit) {
        List<AccountView> accounts =
                visit.recent("accounts", Duration.ofSeconds(1), api -> api.accounts(null))
                        .value()
                        .all();

        return new AccessPage(
                accounts,
                visit.recent(
                                "operators",
                                Duration.ofSeconds(30),
                                api ->
                                        api.certificates().stream()
                                                .filter(c -> c.identity().startsWith("operator/"))
                                                .toList())
                        .value(),
                visit.recent("roles", Duration.ofSeconds(30), AccessPage::rolesAt).value(),
                visit
                        .recent(
                                "sign-on",
                                Duration.ofSeconds(1),
                                api -> api.resources(Resource.Type.SIGN_ON.word()))
                        .value()
                        .stream()
                        .filter(r -> r.name().equals(SsoConfig.name(false)))
                        .findFirst()
                        .map(r -> SsoConfig.of(r.info())),
                visit.field("skip").matches("\\d{1,6}")
                        ? Integer.parseInt(visit.field("skip"))
                        : 0);
    }

    private static Map<String, String> rolesAt(NodeApi api) {
        return api.resources(Resource.Type.OPERATOR.word()).stream()
                .map(r -> OperatorResource.of(r.toResource()))
                .collect(Collectors.toMap(OperatorResource::name, o -> o.rights().title()));
    }

    public List<AccountView> users() {
        return accounts.stream().filter(a -> a.way() != AccountView.Way.TOKEN).toList();
    }

    public List<AccountView> tokens() {
        return accounts.stream().filter(a -> a.way() == AccountView.Way.TOKEN).toList();
    }

    public <T> List<T> shown(List<T> all) {
        return all.stream().skip(skip).limit(ROWS).toList();
    }

    public boolean hasMore() {
        return Stream.of(users(), tokens(), operators).anyMatch(all -> all.size() > skip + ROWS);
    }

    private Stream<AccountView> able() {
        return accounts.stream()
                .filter(a ->
                        a.problem() == null
                                && (a.way().hasPassword()
                                        || (a.way().needsProvider() && provider.isPresent())));
    }

    public String title() {
        long weak = able().filter(a -> a.way() == AccountView.Way.PASSWORD).count();
        return PageFormat.count(able().count(), "user")
                + " can sign in"
                + (weak == 0 ? "" : ", " + weak + " with a password alone");
    }

    /** Whether any user could fail over in the browser while the single sign-on provider is down. */
    public boolean isReadyForDisaster() {
        return able().anyMatch(a ->
                a.way().hasPassword() && Rights.parse(a.rights()).may(Permission.MOVE));
    }
}
