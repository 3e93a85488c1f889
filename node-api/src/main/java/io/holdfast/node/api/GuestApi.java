package io.holdfast.node.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for the guests that a client's source {@code libvirt://*} has found. */
public interface GuestApi {
    /** Lists a client's guests by name. */
    @Route("GET /guests?client")
    @AllowNodes("forwards reads to the leader")
    List<Guest> guests(String client);

    /** Accepts that guests are gone, and keeps their last backups. Returns all of the client's guests. */
    @Route("POST /guests/acknowledge")
    Saved<List<Guest>> acknowledgeGuests(GoneGuests request);

    /** Accepts that guests are gone, and lets retention expire their backups. Returns all of the client's guests. */
    @Route("POST /guests/release")
    Saved<List<Guest>> releaseGuests(GoneGuests request);

    record Guest(String name, GuestState state) {}

    enum GuestState {
        /** It is backed up. */
        PRESENT,
        /** It is gone, which needs attention. Its last backup is kept. */
        VANISHED,
        /** An operator knows that it is gone. Its last backup is kept. */
        ACKNOWLEDGED,
        /** It is gone, and its backups expire like any other. */
        RELEASED
    }

    /**
     * @param client its name or id
     * @param reason for the audit log
     */
    record GoneGuests(
            String client, List<String> guests, @Nullable String reason) {}
}
