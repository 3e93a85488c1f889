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
        Optional<SsoConfig> ssoProvider,
        int offset) {
    public static final int PAGE_SIZE = 50;

    static AccessPage of(ConsoleRequest request) {
        List<AccountView> accounts = request.cached("accounts", Duration.ofSeconds(1), api -> api.accounts(null))
                .all();

        return new AccessPage(
                accounts,
                request.cached(
                        "operators",
                        Duration.ofSeconds(30),
                        api -> api.certificates().stream()
                                .filter(c -> c.identity().startsWith("operator/"))
                                .toList()),
                request.cached("roles", Duration.ofSeconds(30), AccessPage::fetchOperatorRoles),
                request
                        .cached("sign-on", Duration.ofSeconds(1), api -> api.resources(Resource.Type.SIGN_ON.word()))
                        .stream()
                        .filter(r -> r.name().equals(SsoConfig.resourceName(false)))
                        .findFirst()
                        .map(r -> SsoConfig.of(r.info())),
                request.field("skip").matches("\\d{1,6}") ? Integer.parseInt(request.field("skip")) : 0);
    }

    private static Map<String, String> fetchOperatorRoles(NodeApi api) {
        return api.resources(Resource.Type.OPERATOR.word()).stream()
                .map(r -> OperatorResource.of(r.toResource()))
                .collect(
                        Collectors.toMap(OperatorResource::name, o -> o.rights().title()));
    }

    public List<AccountView> users() {
        return accounts.stream().filter(a -> a.way() != AccountView.Way.TOKEN).toList();
    }

    public List<AccountView> tokens() {
        return accounts.stream().filter(a -> a.way() == AccountView.Way.TOKEN).toList();
    }

    public <T> List<T> currentPage(List<T> all) {
        return all.stream().skip(offset).limit(PAGE_SIZE).toList();
    }

    public boolean hasNextPage() {
        return Stream.of(users(), tokens(), operators).anyMatch(all -> all.size() > offset + PAGE_SIZE);
    }

    private Stream<AccountView> usableAccounts() {
        return accounts.stream()
                .filter(a -> a.problem() == null
                        && (a.way().hasPassword() || (a.way().needsProvider() && ssoProvider.isPresent())));
    }

    public String title() {
        long weak = usableAccounts()
                .filter(a -> a.way() == AccountView.Way.PASSWORD)
                .count();
        return PageFormat.count(usableAccounts().count(), "user")
                + " can sign in"
                + (weak == 0 ? "" : ", " + weak + " with a password alone");
    }

    /** Whether any user could fail over in the browser while the single sign-on provider is down. */
    public boolean canFailOverWithoutSso() {
        return usableAccounts()
                .anyMatch(a -> a.way().hasPassword() && Rights.parse(a.rights()).may(Permission.MOVE));
    }
}
