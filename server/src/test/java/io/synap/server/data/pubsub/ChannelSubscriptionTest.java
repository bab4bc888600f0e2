package io.synap.server.data.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.Eventually;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.RecordingSubscriptionSink;
import io.synap.server.core.dispatch.SubscriptionSource;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests subscriptions to a real {@link PubSubService}. The test thread publishes. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
final class ChannelSubscriptionTest {
    private final PubSubService pubSub = new PubSubService(new PubSubLimits(10, 64, 1 << 16), Clock.systemUTC(), 0);
    private final EventExecutor loop = new DefaultEventExecutor();
    private final SubscriptionSource source = RecordingSubscriptionSink.on(
            loop,
            () -> new PubSubHandlerRegistry(
                            pubSub,
                            new SlowSubscriberLimits(4, 10_000, false),
                            CommandLimits.DEFAULTS,
                            new SplittableRandom(1),
                            new CommandRegistry(CommandMetricsRecorder.NONE))
                    .subscriptionRoutes()
                    .getFirst()
                    .source());

    @AfterEach
    void stop() {
        var _ = loop.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private int publish(String channel, String... payloads) {
        int reached = 0;
        for (String payload : payloads) {
            reached += pubSub.publish(pubSub.createMessage(
                    bytes(channel), bytes(payload), payload.equals("h") ? Map.of("a", "b") : Map.of()));
        }
        // What has been handed over is there once the loop has come to this, and what it then flushes.
        RecordingSubscriptionSink.on(loop, () -> 0);
        RecordingSubscriptionSink.on(loop, () -> 0);
        return reached;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private RecordingSubscriptionSink client(int room, String arguments) {
        RecordingSubscriptionSink client = new RecordingSubscriptionSink(loop, room);
        client.open(source, arguments);
        return client;
    }

    @Test
    void payloadsAreDeliveredAsJsonTextOrBase64() {
        RecordingSubscriptionSink client = client(10, "{'channels':['a.b']}");
        assertThat(publish("a.b", "{\"x\":[1, 2]}", "plain", "h")).isEqualTo(3);
        pubSub.publish(pubSub.createMessage(bytes("a.b"), new byte[] {(byte) 0xff}, Map.of()));
        Eventually.until(() -> client.events().size() == 4);
        JsonNode first = client.events().getFirst();
        assertThat(first.get("type").textValue()).isEqualTo("message");
        assertThat(first.get("topic").textValue()).isEqualTo("a.b");
        assertThat(first.get("payload").toString()).isEqualTo("{\"x\":[1,2]}");
        assertThat(client.events().get(1).get("payload").textValue()).isEqualTo("plain");
        assertThat(client.events().get(2).get("metadata").toString()).isEqualTo("{\"a\":\"b\"}");
        assertThat(client.events().get(3).get("payload_base64").textValue()).isEqualTo("/w==");
    }

    @Test
    void untypedNumberIsAStringOnlyIfADoubleWouldChangeIt() {
        RecordingSubscriptionSink client = client(10, "{'channels':['a']}");

        pubSub.publish(pubSub.createMessage(bytes("a"), bytes("1700000000000000"), Map.of()));
        pubSub.publish(pubSub.createMessage(bytes("a"), bytes("9007199254740993"), Map.of()));
        pubSub.publish(pubSub.createMessage(bytes("a"), bytes("9007199254740993"), /* jsonString= */ false, Map.of()));

        Eventually.until(() -> client.events().size() == 3);
        assertThat(client.events())
                .map(event -> event.get("payload").toString())
                .containsExactly("1700000000000000", "\"9007199254740993\"", "9007199254740993");
    }

    @Test
    void messageMatchingSeveralPatternsIsDeliveredOnce() {
        RecordingSubscriptionSink client = client(10, "{'channels':['a.b','a.*','a.>','other']}");
        publish("a.b", "one");
        publish("a.c", "two");
        publish("b", "none");
        assertThat(client.texts("payload")).containsExactly("one", "two");
    }

    @Test
    void queueGroupDistributesMessagesEvenly() {
        List<RecordingSubscriptionSink> clients = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            clients.add(client(100, "{'channels':['jobs'],'group':'g'}"));
        }
        for (int i = 0; i < 30; i++) {
            assertThat(publish("jobs", "m")).isEqualTo(1);
        }
        clients.forEach(each -> assertThat(each.events()).hasSize(10));
    }

    @Test
    void messagesAreBufferedInOrderUnderBackpressure() {
        RecordingSubscriptionSink client = client(1, "{'channels':['a']}");
        publish("a", "1", "2", "3");
        assertThat(client.texts("payload")).containsExactly("1");
        client.give(1);
        publish("a", "4");
        client.give(10);
        publish("a", "5");
        assertThat(client.texts("payload")).containsExactly("1", "2", "3", "4", "5");
    }

    @Test
    void subscriptionEndsWithASlowConsumerErrorWhenItsBacklogOverflows() {
        RecordingSubscriptionSink client = client(0, "{'channels':['a']}");
        publish("a", "1", "2", "3", "4");
        assertThat(client.reason()).isNull();
        publish("a", "5");
        assertThat(client.reason()).isEqualTo(ErrorCode.SLOW_CONSUMER);
        assertThat(pubSub.subscriptionCount()).isZero();
        assertThat(pubSub.slowConsumerCount()).isEqualTo(1);
    }

    @Test
    void subscriberOverTheBufferByteLimitIsDropped() {
        RecordingSubscriptionSink client = client(0, "{'channels':['a']}");
        publish("a", "x".repeat(6_000), "y".repeat(6_000));
        assertThat(client.reason()).isEqualTo(ErrorCode.SLOW_CONSUMER);
    }

    @Test
    void dropOldestPolicyReplacesDroppedMessagesWithAGapEvent() {
        RecordingSubscriptionSink client = client(1, "{'channels':['a'],'policy':'drop-oldest','buffer':2}");
        publish("a", "1", "2", "3", "4", "5");
        client.give(10);
        publish("a", "6");
        assertThat(client.texts("type")).containsExactly("message", "gap", "message", "message", "message");
        assertThat(client.texts("payload")).containsExactly("1", "4", "5", "6");
        assertThat(client.texts("dropped")).containsExactly("2");
        assertThat(pubSub.droppedCount(MessageDropReason.SUBSCRIBER_BUFFER)).isEqualTo(2);
    }

    /** The subscriber drops its whole buffer and then regains credit. The queue group must not skip it forever. */
    @Test
    void queueGroupResumesDeliveryToARecoveredSlowSubscriber() {
        RecordingSubscriptionSink slow = client(0, "{'channels':['a'],'group':'g','policy':'drop-oldest','buffer':1}");
        publish("a", "x".repeat(12_000));
        slow.give(10);
        client(10, "{'channels':['a'],'group':'g'}");
        publish("a", "1", "2", "3", "4");
        assertThat(slow.texts("type")).containsExactly("gap", "message", "message");
    }

    @Test
    void rejectedSubscribeLeaksNoSubscriptions() {
        RecordingSubscriptionSink client = new RecordingSubscriptionSink(loop, 10);
        for (String arguments : List.of(
                "{}",
                "{'channels':[]}",
                "{'channels':['']}",
                "{'channels':['a','b.>.c']}",
                "{'channels':['a'],'policy':'x'}",
                "{'channels':['a'],'buffer':5}",
                "{'channels':['1','2','3','4','5','6','7','8','9','10','11']}")) {
            assertThatThrownBy(() -> client.open(source, arguments))
                    .as(arguments)
                    .isInstanceOf(SynapException.class);
        }
        assertThat(pubSub.subscriptionCount()).isZero();
        client.open(source, "{'channels':'one'}");
        client.close();
        client.close();
        assertThat(pubSub.subscriptionCount()).isZero();
    }
}
