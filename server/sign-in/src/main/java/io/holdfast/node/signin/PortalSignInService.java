package io.holdfast.node.signin;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Audit;
import io.holdfast.node.api.DisasterApi;
import io.holdfast.node.api.FeedApi;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.PortalApi;
import io.holdfast.node.api.StandingView;
import io.holdfast.node.client.Identity;
import io.holdfast.node.rest.PortalSessionResolver;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.web.page.SignInDeniedException;
import java.net.InetAddress;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Signs data owners in for portals. The owner's key is decrypted here; the portal gets only an encrypted session. Thread-safe;
 * blocks.
 */
public final class PortalSignInService implements PortalSessionResolver {
    private final SessionManager sessions;
    private final SignInService signInService;
    private final AccountSelfService selfService;
    private final OidcSignInService oidcService;
    private final DisasterApi node;
    private final FeedApi feed;

    /** @param rest where this process reaches the node's own REST API */
    public PortalSignInService(SessionManager sessions, Audit audit, DisasterApi node, FeedApi feed, Endpoint rest) {
        this.sessions = sessions;
        this.signInService = new SignInService(sessions, audit, true);
        this.selfService = new AccountSelfService(
                signInService,
                (session, change) -> session.restClient(rest).api().changeOwnAccount(change));
        this.oidcService = new OidcSignInService(signInService);
        this.node = node;
        this.feed = feed;
    }

    private Optional<UserSession> findOwnerSession(String cookie) {
        return sessions.find(cookie).filter(session -> session.rights().isOwner());
    }

    @Override
    public Optional<Identity> findOwner(String session) {
        return findOwnerSession(session).map(open -> new TlsIdentity(open.tls));
    }

    @Override
    public PortalApi portalApi(String session) {
        return new Desk(session);
    }

    private interface Attempt<T> {
        T run() throws SignInDeniedException;
    }

    private static <T> T runOrForbid(Attempt<T> attempt) {
        try {
            return attempt.run();
        } catch (SignInDeniedException e) {
            throw ApiException.forbidden(e.getMessage().replace(", or at another node", ""), "");
        }
    }

    private static PortalApi.Entry runSignInStep(Attempt<SignInService.Step> attempt) {
        return switch (runOrForbid(attempt)) {
            case SignInService.SignedIn in -> new PortalApi.Entry(in.sessionCookie(), in.browserCookie(), "");
            case SignInService.NeedsCode pending -> new PortalApi.Entry("", "", pending.ticket());
        };
    }

    /** Returns the browser's address, as reported by the portal. */
    private static InetAddress browserAddress() {
        try {
            return InetAddress.ofLiteral(Origin.current().onward().split(" ", 2)[0]);
        } catch (IllegalArgumentException e) {
            return InetAddress.getLoopbackAddress();
        }
    }

    private final class Desk implements PortalApi {
        private final String cookie;

        Desk(String cookie) {
            this.cookie = cookie;
        }

        /**
         * A node without the cluster state cannot validate sessions, so it answers UNAVAILABLE instead of reporting the session
         * as ended.
         */
        private UserSession requireSession() {
            if (sessions.accountStore.mbr().isEmpty()) {
                throw ApiException.unavailable("This node has not received the cluster state yet", "Ask another one");
            }
            return findOwnerSession(cookie).orElseThrow(PortalSessionResolver::noSessionError);
        }

        @Override
        public Greeting greet() {
            StandingView view = node.standing();
            return new Greeting(
                    view.name(),
                    view.epoch(),
                    view.active().nodes().stream().anyMatch(n -> n.leader() && n.id().equals(view.node())),
                    Stream.of(view.active(), view.passive())
                            .flatMap(side -> side.nodes().stream())
                            .map(StandingView.Node::address)
                            .toList(),
                    oidcService.providerHost().orElse(null));
        }

        @Override
        public Roster roster() {
            return feed.roster();
        }

        @Override
        public Page runs(Ask ask) {
            return feed.runs(ask);
        }

        @Override
        public Departure leave(Trip trip) {
            OidcSignInService.Redirect to =
                    runOrForbid(() -> oidcService.startSignIn(trip.portal(), trip.back(), browserAddress()));
            return new Departure(to.url(), to.stateCookie());
        }

        @Override
        public Arrival arrive(Trip trip) {
            OidcSignInService.Callback callback = runOrForbid(
                    () -> oidcService.finishSignIn(trip.ticket(), trip.state(), trip.code(), browserAddress()));
            return new Arrival(runSignInStep(callback::signedIn), callback.returnPath());
        }

        @Override
        public Entry password(Typed typed) {
            return runSignInStep(() -> signInService.signInWithPassword(
                    typed.name(), typed.password(), browserAddress(), typed.browser()));
        }

        @Override
        public Entry code(Typed typed) {
            return runSignInStep(() -> signInService.signInWithCode(typed.ticket(), typed.code()));
        }

        @Override
        public Invited invited(Typed typed) {
            return new Invited(runOrForbid(() -> selfService.invitedUserName(typed.ticket())));
        }

        @Override
        public Entry choose(Typed typed) {
            return runSignInStep(() -> selfService.setFirstPassword(typed.ticket(), typed.chosen()));
        }

        @Override
        public Self self() {
            UserSession session = requireSession();
            return new Self(
                    session.name(),
                    session.csrfToken(),
                    session.signInMethod(),
                    selfService.spareCodesLeft(session),
                    sessions.accountStore.dateStyleOf(session.name()));
        }

        @Override
        public Self signOut() {
            Self was = self();
            signInService.signOut(requireSession());
            return was;
        }

        @Override
        public Entry changePassword(Typed typed) {
            return runSignInStep(() -> selfService.changePassword(requireSession(), typed.password(), typed.chosen()));
        }

        @Override
        public Draft draft(Typed typed) {
            UserSession session = requireSession();
            return selfService.factorDraft(session, typed.ticket()).toView(session.mbr.name(), session.name());
        }

        @Override
        public Entry addFactor(Typed typed) {
            UserSession session = requireSession();
            return runSignInStep(() -> selfService.addFactor(
                    session, typed.password(), selfService.factorDraft(session, typed.ticket()), typed.code()));
        }

        @Override
        public Entry removeFactor(Typed typed) {
            return runSignInStep(() -> selfService.removeFactor(requireSession(), typed.password()));
        }
    }
}
