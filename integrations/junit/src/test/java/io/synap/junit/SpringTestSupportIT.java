package io.synap.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.SynapClient;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

@SynapTest
@SpringJUnitConfig(SpringTestSupportIT.Application.class)
final class SpringTestSupportIT {
    static final class Application {
        @Bean
        SynapClient client(Environment environment) {
            return SynapClient.connect(environment.getRequiredProperty("synap.endpoints"));
        }
    }

    @BeforeAll
    static void store(SynapClient client) {
        client.kv().blocking().set("user", "Ann");
    }

    @Nested
    final class Inner {
        @Test
        void applicationUsesTheServerOfTheTest(@Autowired SynapClient bean) {
            assertThat(bean.kv().blocking().get("user")).contains("Ann");
        }
    }

    @Nested
    @SynapTest
    final class WithOwnAnnotation {
        @Test
        void anotherClassHasAnEmptyServer(@Autowired SynapClient bean) {
            assertThat(bean.kv().blocking().get("user")).isEmpty();
        }
    }
}
