package io.synap.server.data.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
final class ForwardingQueueTest {
    private final ForwardedPubSubMessage a = message("a", false);
    private final ForwardedPubSubMessage b = message("b", true);
    private final ForwardedPubSubMessage c = message("c", false);
    private final ForwardedPubSubMessage d = message("d", false);
    private final ForwardingQueue queueOfTwo =
            new ForwardingQueue(2L * a.message().size());
    private final DroppedChannels dropped = new DroppedChannels();

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static ForwardedPubSubMessage message(String channel, boolean sharded) {
        return new ForwardedPubSubMessage(
                new PubSubMessage(utf8(channel), utf8("text"), false, Map.of(), 1, 0, null), sharded);
    }

    @Test
    void overflowEndsTheBatchAndIsReportedBeforeTheNextMessage() throws InterruptedException {
        assertThat(queueOfTwo.add(a)).isEmpty();
        assertThat(queueOfTwo.add(b)).isEmpty();
        assertThat(queueOfTwo.pollFirst(0, dropped)).isSameAs(a);
        assertThat(dropped.isEmpty()).isTrue();

        assertThat(queueOfTwo.add(c)).isEmpty();
        assertThat(queueOfTwo.add(d)).containsExactly(b);

        assertThat(queueOfTwo.pollNext(0)).isNull();
        assertThat(queueOfTwo.pollFirst(0, dropped)).isSameAs(c);
        assertThat(dropped.toList()).containsExactly(ChannelPattern.shardChannel(utf8("b")));
        assertThat(queueOfTwo.pollNext(0)).isSameAs(d);
    }

    @Test
    void messageAboveTheCapacityIsKept() throws InterruptedException {
        ForwardedPubSubMessage large = message("x".repeat(10_000), false);
        assertThat(queueOfTwo.add(a)).isEmpty();

        assertThat(queueOfTwo.add(large)).containsExactly(a);

        assertThat(queueOfTwo.pollFirst(0, dropped)).isSameAs(large);
    }

    @Test
    void tooManyDroppedChannelsStandForAllChannels() throws InterruptedException {
        for (int i = 0; i < 5_000; i++) {
            var _ = queueOfTwo.add(message("user." + i, false));
        }

        assertThat(queueOfTwo.pollFirst(0, dropped)).isNotNull();

        assertThat(dropped.isEmpty()).isFalse();
        assertThat(dropped.toList()).isEmpty();
    }

    @Test
    void wakeUpEndsAWait() throws InterruptedException {
        queueOfTwo.wakeUp();

        assertThat(queueOfTwo.pollNext(Long.MAX_VALUE)).isNull();
    }
}
