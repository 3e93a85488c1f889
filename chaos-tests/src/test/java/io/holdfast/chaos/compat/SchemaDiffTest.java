package io.holdfast.chaos.compat;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SchemaDiffTest {
    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '`', textBlock = """
                    answer;  {'a':'string'};   {'a':'string','b':'integer'};
                    answer;  {'a':'string'};   {'b':'string'};                 .a is gone
                    answer;  {'a':['string']}; {'a':['integer']};              .a[]: was string, is integer
                    answer;  {'a':'string'};   {'a':'any'};                    .a: was string, is any
                    answer;  {'a':'string'};   {'a?':'string'};                .a may now be absent
                    answer;  {'a?':'string'};  {'a':'string'};
                    answer;  {'a':'enum:X|Y'}; {'a':'enum:Y|X|Z'};
                    answer;  {'a':'enum:X|Y'}; {'a':'enum:X'};                 .a: value Y is gone
                    answer;  '#Tree';          '#Renamed';
                    answer;  '#Tree';          {'name':'string'};              .children is gone
                    request; {'a':'string'};   {'a?':'string','b=':'integer'};
                    request; {'a':'string'};   {'a':'string','b':'string'};    .b is now required
                    request; {'a?':'string'};  {'a':'string'};                 .a is now required
                    """)
    void additionsPassAndLossesAreNamed(String use, String was, String now, String expected) throws IOException {
        SchemaDiff.Types types = new SchemaDiff.Types(
                json("{'Tree':{'name':'string','children':['#Tree']}}"),
                json("{'Renamed':{'name':'string','children':['#Renamed']}}"));

        List<String> breaks = use.equals("request")
                ? types.ofRequest("", json(was), json(now))
                : types.ofAnswer("", json(was), json(now));

        assertThat(breaks).isEqualTo(expected == null ? List.of() : List.of(expected));
    }

    private static JsonNode json(String text) throws IOException {
        return Schemas.JSON.readTree(text.replace('\'', '"'));
    }
}
