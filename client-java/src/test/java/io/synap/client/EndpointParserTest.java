package io.synap.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

final class EndpointParserTest {
    @Test
    void clientWarnsOfThePartsOfAnEndpointThatItDoesNotUse() {
        List<String> warnings = new CopyOnWriteArrayList<>();
        Logger logger = Logger.getLogger(EndpointParser.class.getName());
        logger.setFilter(line -> warnings.add(line.getMessage()));
        try {
            new ClientOptions()
                    .endpoint("ws://127.0.0.1:1/ws")
                    .endpoint("127.0.0.1:1")
                    .endpoint("https://ann:secret@127.0.0.1:1/synap?token=secret");
        } finally {
            logger.setFilter(null);
        }

        assertThat(warnings)
                .singleElement()
                .asString()
                .contains("credentials, path, query")
                .doesNotContain("secret");
    }
}
