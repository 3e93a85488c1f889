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
    static final String SESSION = "__Host-owner";
    static final String BROWSER = "__Host-owners-browser";

    private static final Pattern SEALED = Pattern.compile("[\\w-]{1,1000}");
    private static final TemplateEngine TEMPLATES =
            TemplateEngine.createPrecompiled(
                    null,
                    ContentType.Html,
                    PortalRequest.class.getClassLoader(),
                    "gg.jte.generated.portal");

    private final ApiNodeSelector cluster;
    private final Instant now;
    private String session = "";
    private Optional<PortalApi.Self> self = Optional.empty();
    private Optional<WarningBanner> banner = Optional.empty();
    private @Nullable List<OwnerApi.Owned> systems;

    PortalRequest(HttpRequest<?> request, ApiNodeSelector cluster, Instant now) {
        super(request);
        this.cluster = cluster;
        this.now = now;
    }

    /**
     * Asks the cluster for the user of the session cookie.
     *
     * @throws ApiException if the cluster cannot answer
     */
    void identify() {
        String cookie = SignInForms.cookie(request(), SESSION);
        if (SEALED.matcher(cookie).matches()) {
            try {
                self = Optional.of(cluster.as(PortalApi.class, cookie, origin()).self());
                session = cookie;
            } catch (ApiException e) {
                if (!e.isForbidden()) {
                    throw e;
                }
            }
        }
    }

    private Origin origin() {
        return Origin.of(request().getRemoteAddress());
    }

    /** Returns the cluster's API, acting as the user. */
    NodeApi api() {
        return cluster.as(NodeApi.class, session, origin());
    }

    PortalApi desk() {
        return cluster.as(PortalApi.class, session, origin());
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
                .orElseThrow(() ->
                        new ApiException(
                                ApiException.Kind.NOT_FOUND,
                                "You have no such system",
                                "If it should be yours, tell the backup team"));
    }

    public PortalApi.Self self() {
        return self.orElseThrow();
    }

    /** The host at which owners sign in; empty without single sign-on. */
    public String provider() {
        return cluster.provider();
    }

    private Dates dates() {
        return self.map(PortalApi.Self::dates).orElse(Dates.ENGLISH);
    }

    /** Formats a date and time in the user's preferred style. */
    public String date(Moment at) {
        return dates().time(at, ZoneId.systemDefault());
    }

    /** Formats a date in the user's preferred style. */
    public String day(LocalDate day) {
        return dates().day(day);
    }

    /** Formats a time within a day of now as {@code 6 min ago} or {@code in 2 h}, and any other as a date. */
    public String when(Moment at) {
        return Duration.between(PageFormat.instant(at), now).abs().toDays() < 1
                ? PageFormat.when(at, now)
                : date(at);
    }

    public Recoverability sentence(HistoryView.Client history) {
        return Recoverability.of(history, today(), dates());
    }

    public CertificationLabel standing(OwnerApi.Owned system) {
        return new CertificationLabel(system, now, this::date);
    }

    /** Returns the portal's display name. */
    public String brand() {
        return cluster.name().isEmpty() ? "Backups" : "Backups at " + cluster.name();
    }

    /** The banner above the page while the sites are not in their normal state. */
    public Optional<WarningBanner> banner() {
        return banner;
    }

    /** Returns the current time in the portal's time zone. */
    public ZonedDateTime today() {
        return now.atZone(ZoneId.systemDefault());
    }

    /** Returns a field's value as a whole number, or {@code fallback} if it is not one. */
    int number(String name, int otherwise) {
        return field(name).matches("\\d{1,6}") ? Integer.parseInt(field(name)) : otherwise;
    }

    @Override
    public boolean isSignedIn() {
        return self.isPresent();
    }

    @Override
    public String csrf() {
        return self.map(PortalApi.Self::csrf).orElse("");
    }

    @Override
    public Instant now() {
        return now;
    }

    /** Renders a template, which has the parameters {@code stay} and {@code model}. */
    MutableHttpResponse<?> page(String template, Object model) {
        if (isSignedIn()) {
            banner = WarningBanner.of(new SiteStatusSummary(api().standing()), this::date);
        }
        return render(template, model);
    }

    private MutableHttpResponse<?> render(String template, Object model) {
        return html(out ->
                TEMPLATES.render(
                        template + ".jte",
                        Map.of("stay", this, "model", model),
                        new WriterOutput(out)));
    }

    /** Redirects after a write, with a message that says whether it is saved at both sites. */
    HttpResponse<?> saved(String path, String what, Saved<?> saved) {
        return done(
                path,
                what
                        + (saved.level() == Level.PROTECTED
                                ? " at both sites"
                                : ", for now at one site only"));
    }

    static HttpResponse<?> download(String name, String type, String text) {
        return HttpResponse.ok(text.getBytes(StandardCharsets.UTF_8))
                .contentType(type + "; charset=utf-8")
                .header(
                        "Content-Disposition",
                        "attachment; filename=" + name.replaceAll("[^\\w.-]", "_"));
    }

    /** Owners have no command line, so advice that names a command is replaced by a referral to the backup team. */
    @Override
    public MutableHttpResponse<?> problem(HttpStatus code, String title, String what, String next) {
        String advice =
                next.matches(".*\\bholdfast\\b.*")
                        ? "If this persists, tell the backup team."
                        : next;
        return render("problem", new ErrorPages.Shown(title, what, advice, isSignedIn()))
                .status(code);
    }
}
