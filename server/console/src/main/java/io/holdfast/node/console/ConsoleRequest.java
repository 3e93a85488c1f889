package io.holdfast.node.console;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.client.ApiJson;
import io.holdfast.standard.Rights;
import io.holdfast.web.model.SiteStatusSummary;
import io.holdfast.web.page.ErrorPages;
import io.holdfast.web.page.WebExchange;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One request for a console page: the user, and the node as that user sees it. Not thread-safe. */
public final class ConsoleRequest extends WebExchange {
    private static final Duration FRESH = Duration.ofSeconds(1);
    private static final Duration PERSON_WAITS = Duration.ofMillis(30);
    private static final Duration SCRIPT_WAITS = Duration.ofMillis(1_500);

    private final long began = System.nanoTime();
    private final ConsoleContext context;
    private final Optional<ConsoleUser> person;
    private @Nullable StatusView status;
    private @Nullable SiteStatusSummary sites;
    private @Nullable Instant behind;

    ConsoleRequest(ConsoleContext context, HttpRequest<?> request, Optional<ConsoleUser> person) {
        super(request);
        this.context = context;
        this.person = person;
    }

    public ConsoleNodeInfo place() {
        return context.place();
    }

    public ParsedClientCache clients() {
        return context.clients();
    }

    @Override
    public Instant now() {
        return context.clock().instant();
    }

    @Override
    public boolean isSignedIn() {
        return person.isPresent();
    }

    public ConsoleUser person() {
        return person.orElseThrow();
    }

    public String name() {
        return person().caller().id();
    }

    /** The user's permissions. Pages offer nothing beyond them, and the node enforces them regardless. */
    public Rights rights() {
        return person().caller().rights();
    }

    /** The user's cache key. It includes the permissions, so that results cached under older ones are not shown. */
    String asker() {
        return name() + " " + rights();
    }

    @Override
    public String csrf() {
        return person.map(ConsoleUser::csrf).orElse("");
    }

    /** Returns this node's API, acting as the user. May be used by other threads, and after the response is sent. */
    public NodeApi api() {
        return context.as(person(), Origin.of(request().getRemoteAddress()));
    }

    /** The status of both sites; available immediately, and constant within a request. */
    public SiteStatusSummary sites() {
        if (sites == null) {
            sites = new SiteStatusSummary(api().standing());
        }
        return sites;
    }

    /** Returns the cluster's status as this node sees it; constant within a request. */
    public StatusView status() {
        if (status == null) {
            status = recent("status", FRESH, NodeApi::status).value();
        }
        return status;
    }

    /**
     * Returns a slow query's result, no older than {@code maxAge}, or the last one rather than keep the user waiting. The page
     * then shows its age and refreshes automatically.
     *
     * @param queryKey identifies the query and its parameters
     */
    public <T> CachedAnswer<T> recent(String question, Duration fresh, Function<NodeApi, T> ask) {
        NodeApi api = api();
        Instant wanted = now().minus(fresh);
        CachedAnswer<T> answer =
                context.recent()
                        .get(
                                asker(),
                                question,
                                fresh,
                                (isRefresh() ? SCRIPT_WAITS : PERSON_WAITS)
                                        .minusNanos(System.nanoTime() - began),
                                () -> ask.apply(api));
        return noted(answer, wanted);
    }

    /**
     * Returns a slow query's result, cached until the cluster state, the open problems or a catalog change. A page that uses an
     * outdated one shows its age.
     */
    public <T> CachedAnswer<T> kept(String question, Function<NodeApi, T> ask) {
        StatusView now = status();
        Object basis =
                List.of(
                        now.lineage(),
                        now.appliedIndex(),
                        now.protectedIndex(),
                        now.catalogs(),
                        now.needs().stream().map(need -> need.kind() + need.subject()).toList());
        AnswerCache.Wanted wanted = context.recent().wanted(asker(), question, basis, !isRefresh());
        return noted(recent(question, wanted.fresh(), ask), wanted.changed());
    }

    private <T> CachedAnswer<T> noted(CachedAnswer<T> answer, Instant wanted) {
        if (answer.at().isBefore(wanted) && (behind == null || answer.at().isBefore(behind))) {
            behind = answer.at();
        }
        return answer;
    }

    /** Returns the time of the oldest outdated result on this page; empty if all are fresh. */
    public Optional<Instant> behind() {
        return Optional.ofNullable(behind);
    }

    /**
     * Renders a template, which has the parameters {@code visit} and {@code model}.
     *
     * @param template below {@code src/main/jte}, without its extension
     */
    public MutableHttpResponse<?> page(String template, Object model) {
        return html(
                context.views().render(template, Map.of("visit", this, "model", model), request())
                        ::writeTo);
    }

    @Override
    public MutableHttpResponse<?> problem(HttpStatus code, String title, String what, String next) {
        if (isForApi()) {
            ApiException.Kind kind =
                    code == HttpStatus.NOT_FOUND
                            ? ApiException.Kind.NOT_FOUND
                            : code.getCode() < 500
                                    ? ApiException.Kind.USAGE
                                    : ApiException.Kind.FAILED;
            String error = ApiJson.print(new ApiException(kind, what, next).view());
            return HttpResponse.status(code)
                    .body(error.getBytes(StandardCharsets.UTF_8))
                    .contentType(MediaType.APPLICATION_JSON);
        }
        return page("kit/problem", new ErrorPages.Shown(title, what, next, hasFrame()))
                .status(code);
    }

    /** Whether the request is for the API, whose callers need errors as JSON and cannot use the sign-in page. */
    boolean isForApi() {
        return (request().getPath() + "/").startsWith("/api/");
    }

    private boolean hasFrame() {
        try {
            return isSignedIn() && !status().node().isEmpty();
        } catch (ApiException e) {
            return false;
        }
    }
}
