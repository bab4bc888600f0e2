package io.synap.client.live;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.error.SynapClientException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.SubmissionPublisher;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

class LiveWarningTest {
    @Test
    void noWarningIsLoggedIfCallerHandlesTheEndOfASubscriptionWhoseShardMigrated() {
        assertThat(warnings("SHARD_MOVING", true)).isEmpty();
        assertThat(warnings("SHARD_MOVING", false)).hasSize(1);
        assertThat(warnings("NO_LEADER", true)).hasSize(1);
    }

    private static List<String> warnings(String code, boolean observesEnd) {
        List<String> logged = new ArrayList<>();
        Logger logger = Logger.getLogger(Live.class.getName());
        logger.setFilter(record -> !logged.add(record.getMessage()));
        try (SubmissionPublisher<String> publisher = new SubmissionPublisher<>(Runnable::run, 1);
                Listening listening = Live.forEach(publisher, _ -> {})) {
            if (observesEnd) {
                assertThat(listening.ended()).isNotDone();
            }
            publisher.closeExceptionally(SynapClientException.ofServer(code, "ended"));
        } finally {
            logger.setFilter(null);
        }
        return logged;
    }
}
