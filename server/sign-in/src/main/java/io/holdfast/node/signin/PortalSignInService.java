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
    private final SignInService signIns;
    private final AccountSelfService accounts;
    private final OidcSignInService provider;
    private final DisasterApi node;
    private final FeedApi feed;

    /** @param rest where this process reaches the node's own REST API */
    public PortalSignInService(
            SessionManager sessions, Audit audit, DisasterApi node, FeedApi feed, Endpoint rest) {
        this.sessions = sessions;
        this.signIns = new SignInService(sessions, audit, true);
        this.accounts =
                new AccountSelfService(
                        signIns,
                        (session, change) -> session.client(rest).api().changeOwnAccount(change));
        this.provider = new OidcSignInService(signIns);
        this.node = node;
        this.feed = feed;
    }

    private Optional<UserSession> find(String cookie) {
        return sessions.find(cookie).filter(session -> session.rights().isOwner());
    }

    @Override
    public Optional<Identity> owner(String session) {
        return find(session).map(open -> new TlsIdentity(open.tls));
    }

    @Override
    public PortalApi desk(String session) {
        return new Desk(session);
    }

    private interface Attempt<T> {
        T make() throws SignInDeniedException;
    }

    private static <T> T judged(Attempt<T> attempt) {
        try {
            return attempt.make();
        } catch (SignInDeniedException e) {
            throw ApiException.forbidden(e.getMessage().replace(", or at another node", ""), "");
        }
    }

    private static PortalApi.Entry entry(Attempt<SignInService.Step> attempt) {
        return switch (judged(attempt)) {
            case SignInService.SignedIn in -> new PortalApi.Entry(in.session(), in.browser(), "");
            case SignInService.NeedsCode half -> new PortalApi.Entry("", "", half.ticket());
        };
    }

    /** Returns the browser's address, as reported by the portal. */
    private static InetAddress browser() {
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
        private UserSession session() {
            if (sessions.register.mbr().isEmpty()) {
                throw new ApiException(
                        ApiException.Kind.UNAVAILABLE,
                        "This node has not received the cluster state yet",
                        "Ask another one");
            }
            return find(cookie).orElseThrow(PortalSessionResolver::noSession);
        }

        @Override
        public Greeting greet() {
            StandingView view = node.standing();
            return new Greeting(
                    view.name(),
                    view.epoch(),
                    view.active().nodes().stream()
                            .anyMatch(n -> n.leader() && n.id().equals(view.node())),
                    Stream.of(view.active(), view.passive())
                            .flatMap(side -> side.nodes().stream())
                            .map(StandingView.Node::address)
                            .toList(),
                    provider.host().orElse(null));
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
                    judged(() -> provider.leave(trip.portal(), trip.back(), browser()));
            return new Departure(to.address(), to.trip());
        }

        @Override
        public Arrival arrive(Trip trip) {
            OidcSignInService.Callback came =
                    judged(() ->
                            provider.arrive(trip.ticket(), trip.state(), trip.code(), browser()));
            return new Arrival(entry(came::in), came.back());
        }

        @Override
        public Entry password(Typed typed) {
            return entry(() ->
                    signIns.password(typed.name(), typed.password(), browser(), typed.browser()));
        }

        @Override
        public Entry code(Typed typed) {
            return entry(() -> signIns.code(typed.ticket(), typed.code()));
        }

        @Override
        public Invited invited(Typed typed) {
            return new Invited(judged(() -> accounts.invited(typed.ticket())));
        }

        @Override
        public Entry choose(Typed typed) {
            return entry(() -> accounts.choose(typed.ticket(), typed.chosen()));
        }

        @Override
        public Self self() {
            UserSession session = session();
            return new Self(
                    session.name(),
                    session.csrf(),
                    session.way(),
                    accounts.sparesLeft(session),
                    sessions.register.dates(session.name()));
        }

        @Override
        public Self signOut() {
            Self was = self();
            signIns.out(session());
            return was;
        }

        @Override
        public Entry changePassword(Typed typed) {
            return entry(
                    () -> accounts.changePassword(session(), typed.password(), typed.chosen()));
        }

        @Override
        public Draft draft(Typed typed) {
            UserSession session = session();
            return accounts.draft(session, typed.ticket())
                    .shown(session.mbr.name(), session.name());
        }

        @Override
        public Entry addFactor(Typed typed) {
            UserSession session = session();
            return entry(() ->
                    accounts.addFactor(
                            session,
                            typed.password(),
                            accounts.draft(session, typed.ticket()),
                            typed.code()));
        }

        @Override
        public Entry removeFactor(Typed typed) {
            return entry(() -> accounts.removeFactor(session(), typed.password()));
        }
    }
}
