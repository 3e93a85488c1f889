package io.holdfast.node.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.ApiException;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.wire.RemoteException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CatalogResponsesTest {
    private static final Endpoint SILENT = Endpoint.of("10.0.0.1", 9873);
    private static final Endpoint WELL = Endpoint.of("10.0.0.2", 9873);

    private static CatalogResponses<String> ask(Endpoint... servers) {
        return CatalogResponses.queryAll(List.of(servers), server -> {
            if (server.equals(SILENT)) {
                throw new RemoteException.Unavailable("refused", null);
            }
            return List.of("row");
        });
    }

    @Test
    void aSilentCatalogHidesNothingOfTheOthers() {
        assertThat(ask(SILENT, WELL).requireAny()).containsExactly("row");
    }

    @Test
    void aPartNeverPassesForTheWhole() {
        assertThat(ask(WELL).requireAll()).containsExactly("row");
        assertThatThrownBy(ask(WELL, SILENT)::requireAll).hasMessage("Catalog 10.0.0.1:9873 did not answer: refused");
    }

    @Test
    void aPartHasAllPiecesOfItsClientsAndASilentCatalogIsAskedOnce() {
        List<UUID> clients = Stream.generate(UUID::randomUUID).limit(5).toList();
        List<Endpoint> asked = new ArrayList<>();
        List<List<UUID>> parts = new ArrayList<>();
        CatalogResponses.<UUID>inBatches(
                        List.of(SILENT, WELL),
                        clients,
                        client -> server -> {
                            asked.add(server);
                            if (server.equals(SILENT)) {
                                throw new RemoteException.Unknown("no answer", null);
                            }
                            return List.of(client, client);
                        },
                        3)
                .forEachRemaining(parts::add);
        assertThat(parts).extracting(List::size).containsExactly(4, 4, 2);
        assertThat(parts.stream().flatMap(part -> part.stream().distinct())).isEqualTo(clients);
        assertThat(asked).containsOnlyOnce(SILENT);
    }

    @Test
    void silenceIsNoEmptyList() {
        assertThatThrownBy(ask(SILENT)::requireAny).isInstanceOf(ApiException.class);
    }
}
