package io.holdfast.node.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.ResourceView;
import io.holdfast.node.service.resources.ResourceService;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class StoredFormTest {
    @Test
    void theLeaderStoresWhatTheApiSendsInTheFormThatOlderNodesRead() {
        Map<String, String> typed = Map.of("retention", "4w", "rpo", "1h30m", "greenAt", "local");
        ResourceView sent = new ResourceView(new UUID(1, 1), 0, "", "", "gold", "policy", typed, null, Map.of());
        assertThat(ResourceService.validate(sent).info())
                .isEqualTo(Map.of("retention", "P28D", "rpo", "90m", "greenAt", "local"));
    }
}
