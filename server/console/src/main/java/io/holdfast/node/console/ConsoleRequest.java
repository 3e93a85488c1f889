package io.holdfast.node.console;

import gg.jte.ContentType;
import gg.jte.TemplateEngine;
import gg.jte.output.WriterOutput;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.HistoryView;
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
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One request for a console page: the user, and the node as that user sees it. Not thread-safe. */
public final class ConsoleRequest extends WebExchange {
    private static final TemplateEngine TEMPLATES =
            TemplateEngine.createPrecompiled(null, ContentType.Html, ConsoleRequest.class.getClassLoader());

    private static final Duration STATUS_TTL = Duration.ofSeconds(1);
    private static final Duration PAGE_LOAD_WAIT = Duration.ofMillis(30);
    private static final Duration REFRESH_WAIT = Duration.ofMillis(1_500);

    private final long startNanos = System.nanoTime();
    private final ConsoleContext context;
    private final Optional<ConsoleUser> user;
    private @Nullable StatusView status;
    private @Nullable SiteStatusSummary sites;
    private @Nullable Instant oldestStaleTime;

    ConsoleRequest(ConsoleContext context, HttpRequest<?> request, Optional<ConsoleUser> user) {
        super(request);
        this.context = context;
        this.user = user;
    }

    public ConsoleNodeInfo nodeInfo() {
        return context.nodeInfo();
    }

    public ParsedClientCache clientCache() {
        return context.clientCache();
    }

    @Override
    public Instant now() {
        return context.clock().instant();
    }

    @Override
    public boolean isSignedIn() {
        return user.isPresent();
    }

    public ConsoleUser user() {
        return user.orElseThrow();
    }

    public String userName() {
        return user().caller().id();
    }

    /** The user's permissions. Pages offer nothing beyond them, and the node enforces them regardless. */
    public Rights rights() {
        return user().caller().rights();
    }

    /** The user's cache key. It includes the permissions, so that results cached under older ones are not shown. */
    String userCacheKey() {
        return userName() + " " + rights();
    }

    @Override
    public String csrfToken() {
        return user.map(ConsoleUser::csrfToken).orElse("");
    }

    /** Returns this node's API, acting as the user. May be used by other threads, and after the response is sent. */
    public NodeApi api() {
        return context.apiFor(user(), origin());
    }

    /** The browser's address. */
    public Origin origin() {
        return Origin.of(httpRequest().getRemoteAddress());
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
            status = cached("status", STATUS_TTL, NodeApi::status);
        }
        return status;
    }

    /**
     * Returns a slow query's result, no older than {@code maxAge}, or the last one rather than keep the user waiting. The page
     * then shows its age and refreshes automatically.
     *
     * @param queryKey identifies the query and its parameters
     */
    public <T> T cached(String queryKey, Duration maxAge, Function<NodeApi, T> query) {
        return cachedAnswer(queryKey, maxAge, query).value();
    }

    /** Like {@link #cached}, for a part of a page that may fail alone. */
    public <T> AnswerOrError<T> tryCached(String queryKey, Duration maxAge, Function<NodeApi, T> query) {
        return AnswerOrError.of(() -> cached(queryKey, maxAge, query));
    }

    /** Whether a restore or run that has ended has an undo copy; false if that is unknown. */
    public boolean isUndoable(UUID id) {
        return Boolean.TRUE.equals(tryCached(
                        "undo " + id,
                        Duration.ofSeconds(2),
                        api -> !api.undoables(id.toString()).isEmpty())
                .value());
    }

    /** Returns the history of the last month, which several pages share. */
    public HistoryView monthHistory() {
        return cachedUntilChange("history", api -> api.history(HistoryApi.Period.MONTH));
    }

    private <T> CachedAnswer<T> cachedAnswer(String queryKey, Duration maxAge, Function<NodeApi, T> query) {
        NodeApi api = api();
        Instant freshSince = now().minus(maxAge);
        CachedAnswer<T> answer = context.answerCache()
                .get(
                        userCacheKey(),
                        queryKey,
                        maxAge,
                        (isRefresh() ? REFRESH_WAIT : PAGE_LOAD_WAIT).minusNanos(System.nanoTime() - startNanos),
                        () -> query.apply(api));
        return trackStaleness(answer, freshSince);
    }

    /**
     * Returns a slow query's result, cached until the cluster state, the open problems or a catalog change. A page that uses an
     * outdated one shows its age.
     */
    public <T> T cachedUntilChange(String queryKey, Function<NodeApi, T> query) {
        StatusView now = status();
        Object inputs = List.of(
                now.lineage(),
                now.appliedIndex(),
                now.protectedIndex(),
                now.catalogs(),
                now.needs().stream().map(need -> need.kind() + need.subject()).toList());
        AnswerCache.Freshness wanted =
                context.answerCache().requiredFreshness(userCacheKey(), queryKey, inputs, !isRefresh());
        return trackStaleness(cachedAnswer(queryKey, wanted.maxAge(), query), wanted.changedAt())
                .value();
    }

    private <T> CachedAnswer<T> trackStaleness(CachedAnswer<T> answer, Instant freshSince) {
        if (answer.requestedAt().isBefore(freshSince)
                && (oldestStaleTime == null || answer.requestedAt().isBefore(oldestStaleTime))) {
            oldestStaleTime = answer.requestedAt();
        }
        return answer;
    }

    /** Returns the time of the oldest outdated result on this page; empty if all are fresh. */
    public Optional<Instant> oldestStaleTime() {
        return Optional.ofNullable(oldestStaleTime);
    }

    /**
     * Renders a template, which has the parameters {@code visit} and {@code model}.
     *
     * @param template below {@code src/main/jte}, without its extension
     */
    public MutableHttpResponse<?> render(String template, Object model) {
        return html(out ->
                TEMPLATES.render(template + ".jte", Map.of("visit", this, "model", model), new WriterOutput(out)));
    }

    @Override
    public MutableHttpResponse<?> errorPage(HttpStatus code, String title, String message, String advice) {
        if (isForApi()) {
            ApiException.Kind kind = code == HttpStatus.NOT_FOUND
                    ? ApiException.Kind.NOT_FOUND
                    : code.getCode() < 500 ? ApiException.Kind.USAGE : ApiException.Kind.FAILED;
            String error = ApiJson.print(new ApiException(kind, message, advice).view());
            return HttpResponse.status(code)
                    .body(error.getBytes(StandardCharsets.UTF_8))
                    .contentType(MediaType.APPLICATION_JSON);
        }
        return render("kit/problem", new ErrorPages.Shown(title, message, advice, canRenderLayout()))
                .status(code);
    }

    /** Whether the request is for the API, whose callers need errors as JSON and cannot use the sign-in page. */
    boolean isForApi() {
        return (httpRequest().getPath() + "/").startsWith("/api/");
    }

    private boolean canRenderLayout() {
        try {
            return isSignedIn() && !status().node().isEmpty();
        } catch (ApiException e) {
            return false;
        }
    }
}
