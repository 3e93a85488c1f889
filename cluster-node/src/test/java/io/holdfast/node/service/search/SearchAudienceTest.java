package io.holdfast.node.service.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.FindApi.Search;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.OperatorResource;
import io.holdfast.standard.Rights;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class SearchAudienceTest {
    private static final Search SEARCH = new Search("dismissal", false, null, null, 50);

    private final TestCluster cluster = TestCluster.create();

    private SearchAudience audience(String critsOwner, String othersOwner, Search search) {
        for (String operator : List.of("olga", "oskar")) {
            cluster.put(new OperatorResource(operator, "2038-12-17T19:00:00Z", "init", Rights.ADMINISTRATOR)
                    .toResource(UUID.randomUUID()));
        }
        cluster.set(TestCluster.CRIT, Map.of("owner", critsOwner))
                .set(TestCluster.NONCRIT, Map.of("owner", othersOwner));
        return SearchAudience.of(
                cluster.state(), StateQueries.of(cluster.state()).clients(), search);
    }

    @Test
    void anotherOwnersAgentDoesNotSeeThePattern() {
        SearchAudience audience = audience("olga", "finance", SEARCH);

        assertThat(audience.asked()).extracting(Client::id).containsExactly(TestCluster.CRIT);
        assertThat(audience.withheld()).extracting(Client::id).containsExactly(TestCluster.NONCRIT);
    }

    @Test
    void ofTwoDataOwnersNeitherIsAsked() {
        assertThat(audience("sales", "finance", SEARCH).asked()).isEmpty();
    }

    @Test
    void operatorsCountAsOneOwner() {
        assertThat(audience("olga", "oskar", SEARCH).asked()).hasSize(2);
    }

    @Test
    void theOnlyOwnerIsAsked() {
        assertThat(audience("finance", "finance", SEARCH).asked()).hasSize(2);
    }

    @Test
    void aNamedOwnerIsAskedAlone() {
        SearchAudience audience = audience("olga", "finance", SEARCH.of("finance", false));

        assertThat(audience.asked()).extracting(Client::id).containsExactly(TestCluster.NONCRIT);
        assertThat(audience.withheld()).isEmpty();
    }

    @Test
    void aMisspeltOwnerIsNoEmptyResult() {
        assertThatThrownBy(() -> audience("olga", "finance", SEARCH.of("finnace", false)))
                .hasMessageContaining("belongs to finnace");
    }

    @Test
    void allOwnersAreAskedOnRequest() {
        assertThat(audience("sales", "finance", SEARCH.of(null, true)).asked()).hasSize(2);
    }
}
