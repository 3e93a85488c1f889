package io.holdfast.storage.service;

import io.grpc.Context;
import io.grpc.Status;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.storage.service.ClientBudget.Exclusive;
import io.holdfast.storage.service.ClientBudget.Kind;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/**
 * Charges the time of a call to its client's budget, and throttles a client that has none left: a request of a few bytes can make a
 * storage walk millions of nodes. Such a client is named by an alarm, and slowed only while other clients have sessions. It is never
 * refused, since a very large honest client would then have no backup.
 *
 * @param pause sleeps for the given nanoseconds
 */
record RequestTimeThrottle(ClientBudgets budgets, SecurityAlarmSink alarms, LongConsumer pause) {
    /** The most that one call is charged: an honest manifest may take an hour to walk, but not repeatedly. */
    private static final long MAX_CHARGE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Must stay below an agent's call timeout. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The server time credited per uploaded byte, to cover its lookups: one second per 100 MB. */
    static final long CREDIT_NANOS_PER_BYTE = 10;

    <B> B runCharged(PeerIdentity peer, StorageService.Call<B> call) throws IOException {
        ClientBudget budget = budgets.of(peer);
        if (!budget.isClient()) {
            return call.run();
        }
        if (budget.tryAcquire(Kind.SERVER_TIME, 0)) {
            return runTimed(peer, budget, call, false);
        }
        return budget.exclusively(Exclusive.THROTTLED_CALL, () -> {
            if (Context.current().isCancelled()) {
                throw Status.CANCELLED.asRuntimeException();
            }
            return runTimed(peer, budget, call, true);
        });
    }

    private <B> B runTimed(PeerIdentity peer, ClientBudget budget, StorageService.Call<B> call, boolean throttled)
            throws IOException {
        long began = budgets.nowNanos();
        long usedBefore = budget.used(Kind.SERVER_TIME);
        try {
            return call.run();
        } finally {
            long took = budgets.nowNanos() - began;
            long refilled = Math.max(0, usedBefore - budget.used(Kind.SERVER_TIME));
            // Also charge what refilled during a long call, or such calls would cost nothing.
            budget.charge(Kind.SERVER_TIME, took <= MAX_CHARGE_NANOS ? took : MAX_CHARGE_NANOS + refilled);
            if (!budget.allows(Kind.SERVER_TIME, 0) && budget.isAlarmDue()) {
                alarms.raise(
                        peer.uri(),
                        SecurityAlarmSink.BUSY,
                        budget.refusalMessage(Kind.SERVER_TIME)
                                + ". It is served one call at a time, and after other clients");
            }
            if (throttled && budgets.clientSessions() > budget.used(Kind.SESSIONS)) {
                pause.accept(Math.min((budgets.limits.clients() - 1) * took, MAX_PAUSE_NANOS));
            }
        }
    }
}
