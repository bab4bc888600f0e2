package io.synap.server.data.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.QueueOperation.ConfigureMode;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.server.Eventually;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.FakeCommandCall;
import io.synap.server.core.dispatch.RecordingSubscriptionSink;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSource;
import io.synap.server.core.limit.FakeHeap;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ExpirySweeper;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardTransaction;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.completion.RedriveStartListener;
import io.synap.server.testkit.TestSeed;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests subscriptions to a real queue on dedicated event loops. Publishers and other clients run on the test thread.
 */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
final class QueueSubscriptionTest {
    private static final QueueLimits LIMITS = new QueueLimits(64 * 1024, 100);

    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.NONE, 16 * 1024 * 1024));
    private final DataNode node = new DataNode(
            engine,
            null,
            new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION),
            Clock.systemUTC(),
            new SplittableRandom(1));
    private final ExpirySweeper expiry = new ExpirySweeper(node, 10, 1000);
    private final QueueService queueService = new QueueService(node.newAccessor(), LIMITS);
    private final NativeByteString queue = new NativeByteString().set("jobs");
    private final NativeByteString text = new NativeByteString();
    private final List<Loop> loops = List.of(new Loop(), new Loop());

    /** An event loop with its own shard accessor and subscription source. */
    private final class Loop {
        final EventExecutor executor = new DefaultEventExecutor();
        final ShardAccessor access = node.newAccessor();
        final QueueHandlerRegistry queues;
        final SubscriptionSource source;

        Loop() {
            CommandRegistry registry = new CommandRegistry(CommandMetricsRecorder.NONE);
            queues = RecordingSubscriptionSink.on(
                    executor,
                    () -> new QueueHandlerRegistry(
                            access, LIMITS, CommandLimits.DEFAULTS, RedriveStartListener.NONE, registry));
            source = queues.subscriptionRoutes().getFirst().source();
        }

        RecordingSubscriptionSink client(int room) {
            return new RecordingSubscriptionSink(executor, room);
        }
    }

    @BeforeEach
    void create() {
        configure(Map.of());
    }

    @AfterEach
    void close() {
        for (Loop loop : loops) {
            var _ = loop.executor.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();
        }
        expiry.close();
        engine.close();
    }

    private void configure(Map<QueueSetting, Long> settings) {
        queueService.access().refreshClockAndBudget();
        queueService.configure(queue, ConfigureMode.EITHER, settings);
    }

    private void publish(String... payloads) {
        queueService.access().refreshClockAndBudget();
        queueService.beginPublish(queue);
        for (String payload : payloads) {
            text.set(payload);
            queueService.add(text);
        }
        assertThat(queueService.publish().rejection()).isNull();
    }

    private void publish(int from, int to) {
        String[] payloads = new String[to - from];
        for (int i = from; i < to; i++) {
            payloads[i - from] = "m" + i;
        }
        publish(payloads);
    }

    private void ack(long... ids) {
        queueService.access().refreshClockAndBudget();
        queueService.beginAck(queue);
        for (long id : ids) {
            queueService.addDelivery(id, 0);
        }
        queueService.executeBatch();
    }

    private List<Long> receive(int most) {
        queueService.access().refreshClockAndBudget();
        QueueMessageCopyBuffer messages = new QueueMessageCopyBuffer(queueService);
        text.set("other");
        queueService.receive(queue, text, most, 30_000, false, messages);
        List<Long> ids = new ArrayList<>();
        for (int i = 0; i < messages.count(); i++) {
            ids.add(Long.parseLong(QueueMessageJsonWriter.id(messages.message(i))));
        }
        return ids;
    }

    private static void awaitIds(RecordingSubscriptionSink client, String... ids) {
        Eventually.until(() -> client.texts("message_id").size() >= ids.length);
        assertThat(client.texts("message_id")).containsExactly(ids);
    }

    @Test
    void consumerPrefetchIsReducedWhenJvmHeapUsageIsHigh() {
        publish(0, 30);
        RecordingSubscriptionSink client = loops.getFirst().client(100);
        try (FakeHeap heap = new FakeHeap()) {
            heap.collected(61, 0);
            client.open(loops.getFirst().source, "{'queue':'jobs','consumer':'c'}");
            Eventually.until(() -> client.texts("message_id").size() >= 10);
            assertThat(receive(1)).containsExactly(11L);
            ack(1);
            Eventually.until(() -> client.texts("message_id").contains("12"));
            assertThat(receive(1)).containsExactly(13L);
        }
    }

    @Test
    void backlogAndNewMessagesAreDelivered() {
        publish("one", "{\"a\":1}");
        RecordingSubscriptionSink client = loops.getFirst().client(100);
        client.open(loops.getFirst().source, "{'queue':'jobs','consumer':'c'}");
        awaitIds(client, "1", "2");
        publish("three");
        awaitIds(client, "1", "2", "3");
        JsonNode first = client.events().getFirst();
        assertThat(first.get("type").textValue()).isEqualTo("message");
        assertThat(first.get("receipt").textValue()).isEqualTo("1-1");
        assertThat(first.get("payload").textValue()).isEqualTo("one");
    }

    @Test
    void subscriberAtPrefetchLimitGetsNextMessageAfterAckNackOrPurge() {
        publish(0, 10);
        RecordingSubscriptionSink client = loops.getFirst().client(100);
        SubscriptionHandle subscription =
                client.open(loops.getFirst().source, "{'queue':'jobs','consumer':'c','prefetch':2}");
        awaitIds(client, "1", "2");
        ack(2);
        awaitIds(client, "1", "2", "3");
        FakeCommandCall bare = new FakeCommandCall("{'message_id':'1'}");
        client.run(() -> command(subscription, "ack", bare));
        assertThat(bare.answer()).isEqualTo("{'success':true}");
        awaitIds(client, "1", "2", "3", "4");
        client.run(() -> command(subscription, "nack", new FakeCommandCall("{'message_id':'4','requeue':false}")));
        awaitIds(client, "1", "2", "3", "4", "5");
        queueService.beginExtend(queue, 60_000);
        queueService.addDelivery(5, 1);
        queueService.executeBatch();
        queueService.purge(queue, PurgeScope.ALL);
        publish("last");
        awaitIds(client, "1", "2", "3", "4", "5", "11");
    }

    private static void command(SubscriptionHandle subscription, String name, FakeCommandCall call) {
        Objects.requireNonNull(subscription.command(name)).handler().handle(call);
    }

    @Test
    void expiredLeaseFreesAPrefetchSlot() {
        publish("a", "b");
        RecordingSubscriptionSink client = loops.getFirst().client(100);
        configure(Map.of(QueueSetting.BACKOFF_MIN_MILLIS, 60_000L));
        client.open(loops.getFirst().source, "{'queue':'jobs','consumer':'c','prefetch':1,'lease_ms':150}");
        awaitIds(client, "1", "2");
    }

    @Test
    void shortenedLeaseFreesAPrefetchSlotOnExpiry() {
        publish("a", "b");
        RecordingSubscriptionSink client = loops.getFirst().client(100);
        configure(Map.of(QueueSetting.BACKOFF_MIN_MILLIS, 60_000L));
        client.open(loops.getFirst().source, "{'queue':'jobs','consumer':'c','prefetch':1,'lease_ms':600000}");
        awaitIds(client, "1");
        queueService.beginExtend(queue, 1);
        queueService.addDelivery(1, 1);
        assertThat(queueService.executeBatch().itemError(0)).isNull();
        awaitIds(client, "1", "2");
    }

    @Test
    void noMessageIsDeliveredWithoutCredit() {
        publish(0, 5);
        RecordingSubscriptionSink client = loops.getFirst().client(0);
        client.open(loops.getFirst().source, "{'queue':'jobs'}");
        assertThat(receive(1)).containsExactly(1L);
        client.give(2);
        awaitIds(client, "2", "3");
        assertThat(receive(1)).containsExactly(4L);
        client.give(5);
        awaitIds(client, "2", "3", "5");
    }

    @Test
    void batchOptionDeliversSeveralMessagesPerFrame() {
        publish(0, 7);
        RecordingSubscriptionSink client = loops.getFirst().client(100);
        client.open(loops.getFirst().source, "{'queue':'jobs','batch':3,'prefetch':5}");
        Eventually.until(() -> client.events().size() == 2);
        assertThat(client.events().stream().map(event -> event.get("messages").size()))
                .containsExactly(3, 2);
        assertThat(client.texts("type")).containsExactly("messages", "messages");
        ack(1, 2, 3, 4);
        Eventually.until(() -> client.events().size() == 3);
        assertThat(client.events().getLast().get("messages")).hasSize(2);
    }

    @Test
    void noAckSubscriptionIsNotLimitedByPrefetch() {
        publish(0, 20);
        RecordingSubscriptionSink client = loops.getFirst().client(100);
        client.open(loops.getFirst().source, "{'queue':'jobs','no_ack':true,'prefetch':1}");
        Eventually.until(() -> client.events().size() == 20);
        assertThat(receive(1)).isEmpty();
    }

    @Test
    void messagesAreDistributedRoundRobinAmongSubscribers() {
        RecordingSubscriptionSink one = loops.getFirst().client(1000);
        RecordingSubscriptionSink two = loops.getLast().client(1000);
        one.open(loops.getFirst().source, "{'queue':'jobs','consumer':'one'}");
        two.open(loops.getLast().source, "{'queue':'jobs','consumer':'two'}");
        for (int i = 0; i < 20; i++) {
            int sent = i + 1;
            publish("m" + i);
            Eventually.until(() -> one.events().size() + two.events().size() == sent);
        }
        assertThat(one.events()).hasSize(10);
    }

    @Test
    void closeRequeuesUnackedMessagesWithoutDeadLetteringThem() {
        configure(Map.of(QueueSetting.MAX_DELIVERIES, 1L));
        publish(0, 600);
        for (int i = 0; i < 3; i++) {
            RecordingSubscriptionSink client = loops.getFirst().client(1000);
            client.open(loops.getFirst().source, "{'queue':'jobs','prefetch':600,'batch':50,'lease_ms':600000}");
            Eventually.until(() -> client.events().size() == 12);
            client.close();
        }
        List<Long> back = new ArrayList<>();
        Eventually.until(() -> {
            back.addAll(receive(600));
            return back.size() == 600;
        });
        assertThat(back).doesNotHaveDuplicates();
    }

    @Test
    void unackedMessagesOfSubscriptionClosedDuringALuaScriptAreRequeuedOnceItEnds() {
        publish("a");
        Loop loop = loops.getFirst();
        RecordingSubscriptionSink client = loop.client(100);
        client.open(loop.source, "{'queue':'jobs','prefetch':1,'lease_ms':600000}");
        awaitIds(client, "1");
        client.run(() -> loop.access.bindToEventLoop(loop.executor));

        ShardAccessor script = node.newAccessor();
        script.begin(1L << HashSlots.shardOf(queue.toArray()));
        ShardTransaction paused = script.pause();
        client.close();
        script.resume(paused);
        script.commit();

        Eventually.until(() -> receive(1).contains(1L));
    }

    @Test
    void deletingAQueueEndsItsSubscriptions() {
        publish("a");
        RecordingSubscriptionSink waiting = loops.getFirst().client(100);
        RecordingSubscriptionSink full = loops.getFirst().client(100);
        full.open(loops.getFirst().source, "{'queue':'jobs','prefetch':1}");
        awaitIds(full, "1");
        waiting.open(loops.getFirst().source, "{'queue':'jobs'}");
        queueService.delete(queue);
        Eventually.until(() -> waiting.reason() != null && full.reason() != null);
        assertThat(waiting.reason()).isEqualTo(ErrorCode.QUEUE_NOT_FOUND);
        assertThat(full.reason()).isEqualTo(ErrorCode.QUEUE_NOT_FOUND);
        assertThatThrownBy(() -> full.open(loops.getFirst().source, "{'queue':'jobs'}"))
                .isInstanceOf(SynapException.class);
    }

    @Test
    void pausedQueueDeliversOnlyAfterResume() {
        queueService.setPaused(queue, true);
        RecordingSubscriptionSink client = loops.getFirst().client(100);
        client.open(loops.getFirst().source, "{'queue':'jobs'}");
        publish("a");
        assertThat(client.events()).isEmpty();
        queueService.setPaused(queue, false);
        awaitIds(client, "1");
    }

    /**
     * Random clients subscribe, receive, settle messages in various ways or not at all, and disconnect while others
     * publish. No client exceeds its prefetch, every message is eventually acknowledged, and a final subscription still
     * gets its full prefetch, so nothing has leaked.
     */
    @Test
    void randomizedConsumersNeverExceedTheirPrefetchLimitAndLoseNoMessage() {
        long seed = TestSeed.get();
        Random random = new Random(seed);
        configure(Map.of(
                QueueSetting.BACKOFF_MIN_MILLIS,
                1L,
                QueueSetting.BACKOFF_MAX_MILLIS,
                1L,
                QueueSetting.MAX_DELIVERIES,
                60_000L));
        Set<String> acked = ConcurrentHashMap.newKeySet();
        AtomicInteger most = new AtomicInteger();
        List<RecordingSubscriptionSink> clients = new ArrayList<>();
        int published = 0;
        for (int step = 0; step < 300; step++) {
            switch (random.nextInt(6)) {
                case 0 -> clients.add(randomClient(random, acked, most));
                case 1 -> {
                    if (!clients.isEmpty()) {
                        clients.remove(random.nextInt(clients.size())).close();
                    }
                }
                default -> publish(published, published += random.nextInt(1, 20));
            }
        }
        clients.add(randomClient(new Random(seed), acked, most));
        int all = published;
        Eventually.until(() -> acked.size() == all);
        clients.forEach(RecordingSubscriptionSink::close);
        assertThat(most.get()).isLessThanOrEqualTo(0);
        publish(0, 50);
        RecordingSubscriptionSink last = loops.getFirst().client(1000);
        last.open(loops.getFirst().source, "{'queue':'jobs','prefetch':40}");
        Eventually.until(() -> last.events().size() == 40);
    }

    private RecordingSubscriptionSink randomClient(Random random, Set<String> acked, AtomicInteger most) {
        Loop loop = loops.get(random.nextInt(2));
        Random own = new Random(random.nextLong());
        int prefetch = 1 + random.nextInt(10);
        QueueService elsewhere = new QueueService(node.newAccessor(), LIMITS);
        NativeByteString name = new NativeByteString().set("jobs");
        Map<String, Long> inHand = new HashMap<>();
        RecordingSubscriptionSink client =
                new RecordingSubscriptionSink(loop.executor, Integer.MAX_VALUE / 2, event -> {
                    for (JsonNode message : event.has("messages") ? event.get("messages") : List.of(event)) {
                        inHand.put(
                                message.get("receipt").textValue(),
                                message.get("lease_deadline_ms").longValue());
                    }
                    // What the server may have given up meanwhile is in nobody's hand.
                    inHand.values().removeIf(deadline -> deadline <= System.currentTimeMillis());
                    most.accumulateAndGet(inHand.size() - prefetch, Math::max);
                    inHand.keySet()
                            .removeIf(
                                    each -> own.nextInt(3) > 0 && settle(elsewhere, name, each, own.nextInt(4), acked));
                });
        client.open(
                loop.source,
                "{'queue':'jobs','consumer':'c" + own.nextInt(3) + "','prefetch':" + prefetch + ",'batch':"
                        + (1 + own.nextInt(4)) + ",'lease_ms':" + (100 + own.nextInt(200)) + "}");
        return client;
    }

    /** Settles one delivery. Returns true if it is no longer in flight, including when its lease has expired. */
    private static boolean settle(
            QueueService queueService, NativeByteString queue, String receipt, int how, Set<String> acked) {
        queueService.access().refreshClockAndBudget();
        if (how == 0) {
            queueService.beginNack(queue, 0, null);
        } else {
            queueService.beginAck(queue);
        }
        String id = receipt.substring(0, receipt.indexOf('-'));
        queueService.addDelivery(Long.parseLong(id), Integer.parseInt(receipt.substring(id.length() + 1)));
        var outcome = queueService.executeBatch();
        if (how > 0 && outcome.itemError(0) == null) {
            acked.add(id);
        }
        return true;
    }

    @Test
    void initialCreditMayBeZeroOrIntMax() {
        publish(0, 1);
        RecordingSubscriptionSink none = loops.getFirst().client(0);
        none.open(loops.getFirst().source, "{'queue':'jobs','credit':0}");
        none.give(1);
        awaitIds(none, "1");
        RecordingSubscriptionSink much = loops.getFirst().client(1);
        much.open(loops.getFirst().source, "{'queue':'jobs','credit':2147483647}");
    }

    @Test
    void invalidSubscribeArgumentsAreRejected() {
        RecordingSubscriptionSink client = loops.getFirst().client(1);
        for (String arguments : List.of(
                "{'queue':'none'}",
                "{'queue':'jobs','prefetch':0}",
                "{'queue':'jobs','prefetch':10001}",
                "{'queue':'jobs','batch':0}",
                "{'queue':'jobs','consumer':''}",
                "{'queue':'jobs','lease_ms':0}")) {
            assertThatThrownBy(() -> client.open(loops.getFirst().source, arguments))
                    .as(arguments)
                    .isInstanceOf(SynapException.class);
        }
    }
}
