package io.holdfast.portal;

import gg.jte.ContentType;
import gg.jte.TemplateEngine;
import gg.jte.output.WriterOutput;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Dates;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.Level;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.PortalApi;
import io.holdfast.node.api.Recoverability;
import io.holdfast.node.api.Saved;
import io.holdfast.web.model.SiteStatusSummary;
import io.holdfast.web.page.ErrorPages;
import io.holdfast.web.page.PageFormat;
import io.holdfast.web.page.PageText;
import io.holdfast.web.page.SignInForms;
import io.holdfast.web.page.WebExchange;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MutableHttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One request for a portal page: the user, and the cluster as that user sees it. Not thread-safe. */
public final class PortalRequest extends WebExchange {
    static final String SESSION_COOKIE = "__Host-owner";
    static final String BROWSER_COOKIE = "__Host-owners-browser";

    private static final Pattern SESSION_COOKIE_PATTERN = Pattern.compile("[\\w-]{1,1000}");
    private static final TemplateEngine TEMPLATES = TemplateEngine.createPrecompiled(
            null, ContentType.Html, PortalRequest.class.getClassLoader(), "gg.jte.generated.portal");

    private final ApiNodeSelector nodeSelector;
    private final Instant now;
    private String session = "";
    private Optional<PortalApi.Self> user = Optional.empty();
    private Optional<WarningBanner> banner = Optional.empty();
    private @Nullable List<OwnerApi.Owned> systems;

    PortalRequest(HttpRequest<?> request, ApiNodeSelector nodeSelector, Instant now) {
        super(request);
        this.nodeSelector = nodeSelector;
        this.now = now;
    }

    /**
     * Asks the cluster for the user of the session cookie.
     *
     * @throws ApiException if the cluster cannot answer
     */
    void authenticate() {
        String cookie = SignInForms.cookieValue(httpRequest(), SESSION_COOKIE);
        if (SESSION_COOKIE_PATTERN.matcher(cookie).matches()) {
            try {
                user = Optional.of(
                        nodeSelector.proxy(PortalApi.class, cookie, origin()).self());
                session = cookie;
            } catch (ApiException e) {
                if (!e.isForbidden()) {
                    throw e;
                }
            }
        }
    }

    private Origin origin() {
        return Origin.of(httpRequest().getRemoteAddress());
    }

    /** Returns the cluster's API, acting as the user. */
    NodeApi api() {
        return nodeSelector.proxy(NodeApi.class, session, origin());
    }

    PortalApi signInApi() {
        return nodeSelector.proxy(PortalApi.class, session, origin());
    }

    /** Returns the user's systems, fetched once per request. */
    List<OwnerApi.Owned> systems() {
        List<OwnerApi.Owned> known = systems == null ? api().systems() : systems;
        systems = known;
        return known;
    }

    /**
     * Returns one of the user's systems by id.
     *
     * @throws ApiException NOT_FOUND if the user has no such system
     */
    OwnerApi.Owned system(Object id) {
        return systems().stream()
                .filter(system -> system.id().toString().equals(id.toString()))
                .findFirst()
                .orElseThrow(() -> ApiException.notFound(
                        "You have no such system", "If it should be yours, tell the backup team"));
    }

    public PortalApi.Self user() {
        return user.orElseThrow();
    }

    /** The host at which owners sign in; empty without single sign-on. */
    public String ssoHost() {
        return nodeSelector.ssoHost();
    }

    private Dates dateStyle() {
        return user.map(PortalApi.Self::dates).orElse(Dates.ENGLISH);
    }

    /** Formats a date and time in the user's preferred style. */
    public String formatTime(Moment at) {
        return dateStyle().time(at, ZoneId.systemDefault());
    }

    /** Formats a date in the user's preferred style. */
    public String formatDay(LocalDate day) {
        return dateStyle().day(day);
    }

    /** Formats a time within a day of now as {@code 6 min ago} or {@code in 2 h}, and any other as a date. */
    public String formatRelative(Moment at) {
        return Duration.between(PageFormat.toInstant(at), now).abs().toDays() < 1
                ? PageFormat.relativeTime(at, now)
                : formatTime(at);
    }

    /** Rewords a message of the cluster for an owner. */
    public String plain(String message) {
        return PageText.withoutCommands(message, this::formatTime);
    }

    public Recoverability recoverability(HistoryView.Client history) {
        return Recoverability.of(history, zonedNow(), dateStyle());
    }

    public CertificationLabel certification(OwnerApi.Owned system) {
        return new CertificationLabel(system, now, this::formatTime);
    }

    /** Returns the portal's display name. */
    public String portalName() {
        return nodeSelector.clusterName().isEmpty() ? "Backups" : "Backups at " + nodeSelector.clusterName();
    }

    /** The banner above the page while the sites are not in their normal state. */
    public Optional<WarningBanner> banner() {
        return banner;
    }

    /** Returns the current time in the portal's time zone. */
    public ZonedDateTime zonedNow() {
        return now.atZone(ZoneId.systemDefault());
    }

    /** Returns a field's value as a whole number, or {@code fallback} if it is not one. */
    int numberField(String name, int fallback) {
        return field(name).matches("\\d{1,6}") ? Integer.parseInt(field(name)) : fallback;
    }

    @Override
    public boolean isSignedIn() {
        return user.isPresent();
    }

    @Override
    public String csrfToken() {
        return user.map(PortalApi.Self::csrf).orElse("");
    }

    @Override
    public Instant now() {
        return now;
    }

    /** Renders a template, which has the parameters {@code stay} and {@code model}. */
    MutableHttpResponse<?> render(String template, Object model) {
        if (isSignedIn()) {
            banner = WarningBanner.of(new SiteStatusSummary(api().standing()), this::formatTime);
        }
        return renderTemplate(template, model);
    }

    private MutableHttpResponse<?> renderTemplate(String template, Object model) {
        return html(out ->
                TEMPLATES.render(template + ".jte", Map.of("stay", this, "model", model), new WriterOutput(out)));
    }

    /** Redirects after a write, with a message that says whether it is saved at both sites. */
    HttpResponse<?> redirectAfterSave(String path, String message, Saved<?> saved) {
        return redirectWithToast(
                path, message + (saved.level() == Level.PROTECTED ? " at both sites" : ", for now at one site only"));
    }

    static HttpResponse<?> textAttachment(String name, String contentType, String text) {
        return HttpResponse.ok(text.getBytes(StandardCharsets.UTF_8))
                .contentType(contentType + "; charset=utf-8")
                .header("Content-Disposition", "attachment; filename=" + name.replaceAll("[^\\w.-]", "_"));
    }

    /** Owners have no command line, so advice that names a command is replaced by a referral to the backup team. */
    @Override
    public MutableHttpResponse<?> errorPage(HttpStatus code, String title, String message, String next) {
        String advice = PageText.namesCommand(next) ? "If this persists, tell the backup team." : next;
        return renderTemplate("problem", new ErrorPages.Shown(title, plain(message), advice, isSignedIn()))
                .status(code);
    }
}
