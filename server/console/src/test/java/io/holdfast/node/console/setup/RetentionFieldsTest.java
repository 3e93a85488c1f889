package io.holdfast.node.console.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.standard.Retention;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RetentionFieldsTest {
    private static RetentionFields typed(String amount, String unit, String monthly) {
        Map<String, String> form = Map.of("keep-amount", amount, "keep-unit", unit, "keep-monthly", monthly);
        return RetentionFields.fromForm(key -> form.getOrDefault(key, "")).orElseThrow();
    }

    @Test
    void aRuleThatIsShownAndSentBackStaysTheSame() {
        for (String text : List.of(
                "P35D", "PT36H", "PT90M", "PT45S", "forever", "last 1, daily 2, weekly 3, monthly 4, yearly 5")) {
            RetentionFields fields = RetentionFields.of(Retention.parse(text));
            assertThat(fields.validationError()).isEmpty();
            assertThat(fields.unitChoices()).contains(fields.unit());
            assertThat(fields.toRetention()).isEqualTo(Retention.parse(text));
        }
    }

    @Test
    void numbersMakeARule() {
        assertThat(typed(" 2 ", "weeks", "12").toRetention()).hasToString("P14D, monthly 12");
        assertThat(typed("0", "days", "12").toRetention()).hasToString("monthly 12");
        assertThat(typed("7", "years", "").toRetention()).isEqualTo(Retention.parse("7y"));
    }

    @Test
    void emptyFieldsDoNotMeanForeverAndABadNumberIsNamed() {
        assertThat(typed("", "days", "0").validationError()).contains("at least one number");
        assertThat(typed("1.5", "days", "").validationError()).startsWith("The number of days must");
        assertThat(typed("400", "years", "").validationError()).endsWith("from 0 to 300.");
        assertThat(typed("1", "days", "-1").validationError()).startsWith("Monthly must");
        assertThat(typed("1", "days", "9".repeat(30)).validationError()).startsWith("Monthly must");
    }
}
