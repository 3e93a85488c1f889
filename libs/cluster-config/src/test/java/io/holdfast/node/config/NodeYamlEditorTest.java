package io.holdfast.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

class NodeYamlEditorTest {
    @Test
    void aNodeThatTakesUpACatalogKeepsWhatPeopleHaveWritten() {
        String yaml = """
                # In rack 4.
                node: l2
                roles:
                  - backup-server
                listen:
                    host: '10.0.0.2' # eth1
                    rest: 8443
                raft:
                  electionMinMillis: 500\
                """;

        assertThat(NodeYamlEditor.withCatalogServerRole(yaml, Set.of(NodeConfig.BACKUP_SERVER_ROLE), "SE", 9873))
                .isEqualTo("""
                        # In rack 4.
                        node: l2
                        roles: [backup-server, catalog-server]
                        listen:
                            host: '10.0.0.2' # eth1
                            catalog: 9873
                            rest: 8443
                        raft:
                          electionMinMillis: 500
                        catalog:
                          name: 'SE'
                          database: sqlite
                        """);
    }

    @Test
    void onlyTheListeningHostMoves() {
        String yaml =
                "devices: ['10.0.0.2']\r\nlisten:\r\n  rest: 8443\r\n  host: %s # eth1\r\nother:\r\n  host: x\r\n";
        assertThat(NodeYamlEditor.withHost(yaml.formatted("10.0.0.2"), "fd00::7"))
                .isEqualTo(yaml.formatted("'fd00::7'"));
    }
}
