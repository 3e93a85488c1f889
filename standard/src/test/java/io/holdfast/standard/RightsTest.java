package io.holdfast.standard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RightsTest {
    @Test
    void rightsRoundTripWhateverANameHolds() {
        Rights rights =
                new Rights(List.of(new Rights.Held(Rights.Role.VIEWER, Rights.Scope.GROUP, "a%2C,administrator")));
        assertThat(Rights.parse(rights.toString())).isEqualTo(rights);
        assertThat(Rights.parse(Rights.NONE.toString())).isEqualTo(Rights.NONE);
        assertThat(Rights.parse("dr-operator:domain=North Africa, viewer").title())
                .isEqualTo("viewer, DR operator of domain North Africa");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "root", "viewer,", "viewer:", "viewer:group=", "viewer:client=a", "viewer:group=a\nb"})
    void whatIsNotUnderstoodIsRefused(String text) {
        assertThatThrownBy(() -> Rights.parse(text)).isInstanceOf(FormatException.class);
    }

    @Test
    void aScopeGivesItsClientsAndNothingOfTheCluster() {
        Rights rights = Rights.parse("administrator:group=web");
        assertThat(rights.may(Permission.EXPIRE, "", "web")).isTrue();
        assertThat(rights.may(Permission.VIEW, "web", "db")).isFalse();
        assertThat(rights.may(Permission.VIEW)).isFalse();
        assertThat(rights.maySomewhere(Permission.MOVE)).isFalse();
        assertThat(rights.isAdministrator()).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "administrator|viewer,dr-operator|true",
                "dr-operator|restore-operator:group=a|true",
                "viewer:group=a|viewer|false",
                "viewer:group=a|viewer:domain=a|false",
                "viewer,restore-operator:group=a|restore-operator:group=b|false",
                "backup-operator,dr-operator,security-officer|administrator|false"
            })
    void oneCoversAnotherThatAllowsNoMore(String one, String other, boolean covers) {
        assertThat(Rights.parse(one).covers(Rights.parse(other))).isEqualTo(covers);
    }
}
