package io.holdfast.node.console.dr;

import io.holdfast.standard.Letters;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** What the form of the plans' page can start, beside a test. Pure. */
public enum PlanRunKind {
    RUN,
    HOME,
    AWAY;

    /** Plans move one by one, so each direction is offered whichever site is active. */
    public static List<PlanRunKind> offered(boolean isDrActive, boolean areBothReachable) {
        return !areBothReachable ? List.of(RUN) : isDrActive ? List.of(RUN, HOME, AWAY) : List.of(HOME, AWAY);
    }

    static Optional<PlanRunKind> ofWord(String word) {
        return Stream.of(values()).filter(kind -> kind.word().equals(word)).findFirst();
    }

    public String word() {
        return Letters.lower(name());
    }

    public String label(boolean isDrActive) {
        return switch (this) {
            case RUN -> "Recover it here";
            case HOME -> "Move it home to local" + (isDrActive ? ", with a switchover" : "");
            case AWAY -> "Move it to DR" + (isDrActive ? "" : ", with a switchover");
        };
    }

    /** The site that a move goes to. */
    Optional<Site> destination() {
        return switch (this) {
            case RUN -> Optional.empty();
            case HOME -> Optional.of(Site.LOCAL);
            case AWAY -> Optional.of(Site.DR);
        };
    }
}
