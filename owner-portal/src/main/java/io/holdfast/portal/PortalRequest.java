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

    /** Asks the cluster whose cookie has come. @throws ApiException when it does not say */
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

    /** The cluster, asked as the person. */
    NodeApi api() {
        return cluster.as(NodeApi.class, session, origin());
    }

    /** Where people sign in and out. */
    PortalApi desk() {
        return cluster.as(PortalApi.class, session, origin());
    }

    /** The person's systems, as they were when this request first asked. */
    List<OwnerApi.Owned> systems() {
        List<OwnerApi.Owned> known = systems == null ? api().systems() : systems;
        systems = known;
        return known;
    }

    /** One of them, by its id. @throws ApiException NOT_FOUND for any other */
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

    /** The signed-in user. */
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

    /** Day and time, as the person wants them. */
    public String date(Moment at) {
        return dates().time(at, ZoneId.systemDefault());
    }

    /** The same of a day. */
    public String day(LocalDate day) {
        return dates().day(day);
    }

    /** Within a day {@code 6 min ago} or {@code in 2 h}, else its date. */
    public String when(Moment at) {
        return Duration.between(PageFormat.instant(at), now).abs().toDays() < 1
                ? PageFormat.when(at, now)
                : date(at);
    }

    /** What a system can be restored to. */
    public Recoverability sentence(HistoryView.Client history) {
        return Recoverability.of(history, today(), dates());
    }

    /** How it is certified. */
    public CertificationLabel standing(OwnerApi.Owned system) {
        return new CertificationLabel(system, now, this::date);
    }

    /** What the portal is called on its pages. */
    public String brand() {
        return cluster.name().isEmpty() ? "Backups" : "Backups at " + cluster.name();
    }

    /** The banner above the page while the sites are not in their normal state. */
    public Optional<WarningBanner> banner() {
        return banner;
    }

    /** The present, in the portal's time zone. */
    public ZonedDateTime today() {
        return now.atZone(ZoneId.systemDefault());
    }

    /** A field that is a whole number; {@code otherwise} for anything else. */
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

    /** Sends the browser on after a write, and says where that is kept. */
    HttpResponse<?> saved(String path, String what, Saved<?> saved) {
        return done(
                path,
                what
                        + (saved.level() == Level.PROTECTED
                                ? " at both sites"
                                : ", for now at one site only"));
    }

    /** A file to be kept. */
    static HttpResponse<?> download(String name, String type, String text) {
        return HttpResponse.ok(text.getBytes(StandardCharsets.UTF_8))
                .contentType(type + "; charset=utf-8")
                .header(
                        "Content-Disposition",
                        "attachment; filename=" + name.replaceAll("[^\\w.-]", "_"));
    }

    /** An owner has no command line: where the cluster names a command, the backup team is named. */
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
