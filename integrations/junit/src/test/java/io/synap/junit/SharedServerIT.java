package io.synap.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.SynapClient;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;

@SynapTest
final class SharedServerIT {
    @BeforeAll
    static void store(SynapClient client) {
        client.kv().blocking().set("user", "Ann");
    }

    @Nested
    final class Inner {
        @RepeatedTest(2)
        void testsShareTheServerOfTheClass(SynapClient client) {
            assertThat(client.kv().blocking().get("user")).contains("Ann");
        }
    }
}
