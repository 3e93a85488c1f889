package io.holdfast.node.api;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The calls reserved for portals: signing data owners in and out, and the job feed. A portal holds no user keys. It sends the
 * user's session in the header {@value #SESSION}, here and in the {@link NodeApi} calls open to owners.
 *
 * <p>A refused sign-in throws an {@link ApiException} that {@link ApiException#isForbidden is forbidden}, with a message for the
 * user.
 */
public interface PortalApi extends FeedApi {
    /** The header with {@link Entry#session}. */
    String SESSION = "Holdfast-Session";

    /** Describes this node, so that a portal can choose one. This is all it learns without a session. */
    @Route(value = "GET /portal/node", patience = Route.Patience.QUICK)
    Greeting greet();

    /** Verifies a name and password. */
    @Route("POST /portal/password")
    Entry password(Typed typed);

    /** Verifies the second-factor code after a correct password. */
    @Route("POST /portal/code")
    Entry code(Typed typed);

    /** Returns the user of an invitation link, without consuming it. */
    @Route("POST /portal/link")
    Invited invited(Typed typed);

    /** Sets the first password, which consumes the link. */
    @Route("POST /portal/first")
    Entry choose(Typed typed);

    /** Starts single sign-on and returns the redirect to the provider. */
    @Route("POST /portal/sso")
    Departure leave(Trip trip);

    /** Completes single sign-on by verifying the provider's response. */
    @Route("POST /portal/sso/back")
    Arrival arrive(Trip trip);

    /** Returns the session's user. */
    @Route("GET /portal/self")
    Self self();

    /** Ends the session. */
    @Route("POST /portal/self/out")
    Self signOut();

    /** Changes the password, which ends all sessions. */
    @Route("POST /portal/self/password")
    Entry changePassword(Typed typed);

    /** Returns the pending second factor of a ticket, or a new one. It is not active yet. */
    @Route("POST /portal/self/draft")
    Draft draft(Typed typed);

    /** Activates a pending second factor, given its first code and the password. */
    @Route("POST /portal/self/factor")
    Entry addFactor(Typed typed);

    /** Turns the second factor off, with the password. */
    @Route("POST /portal/self/factor/off")
    Entry removeFactor(Typed typed);

    /**
     * A node's description of itself and its cluster.
     *
     * @param cluster the cluster's display name
     * @param epoch the newest epoch that it has accepted, as in {@code 3.dr}
     * @param leads whether it leads the active site
     * @param nodes host:port of the REST API of all nodes of both sites
     * @param provider the host at which owners sign in; absent without single sign-on
     */
    record Greeting(
            String cluster,
            String epoch,
            boolean leads,
            List<String> nodes,
            @Nullable String provider) {}

    /**
     * The parameters of a single sign-on redirect or callback. Unused fields are empty.
     *
     * @param portal {@code https://HOST:PORT}, as the browser knows it; the provider checks that
     * @param back the page to come back to
     * @param ticket of the departure
     * @param state as the provider has sent it
     * @param code the provider's authorization code
     */
    record Trip(
            @JsonSetter(nulls = Nulls.AS_EMPTY) String portal,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String back,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String ticket,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String state,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String code) {
        /** The path of the portal to which the provider sends people back. */
        public static final String WAY_BACK = "/login/sso/back";

        /** Omits secrets. */
        @Override
        public String toString() {
            return "Trip";
        }
    }

    /**
     * A redirect to the single sign-on provider.
     *
     * @param address the provider's URL
     * @param ticket must be returned with the callback, within 15 minutes
     */
    record Departure(String address, String ticket) {}

    /**
     * The result of a completed single sign-on.
     *
     * @param entry its session
     * @param back the page that it had asked for
     */
    record Arrival(Entry entry, String back) {}

    /**
     * The credentials that a user has supplied. Unused fields are empty.
     *
     * @param name the user name
     * @param password the current password
     * @param chosen the new password
     * @param code the second-factor code
     * @param ticket from the password step, an invitation link or a pending second factor
     * @param browser the {@link Entry#browser} token from an earlier sign-in
     */
    record Typed(
            @JsonSetter(nulls = Nulls.AS_EMPTY) String name,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String password,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String chosen,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String code,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String ticket,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String browser) {
        /** Omits secrets. */
        @Override
        public String toString() {
            return "Typed";
        }
    }

    /**
     * The result of a sign-in step.
     *
     * @param session the session token, which only nodes can decrypt; empty while a code is needed
     * @param browser a token that gives this browser its own count of attempts; empty while a code is needed
     * @param ticket must be returned with the code; empty if none is needed
     */
    record Entry(String session, String browser, String ticket) {}

    /**
     * The user of an invitation link.
     *
     * @param name of the user
     */
    record Invited(String name) {}

    /**
     * The signed-in user.
     *
     * @param name the user name
     * @param csrf the session's CSRF token
     * @param way the authentication method
     * @param spares the number of unused recovery codes
     * @param dates the preferred locale of dates
     */
    record Self(String name, String csrf, AccountView.Way way, long spares, Dates dates) {}

    /**
     * A second factor that is not active yet.
     *
     * @param ticket must be returned with the first code
     * @param uri the URI that an authenticator app scans
     * @param secret the key, for manual entry
     * @param spares recovery codes
     */
    record Draft(String ticket, String uri, String secret, List<String> spares) {}
}
