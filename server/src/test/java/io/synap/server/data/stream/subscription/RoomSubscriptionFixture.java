package io.synap.server.data.stream.subscription;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.replication.NodePersistence;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.FakeCommandCall;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.dispatch.SubscriptionSource;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.presence.PresenceFanOutRegistry;
import io.synap.server.data.presence.PresenceLimits;
import io.synap.server.data.presence.PresenceService;
import io.synap.server.data.stream.RoomSubscriberCounts;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.StreamService;
import io.synap.server.data.stream.event.StreamServiceAdapter;
import io.synap.server.data.topic.TopicLimits;
import io.synap.server.data.topic.TopicService;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Live rooms on one event loop with subscribers in memory, and a writer on the test's thread. Confined to that thread, but for
 * what runs {@link #on} the loop.
 */
final class RoomSubscriptionFixture implements AutoCloseable {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    static final long GRACE_MILLIS = 1_000;

    final DefaultEventExecutor loop = new DefaultEventExecutor();
    final RoomSubscriberCounts subscriberCounts = new RoomSubscriberCounts();
    final AtomicLong graceClock = new AtomicLong();
    final PresenceService presence;
    final DataNode node;
    private final StorageEngine engine;
    private final @Nullable NodePersistence kept;
    private final RoomSubscriptionSource source;
    private final TopicSubscriptionSource topics;
    final TopicService topicWriter;
    private final StreamService writer;
    private final NativeByteString name = new NativeByteString();
    private final NativeByteString value = new NativeByteString();

    RoomSubscriptionFixture() {
        this(newEngine(), null);
    }

    RoomSubscriptionFixture(StorageEngine engine, @Nullable NodePersistence kept) {
        this.engine = engine;
        this.kept = kept;
        node = new DataNode(
                engine,
                kept == null ? null : kept.log(),
                new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION),
                Clock.systemUTC(),
                new SplittableRandom(1));
        presence =
                new PresenceService(new PresenceLimits(GRACE_MILLIS, 20_000, 10), Clock.systemUTC(), graceClock::get);
        StreamService streamService = new StreamService(node.newAccessor(), 1 << 20);
        TopicService topicCommands = new TopicService(streamService.access(), TopicLimits.DEFAULTS);
        StreamServiceAdapter adapter = new StreamServiceAdapter(
                streamService, topicCommands, StreamLimits.DEFAULTS, CommandLimits.DEFAULTS, engine);
        source = new RoomSubscriptionSource(
                adapter,
                new RoomSubscriptionContext(subscriberCounts, presence, room -> RoomSubscriptionContext.UNBOUNDED),
                new PresenceFanOutRegistry(presence));
        topics = new TopicSubscriptionSource(source, topicCommands);
        writer = new StreamService(node.newAccessor(), 1 << 20);
        topicWriter = new TopicService(writer.access(), TopicLimits.DEFAULTS);
    }

    static StorageEngine newEngine() {
        return new StorageEngine(new EngineOptions(42, LruLfuMode.NONE, 1 << 20));
    }

    @Override
    public void close() {
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
        try (engine) {
            if (kept != null) {
                kept.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    // The writer.

    private ShardAccessor access() {
        writer.access().refreshClockAndBudget();
        return writer.access();
    }

    private OperationOutcome done(OperationOutcome outcome) {
        access().endBatch();
        access().discardAwaitedPosition();
        return OperationOutcomes.checked(outcome);
    }

    void create(String room, long eventsMax, boolean compacted) {
        access();
        name.set(room);
        done(writer.configure(
                name, Mode.EITHER, new Settings(eventsMax == 0 ? null : eventsMax, null, null, compacted)));
    }

    /** Appends so many events, which say their number; returns the offset of the last. */
    long append(String room, int count, @Nullable String key) {
        access();
        name.set(room);
        writer.beginAppend(name, true);
        for (int i = 0; i < count; i++) {
            writer.beginEvent();
            value.set("made");
            writer.field(StreamEventFieldFormat.EVENT, value);
            if (key != null) {
                value.set(key);
                writer.field(StreamEventFieldFormat.KEY, value);
            }
        }
        OperationOutcome outcome = done(writer.append(ShardAccessor.noSink()));
        return outcome.itemNumber(count - 1);
    }

    long trim(String room, long before) {
        access();
        name.set(room);
        return done(writer.trim(name, new Trim(Trim.By.OFFSET, false, before, 0, 0)))
                .number();
    }

    /** Removes one event by itself; false when it is not there. */
    boolean remove(String room, long offset) {
        access();
        name.set(room);
        EventId id;
        var lockedRoom = writer.lockAndFindRoom(name);
        try {
            long event = lockedRoom == null ? 0 : lockedRoom.event(offset);
            if (event == 0) {
                return false;
            }
            id = new EventId(
                    EventId.Kind.EXPLICIT, StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event));
        } finally {
            writer.unlock();
        }
        return done(writer.remove(name, List.of(id))).number() == 1;
    }

    void delete(String room) {
        access();
        name.set(room);
        done(writer.delete(name));
    }

    long nextOffset(String room) {
        name.set(room);
        var lockedRoom = writer.lockAndFindRoom(name);
        try {
            return lockedRoom == null ? -1 : lockedRoom.nextOffset();
        } finally {
            writer.unlock();
        }
    }

    // Subscribers.

    /** Runs something on the loop. */
    <T extends @Nullable Object> T on(Callable<T> action) {
        try {
            return loop.submit(action).get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SynapException known) {
                throw known;
            }
            throw new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Waits until the loop has done all that there was to do. */
    void settle() {
        for (int i = 0; i < 3; i++) {
            on(() -> null);
        }
    }

    Subscriber subscribe(String json, int room) {
        return subscribe(json, room, false);
    }

    /** Subscribes to a room with arguments as JSON with single quotes, and begins. */
    Subscriber subscribe(String json, int room, boolean published) {
        return subscribe(published ? source.compat() : source.standard(), json, room);
    }

    /** Subscribes to a topic. */
    Subscriber subscribeToTopic(String json, int room) {
        return subscribe(topics, json, room);
    }

    private Subscriber subscribe(SubscriptionSource to, String json, int room) {
        Subscriber subscriber = new Subscriber(room);
        on(() -> {
            subscriber.begin(to, json.replace('\'', '"'));
            return null;
        });
        return subscriber;
    }

    /** A client in memory, which takes what it is sent as long as it has capacity. Confined to the loop. */
    final class Subscriber implements SubscriptionSink {
        final List<JsonNode> events = new ArrayList<>();
        /** What was let go at once, or when a log position is synced. */
        final List<Long> flushes = new ArrayList<>();

        JsonNode told = MAPPER.createObjectNode();

        @Nullable
        SynapException ended;

        private @Nullable SubscriptionHandle subscription;
        private int room;
        /** Whether events are only counted. */
        boolean counting;

        long count;
        long bytes;

        /** Runs on the loop after each flush. */
        Runnable onFlush = () -> {};

        Subscriber(int room) {
            this.room = room;
        }

        private void begin(SubscriptionSource from, String json) throws IOException {
            FakeCommandCall call = new FakeCommandCall(json);
            SubscriptionHandle handle = from.open(call, this);
            subscription = handle;
            JsonResultEncoder out = new JsonResultEncoder(64);
            out.beginObject();
            handle.describe(out);
            out.endObject();
            told = MAPPER.readTree(out.toArray());
            handle.resume();
        }

        /** From any thread: gives more room. */
        void give(int more) {
            on(() -> {
                room += more;
                SubscriptionHandle open = subscription;
                if (open != null) {
                    open.resume();
                }
                return null;
            });
        }

        void leaveNow() {
            Objects.requireNonNull(subscription).close();
        }

        /** From any thread: the client leaves. */
        void leave() {
            on(() -> {
                leaveNow();
                return null;
            });
        }

        /** From any thread: what was sent by now. */
        List<JsonNode> sent() {
            return on(() -> List.copyOf(events));
        }

        /** From any thread: type and offset of each. */
        List<String> seen() {
            return sent().stream()
                    .map(each -> switch (each.get("type").asText()) {
                        case "event" -> each.get("offset").asText();
                        case "gap" -> "gap " + each.get("from") + "-" + each.get("to");
                        case "join", "leave" ->
                            each.get("type").asText() + " " + each.get("member").asText() + " " + each.get("members");
                        default -> each.get("type").asText();
                    })
                    .toList();
        }

        String cursor() {
            List<JsonNode> sent = sent();
            for (int i = sent.size() - 1; i >= 0; i--) {
                if (sent.get(i).has("cursor")) {
                    return sent.get(i).get("cursor").asText();
                }
            }
            return told.get("cursor").asText();
        }

        @Override
        public EventExecutor loop() {
            return loop;
        }

        @Override
        public int capacity() {
            return room;
        }

        @Override
        public void send(SubscriptionEvent event) {
            if (event.credit() > room) {
                throw new IllegalStateException("sent without room");
            }
            room -= event.credit();
            count++;
            if (counting) {
                bytes += event.json().length;
                return;
            }
            try {
                events.add(MAPPER.readTree("{" + new String(event.json(), StandardCharsets.UTF_8) + "}"));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void flush(long awaitedPosition) {
            if (!counting) {
                flushes.add(awaitedPosition);
            }
            onFlush.run();
        }

        @Override
        public void end(SynapException reason) {
            ended = reason;
        }
    }
}
