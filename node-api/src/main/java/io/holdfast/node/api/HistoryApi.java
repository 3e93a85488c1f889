package io.holdfast.node.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for backup history and forecasts. Every node answers, also without a leader. */
public interface HistoryApi {
    /** Returns each client's status and daily backup outcomes. */
    @Route("GET /history?client&days=28")
    @AllowOwners
    HistoryView history(Period period);

    /** Forecasts when each store of both sites will be full. */
    @Route("GET /history/stores")
    List<StoreForecast> storeForecasts();

    /** Returns every test, rehearsal, change of site and run of a plan, and the RPO achieved on each day. */
    @Route("GET /history/recoveries?days=365")
    RecoveryHistory recoveries(Days period);

    /** @param days as in {@link Period} */
    record Days(int days) {}

    /**
     * The clients and period of a history query.
     *
     * @param client a name or id; absent for all
     * @param days the number of UTC days, including today; 1 to {@value #MOST_DAYS}
     */
    record Period(@Nullable String client, int days) {
        /** The longest period that can be queried: ten years. */
        public static final int MOST_DAYS = 3660;

        /** 30 days of all clients. */
        public static final Period MONTH = new Period(null, 30);
    }
}
