package io.holdfast.node.console.admin;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.cli.forms.FormField;
import io.holdfast.node.console.actions.CommandForm;
import io.holdfast.standard.AlertResource.Via;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The form fields of each alert channel, with their labels and help texts. Pure. */
final class AlertChannelFields {
    private static final String SECRET_FIELD_KEY = "secret-file";
    private static final Pattern INVALID_VALUE_PATTERN =
            Pattern.compile("info '(\\w+)': ('.*') at position \\d+; expected (.*?)\\.?$");

    private enum Use {
        REQUIRED,
        OPTIONAL,
        FOLDED
    }

    /** @param choices the allowed values; empty for free text */
    private record Wording(String key, Use use, String label, String help, List<String> choices) {}

    private static final Wording NAME_FIELD = field("0", Use.REQUIRED, "Name", "Of your choice, such as ops.");

    private static final List<Wording> MAIL_FIELDS = List.of(
            field("to", Use.REQUIRED, "To", "One address a line."),
            field("from", Use.REQUIRED, "From", "The sender's address."),
            field(
                    "smtp",
                    Use.REQUIRED,
                    "Mail server",
                    "With its port, such as mail.example.org:587. The nodes of both sites must reach it."),
            field("user", Use.OPTIONAL, "Login", "Empty for a relay that needs none."),
            field(
                    SECRET_FIELD_KEY,
                    Use.OPTIONAL,
                    "Password",
                    "With OAuth, the client secret. Enter it again when you change the server or the login."),
            field(
                    "tls",
                    Use.OPTIONAL,
                    "Encryption",
                    "Default: implicit at port 465, else starttls. With none, there is no login.",
                    "starttls",
                    "implicit",
                    "none"),
            field(
                    "oauth-token-url",
                    Use.FOLDED,
                    "OAuth token URL",
                    "For Microsoft 365: https://login.microsoftonline.com/TENANT-ID/oauth2/v2.0/token"),
            field("oauth-client-id", Use.FOLDED, "OAuth client id", ""),
            field("oauth-scope", Use.FOLDED, "OAuth scope", "Default: that of Exchange Online."));

    private static final List<Wording> COMMON_FIELDS = List.of(
            field(
                    "severity",
                    Use.OPTIONAL,
                    "Least severity",
                    "Default: warning, which is every problem.",
                    "warning",
                    "critical"),
            field(
                    "report",
                    Use.OPTIONAL,
                    "Report",
                    "Success rates, restore tests and growth; weekly is on Mondays. Default: off.",
                    "daily",
                    "weekly",
                    "off"),
            field("report-at", Use.FOLDED, "Time of the report", "Such as 07:00 Europe/Berlin. Default: 07:00 UTC."),
            field(
                    "remind",
                    Use.FOLDED,
                    "Remind after",
                    "Problems that are still open are sent again. Such as 12h, 7d or off. Default: 1d."),
            field("group", Use.FOLDED, "Only this group", "Problems of the cluster itself are then left out."),
            field(
                    "owner",
                    Use.FOLDED,
                    "Only this owner's clients",
                    "Problems of the cluster itself are then left out."),
            field("gather", Use.FOLDED, "Collect problems for", "They are sent as one message. Default: 1m."),
            field(
                    "owners-at",
                    Use.FOLDED,
                    "Data owners may use it for",
                    "Mail domains, or the beginnings of URLs, one a line."));

    private AlertChannelFields() {}

    private static Wording field(String key, Use use, String label, String help, String... choices) {
        return new Wording(key, use, label, help, List.of(choices));
    }

    private static List<Wording> channelFields(Via via) {
        return switch (via) {
            case MAIL -> MAIL_FIELDS;
            case SLACK -> urlFields("The URL of an incoming webhook in Slack.");
            case TEAMS -> urlFields("The URL of a workflow in Teams that posts a webhook request to a channel.");
            case WEBHOOK ->
                urlFields("Each message is posted there as JSON. For a login: https://USER:PASSWORD@HOST/PATH.");
            case PROGRAM ->
                List.of(field(
                        "program",
                        Use.REQUIRED,
                        "Program",
                        "Its name in the folder data/hooks of each node. It reads the message as JSON."));
        };
    }

    private static List<Wording> urlFields(String help) {
        return List.of(field(SECRET_FIELD_KEY, Use.REQUIRED, "URL", help + " It is stored encrypted."));
    }

    /** The form of {@code alert add} or {@code alert set}, with the fields of one channel. */
    static CommandForm forChannel(CommandForm fullForm, Via via) {
        boolean edits = fullForm.spec().editsResource();
        List<CommandForm.Field> fields = Stream.of(List.of(NAME_FIELD), channelFields(via), COMMON_FIELDS)
                .flatMap(List::stream)
                .map(wording -> applyWording(findField(fullForm, wording.key()), wording, edits))
                .toList();
        return new CommandForm(fullForm.spec(), fields, fullForm.commandLine(), false, fullForm.lookupError());
    }

    /** Rewords a command's refusal to name the field's label instead of a key or option. */
    static ApiException toFormError(ApiException refusal, Via via) {
        Matcher invalid = INVALID_VALUE_PATTERN.matcher(String.valueOf(refusal.getMessage()));
        if (invalid.find()) {
            return new ApiException(
                    refusal.kind(),
                    "%s is not valid for “%s”.".formatted(invalid.group(2), label(invalid.group(1), via)),
                    "Expected " + invalid.group(3) + ".");
        }
        return refusal.next().startsWith("Use --" + SECRET_FIELD_KEY)
                ? new ApiException(
                        refusal.kind(),
                        String.valueOf(refusal.getMessage()),
                        "Fill in “" + label(SECRET_FIELD_KEY, via) + "”.")
                : refusal;
    }

    /** Returns a field's label by its key in the form or in the resource: {@code report-at} or {@code reportAt}. */
    private static String label(String key, Via via) {
        return Stream.concat(channelFields(via).stream(), COMMON_FIELDS.stream())
                .filter(field -> field.key().replace("-", "").equalsIgnoreCase(key.replace("-", "")))
                .map(Wording::label)
                .findFirst()
                .orElse(key);
    }

    private static CommandForm.Field findField(CommandForm fullForm, String key) {
        return fullForm.fields().stream()
                .filter(field -> field.input().key().equals(key))
                .findFirst()
                .orElseThrow();
    }

    private static CommandForm.Field applyWording(CommandForm.Field field, Wording wording, boolean edits) {
        FormField input = field.input();
        boolean kept = edits && wording.key().equals(SECRET_FIELD_KEY);
        return new CommandForm.Field(
                new FormField(
                        input.key(),
                        input.option(),
                        input.form(),
                        wording.label(),
                        kept ? "Leave it empty to keep it. " + wording.help() : wording.help(),
                        "",
                        wording.use() == Use.REQUIRED && !kept,
                        wording.use() == Use.FOLDED,
                        wording.choices(),
                        input.referencedType()),
                field.value(),
                field.originalValue(),
                wording.choices().isEmpty() ? field.options() : wording.choices());
    }
}
