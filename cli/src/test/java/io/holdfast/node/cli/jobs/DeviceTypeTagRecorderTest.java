package io.holdfast.node.cli.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.GroupRestoreApi.DeviceResult;
import io.holdfast.node.api.GroupRestoreApi.GroupDevice;
import io.holdfast.node.api.GroupRestoreApi.GroupRestore;
import io.holdfast.node.api.GroupRestoreApi.GroupState;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.ResourceView;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DeviceTypeTagRecorderTest {
    private final List<ResourceView> clients = new ArrayList<>();
    private final List<GroupDevice> devices = new ArrayList<>();

    private static ResourceView client(int number, String group, Optional<String> tag) {
        return ResourceView.of(
                new ClientResource(
                                "d" + number,
                                Endpoint.of("10.0.0." + number, 7890),
                                Optional.empty(),
                                List.of(ClientResource.SETTINGS),
                                false,
                                "ada",
                                "main",
                                group,
                                Optional.empty(),
                                false,
                                BackupRules.NONE,
                                tag,
                                false,
                                ClientResource.DEFAULT_AWAY_LIMIT,
                                false,
                                false,
                                false)
                        .toResource(new UUID(1, number), "", Map.of("note", "stays")),
                7);
    }

    private void said(DeviceResult result, ResourceView client) {
        clients.add(client);
        devices.add(new GroupDevice(client.id(), client.name(), result, "South", "", 1, ""));
    }

    private GroupRestore job(GroupState state) {
        return new GroupRestore(
                new UUID(2, 1),
                state,
                true,
                "models",
                "houses",
                "ada",
                Moment.of(0),
                null,
                List.of(),
                List.of(),
                Map.of(),
                devices);
    }

    @Test
    void onlyUnconfirmedDevicesOfTheGroupThatStillHaveNoTagGetOne() {
        said(DeviceResult.UNCONFIRMED, client(1, "houses", Optional.empty()));
        said(DeviceResult.UNCONFIRMED, client(2, "houses", Optional.of("North")));
        said(DeviceResult.UNCONFIRMED, client(3, "suspects", Optional.empty()));
        said(DeviceResult.NO_MATCH, client(4, "houses", Optional.empty()));

        assertThat(DeviceTypeTagRecorder.withReportedTags(job(GroupState.INCOMPLETE), clients))
                .containsExactly(client(1, "houses", Optional.of("South")));
    }

    @Test
    void aJobThatMayStillHearOfTagsIsRefused() {
        assertThatThrownBy(() -> DeviceTypeTagRecorder.withReportedTags(job(GroupState.RUNNING), clients))
                .hasMessageContaining("has not ended");
    }
}
