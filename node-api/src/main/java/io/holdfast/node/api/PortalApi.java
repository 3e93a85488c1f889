package io.holdfast.node.api;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a node does for a portal, and for nobody else: it lets data owners in and out, and tells how jobs have ended. The portal keeps no key of theirs. It
 * shows a person's session in the header {@value #SESSION}, here and with the calls of {@link NodeApi} that owners may make.
 *
 * <p>Whoever is not let in gets an {@link ApiException} that {@link ApiException#isForbidden is forbidden}, with words for that
 * person.
 */
public interface PortalApi extends FeedApi {
    /** The header with {@link Entry#session}. */
    String SESSION = "Holdfast-Session";

    /** Whether this is the node to ask. It is all that a portal learns without a session. */
    @Route(value = "GET /portal/node", patience = Route.Patience.QUICK)
    Greeting greet();

    /** Judges name and password. */
    @Route("POST /portal/password")
    Entry password(Typed typed);

    /** Judges the code that follows a right password. */
    @Route("POST /portal/code")
    Entry code(Typed typed);

    /** Whose link the ticket is. Looking does not use it up. */
    @Route("POST /portal/link")
    Invited invited(Typed typed);

    /** Chooses the first password, which ends the link. */
    @Route("POST /portal/first")
    Entry choose(Typed typed);

    /** Where the browser goes for single sign-on. */
    @Route("POST /portal/sso")
    Departure leave(Trip trip);

    /** Judges what the browser brings back from there. */
    @Route("POST /portal/sso/back")
    Arrival arrive(Trip trip);

    /** Whose session this is. */
    @Route("GET /portal/self")
    Self self();

    /** Ends the session. */
    @Route("POST /portal/self/out")
    Self signOut();

    /** Changes the password, which ends all sessions. */
    @Route("POST /portal/self/password")
    Entry changePassword(Typed typed);

    /** The second factor that a ticket stands for; else a new one. It does not count yet. */
    @Route("POST /portal/self/draft")
    Draft draft(Typed typed);

    /** Makes a draft count, with its first code and the password. */
    @Route("POST /portal/self/factor")
    Entry addFactor(Typed typed);

    /** Turns the second factor off, with the password. */
    @Route("POST /portal/self/factor/off")
    Entry removeFactor(Typed typed);

    /**
     * A node.
     *
     * @param cluster what people call its cluster
     * @param epoch newest that it obeys, as in {@code 3.dr}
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
     * A way to the provider, or back. What a call does not need is empty.
     *
     * @param portal {@code https://HOST:PORT}, as the browser knows it; the provider checks that
     * @param back the page to come back to
     * @param ticket of the departure
     * @param state as the provider has sent it
     * @param code the same
     */
    record Trip(
            @JsonSetter(nulls = Nulls.AS_EMPTY) String portal,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String back,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String ticket,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String state,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String code) {
        /** The path of the portal to which the provider sends people back. */
        public static final String WAY_BACK = "/login/sso/back";

        /** Never a secret. */
        @Override
        public String toString() {
            return "Trip";
        }
    }

    /**
     * A browser that leaves.
     *
     * @param address at the provider
     * @param ticket has to come back with it, within a quarter of an hour
     */
    record Departure(String address, String ticket) {}

    /**
     * One that is back.
     *
     * @param entry its session
     * @param back the page that it had asked for
     */
    record Arrival(Entry entry, String back) {}

    /**
     * What a person has typed, or brought. What a call does not need is empty.
     *
     * @param name of the user
     * @param password the present one
     * @param chosen a new one
     * @param code of the second factor
     * @param ticket of a right password, of a link, or of a draft
     * @param browser {@link Entry#browser} of an earlier time
     */
    record Typed(
            @JsonSetter(nulls = Nulls.AS_EMPTY) String name,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String password,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String chosen,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String code,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String ticket,
            @JsonSetter(nulls = Nulls.AS_EMPTY) String browser) {
        /** Never a secret. */
        @Override
        public String toString() {
            return "Typed";
        }
    }

    /**
     * How far somebody has come.
     *
     * @param session sealed for the nodes; empty while a code is needed
     * @param browser by which this browser's tries are counted apart from those of others; empty then, too
     * @param ticket comes back with that code; else empty
     */
    record Entry(String session, String browser, String ticket) {}

    /**
     * Who has a link.
     *
     * @param name of the user
     */
    record Invited(String name) {}

    /**
     * Somebody who is signed in.
     *
     * @param name of the user
     * @param csrf what each form of this session sends back
     * @param way what opens the account
     * @param spares unused spare codes
     * @param dates as the person wants them
     */
    record Self(String name, String csrf, AccountView.Way way, long spares, Dates dates) {}

    /**
     * A second factor that does not count yet.
     *
     * @param ticket comes back with its first code
     * @param uri what an app scans
     * @param secret the same, to be typed
     * @param spares codes for when the phone is lost
     */
    record Draft(String ticket, String uri, String secret, List<String> spares) {}
}
