package io.holdfast.portal.ledger;

import io.holdfast.common.config.PortalConfig;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class SqliteJobStatsStoreTest extends JobStatsStoreContractTest {
    @Override
    Optional<PortalConfig.MariaDb> database(Path folder) {
        return Optional.empty();
    }
}
