package io.holdfast.node.console.actions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.forms.CommandFormSpec;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.standard.Rights;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class CommandFormTest {
    private static final CommandFormSpec SET =
            CommandFormSpec.find("client set").orElseThrow();
    private static final ResourceView DB1 = ResourceView.of(
            EditableResourceType.CLIENT.toResource(
                    new UUID(1, 1),
                    "db1",
                    Map.of(
                            "address",
                            "db1:3456",
                            "source",
                            "/etc\n/srv",
                            "owner",
                            "ada",
                            "group",
                            "all",
                            "critical",
                            "true",
                            "bandwidth",
                            "1MB"),
                    "",
                    Optional.empty()),
            1);

    private static CommandForm form(CommandFormSpec command, Map<String, String> values) {
        return CommandForm.of(
                command, values, type -> type.equals("group") ? List.of("all", "gold") : List.of(), _ -> List.of(DB1));
    }

    @Test
    void onlyWhatWasChangedIsSet() {
        Map<String, String> sent = new HashMap<>();
        for (CommandForm.Field field : form(SET, Map.of("0", "db1")).fields()) {
            sent.put(field.input().key(), field.value().replace("\n", "\r\n"));
            sent.put(CommandForm.ORIGINAL_PREFIX + field.input().key(), field.originalValue());
        }
        assertThat(sent).containsEntry("source", "/etc\r\n/srv");
        sent.remove("critical");
        sent.put("group", "gold");
        assertThat(CommandForm.commandLine(SET, CommandForm.changedValues(SET, key -> sent.getOrDefault(key, ""))))
                .isEqualTo("holdfast client set db1 --critical '' --group gold");
    }

    @Test
    void aLinkHidesNothingAndFillsInNoSecret() {
        assertThat(form(SET, Map.of("0", "db1", "retired", "true", "bandwidth", ""))
                        .sectionFields(false))
                .extracting(f -> f.input().key())
                .contains("retired", "bandwidth")
                .doesNotContain("run-before");
        CommandForm site =
                form(CommandFormSpec.find("site add").orElseThrow(), Map.of("passphrase-file", "correct horse"));
        assertThat(site.toString()).doesNotContain("horse");
        assertThat(site.previewFieldKeys()).contains("host").doesNotContain("passphrase");
    }

    @Test
    void itOpensWhileNobodyAnswers() {
        CommandForm form = CommandForm.of(
                SET,
                Map.of("0", "db1"),
                _ -> {
                    throw new ApiException(ApiException.Kind.UNAVAILABLE, "No record.", "");
                },
                _ -> List.of());
        assertThat(form.lookupError()).isEqualTo("No record.");
        assertThat(form.fields()).isNotEmpty().noneMatch(CommandForm.Field::isDropdown);
    }

    @Test
    void onlyACommandThatInvitesHasALineToPaste() {
        String text = "Paste this:\n\n  echo 'x' | holdfast join\n\nSaved.\n";
        assertThat(CommandRunView.splitOutput(text, true))
                .extracting(CommandRunView.Part::text, CommandRunView.Part::isJoinCommand)
                .containsExactly(
                        tuple("Paste this:", false), tuple("echo 'x' | holdfast join", true), tuple("Saved.", false));
        assertThat(CommandRunView.splitOutput(text, false)).noneMatch(CommandRunView.Part::isJoinCommand);
    }

    @Test
    void rolesAreTickedAndThoseWithAScopeAreTyped() {
        RolesField sent = RolesField.of(List.of("viewer", "dr-operator", " restore-operator:group=web , nobody", ""));
        assertThat(sent.toArgument()).isEqualTo("viewer,dr-operator,restore-operator:group=web,nobody");
        assertThat(Rights.Role.values())
                .filteredOn(sent::isChecked)
                .containsExactly(Rights.Role.VIEWER, Rights.Role.DR_OPERATOR);
        assertThat(sent.scopedRoles()).isEqualTo("restore-operator:group=web,nobody");
    }
}
