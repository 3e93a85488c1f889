package io.holdfast.web.page;

import io.holdfast.web.http.BrowserConnectionLimiter;
import io.micronaut.context.event.BeanCreatedEvent;
import io.micronaut.context.event.BeanCreatedEventListener;
import io.micronaut.core.annotation.Order;
import io.micronaut.core.convert.ArgumentConversionContext;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.RequestFilter;
import io.micronaut.http.annotation.ResponseFilter;
import io.micronaut.http.bind.binders.PostponedRequestArgumentBinder;
import io.micronaut.http.bind.binders.TypedRequestArgumentBinder;
import io.micronaut.http.server.netty.NettyServerCustomizer;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.time.InstantSource;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates each request of a browser and checks it for cross-site forgery, before a page sees it. The console and the portal each
 * declare a subclass of this and of its nested classes as beans.
 */
public abstract class AuthFilter<E extends WebExchange> {
    private static final String EXCHANGE_ATTRIBUTE = "holdfast.exchange";
    private static final String FORM_ATTRIBUTE = "holdfast.form";

    private final Class<E> exchangeType;
    private final RepeatedForms repeatedForms;

    protected AuthFilter(Class<E> exchangeType, InstantSource clock) {
        this.repeatedForms = new RepeatedForms(clock);
        this.exchangeType = exchangeType;
    }

    /** Returns the exchange of a request that has reached the filter. */
    public static <E extends WebExchange> Optional<E> exchange(HttpRequest<?> request, Class<E> exchangeType) {
        return request.getAttribute(EXCHANGE_ATTRIBUTE, exchangeType);
    }

    protected abstract E createExchange(HttpRequest<?> request);

    /** Returns a refusal, or empty if the body may be read. */
    protected abstract Optional<HttpResponse<?>> admit(E exchange);

    /** Returns a redirect to send instead of a page that needs a session. */
    protected Optional<HttpResponse<?>> redirect(E exchange) {
        return Optional.empty();
    }

    /** Called before the response is sent. */
    protected void finish(E exchange) {}

    /** Runs before any of the body is buffered. */
    @RequestFilter
    @Order(1)
    @ExecuteOn(TaskExecutors.BLOCKING)
    public Optional<HttpResponse<?>> checkHeaders(HttpRequest<?> request) {
        E exchange = createExchange(request);
        request.setAttribute(EXCHANGE_ATTRIBUTE, exchange);
        return exchange.isCrossSite() ? Optional.of(exchange.rejectCrossSite()) : admit(exchange);
    }

    /** Reads the form, checks its CSRF token, and answers a repeat of it. */
    @RequestFilter
    @Order(2)
    @ExecuteOn(TaskExecutors.BLOCKING)
    public Optional<HttpResponse<?>> checkBody(HttpRequest<?> request, @Body byte @Nullable [] body) {
        E exchange = exchange(request, exchangeType).orElseThrow();
        exchange.parseBody(body == null ? new byte[0] : body);
        if (exchange.isPublicRoute()) {
            return Optional.empty();
        }
        if (exchange.isReadOnly()) {
            return redirect(exchange);
        }
        return exchange.checkCsrfToken().or(() -> {
            var form = new RepeatedForms.Submission(exchange.csrfToken(), exchange.pathAndQuery(), exchange.body());
            request.setAttribute(FORM_ATTRIBUTE, form);
            return repeatedForms.begin(form);
        });
    }

    @ResponseFilter
    @Order(0)
    public void addSecurityHeaders(HttpRequest<?> request, MutableHttpResponse<?> response) {
        exchange(request, exchangeType).ifPresent(this::finish);
        exchange(request, exchangeType)
                .filter(page -> page.isSignedIn() && page.isReadOnly() && !page.isRefresh())
                .filter(_ -> response.getContentType()
                        .filter(MediaType.TEXT_HTML_TYPE::matches)
                        .isPresent())
                .ifPresent(page -> repeatedForms.onPageSent(page.csrfToken()));
        request.getAttribute(FORM_ATTRIBUTE, RepeatedForms.Submission.class)
                .ifPresent(form -> repeatedForms.end(form, response));
        WebExchange.addSecurityHeaders(response);
    }

    /** Passes the exchange to controller methods. */
    public interface ExchangeBinder<T extends WebExchange>
            extends TypedRequestArgumentBinder<T>, PostponedRequestArgumentBinder<T> {
        @Override
        default BindingResult<T> bind(ArgumentConversionContext<T> context, HttpRequest<?> request) {
            return () -> exchange(request, argumentType().getType());
        }
    }

    /** Installs the limits on browsers' connections. */
    public abstract static class LimitsInstaller implements BeanCreatedEventListener<NettyServerCustomizer.Registry> {
        @Override
        public NettyServerCustomizer.Registry onCreated(BeanCreatedEvent<NettyServerCustomizer.Registry> event) {
            event.getBean().register(new BrowserConnectionLimiter());
            return event.getBean();
        }
    }
}
