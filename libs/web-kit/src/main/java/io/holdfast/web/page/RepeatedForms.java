package io.holdfast.web.page;

import com.google.common.base.Ticker;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.holdfast.node.api.ApiException;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MutableHttpResponse;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * Makes a form that is sent twice, as by a double click, act once: the repeat gets the first one's answer. Only a session's
 * latest form counts, and only until the browser has got a new page. Thread-safe.
 */
final class RepeatedForms {
    private static final Duration REPEAT_WINDOW = Duration.ofSeconds(3);

    /** Bounds the memory and the wait for a request whose answer never passes the filter. */
    private static final Duration MAX_RUNNING = Duration.ofMinutes(1);

    /** A second click may be on its way while the next page is. */
    private static final Duration DOUBLE_CLICK = Duration.ofMillis(400);

    private static final int MAX_SESSIONS = 1_000;

    private final Cache<String, Submission> running;
    private final Cache<String, Submission> answered;
    private final Cache<String, Submission> justSent;

    RepeatedForms(InstantSource clock) {
        Ticker ticker = new Ticker() {
            @Override
            public long read() {
                return TimeUnit.MILLISECONDS.toNanos(clock.millis());
            }
        };
        running = bySession(MAX_RUNNING, ticker);
        answered = bySession(REPEAT_WINDOW, ticker);
        justSent = bySession(DOUBLE_CLICK, ticker);
    }

    /** @param answer empty if the form may be sent again, because it was refused or was a download */
    record Submission(String session, HashCode form, CompletableFuture<Optional<Answer>> answer) {
        Submission(String session, String address, byte[] body) {
            this(
                    session,
                    Hashing.sha256()
                            .newHasher()
                            .putUnencodedChars(address)
                            .putByte((byte) 0)
                            .putBytes(body)
                            .hash(),
                    new CompletableFuture<>());
        }
    }

    private record Answer(int status, Map<String, List<String>> headers, Optional<Object> body) {
        HttpResponse<?> toResponse() {
            MutableHttpResponse<Object> response = HttpResponse.status(HttpStatus.valueOf(status));
            headers.forEach((name, values) -> values.forEach(value -> response.header(name, value)));
            body.ifPresent(response::body);
            return response;
        }
    }

    private static Cache<String, Submission> bySession(Duration lifetime, Ticker ticker) {
        return CacheBuilder.newBuilder()
                .ticker(ticker)
                .expireAfterWrite(lifetime)
                .maximumSize(MAX_SESSIONS)
                .build();
    }

    /**
     * Returns the answer to the form that this one repeats; empty if it is to be carried out. Blocks while that form runs.
     *
     * @throws ApiException if that takes too long
     */
    Optional<HttpResponse<?>> begin(Submission next) {
        Optional<Submission> first = register(next);
        try {
            return first.isEmpty()
                    ? Optional.empty()
                    : first.get()
                            .answer()
                            .copy()
                            .orTimeout(MAX_RUNNING.toSeconds(), TimeUnit.SECONDS)
                            .join()
                            .map(Answer::toResponse);
        } catch (CompletionException _) {
            throw ApiException.refused(
                    "This form was sent twice, and is carried out once.",
                    "Go back, and reload the page to see the result.");
        }
    }

    private synchronized Optional<Submission> register(Submission next) {
        Optional<Submission> first = Optional.ofNullable(running.getIfPresent(next.session()))
                .or(() -> Optional.ofNullable(answered.getIfPresent(next.session())))
                .or(() -> Optional.ofNullable(justSent.getIfPresent(next.session())))
                .filter(latest -> latest.form().equals(next.form()));
        if (first.isEmpty()) {
            answered.invalidate(next.session());
            running.put(next.session(), next);
            justSent.put(next.session(), next);
        }
        return first;
    }

    /** A form of a page that was loaded since is meant anew. */
    void onPageSent(String session) {
        answered.invalidate(session);
    }

    /** Records the answer to a form. */
    synchronized void end(Submission done, HttpResponse<?> response) {
        Optional<Object> body = response.getBody().map(Object.class::cast);
        // After a server error, the form may have been carried out.
        boolean isRefusal = response.code() / 100 == 4 || response.code() == HttpStatus.SERVICE_UNAVAILABLE.getCode();
        boolean repeatable = !isRefusal && body.map(byte[].class::isInstance).orElse(true);
        done.answer()
                .complete(
                        repeatable
                                ? Optional.of(new Answer(
                                        response.code(), response.getHeaders().asMap(), body))
                                : Optional.empty());
        if (running.asMap().remove(done.session(), done) && repeatable) {
            answered.put(done.session(), done);
        }
    }
}
