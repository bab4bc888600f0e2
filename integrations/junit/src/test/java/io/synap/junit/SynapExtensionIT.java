package io.synap.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.SynapClient;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

@SynapTest
final class SynapExtensionIT {
    private static final List<SynapClient> USED = new ArrayList<>();

    @BeforeEach
    void store(SynapClient client) {
        assertThat(client.kv().blocking().get("user")).isEmpty();
        client.kv().blocking().set("user", "Ann");
        USED.add(client);
    }

    @RepeatedTest(2)
    void eachTestSharesAnEmptyServerWithItsSetUp(SynapTestServer server) {
        try (SynapClient other = SynapClient.connect(server.endpoint())) {
            assertThat(other.kv().blocking().get("user")).contains("Ann");
        }
    }

    @AfterAll
    static void clientsAreClosed() {
        assertThat(USED).isNotEmpty().noneMatch(SynapClient::isConnected);
    }

    @Nested
    @SynapTest(settings = "resp.enabled=false")
    final class WithSettings {
        @Test
        void nearestAnnotationApplies(SynapTestServer server) {
            assertThat(server.respPort()).isZero();
        }
    }
}
