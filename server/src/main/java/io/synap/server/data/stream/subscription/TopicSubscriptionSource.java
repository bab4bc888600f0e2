package io.synap.server.data.stream.subscription;

import com.fasterxml.jackson.databind.JsonNode;
import io.netty.util.concurrent.EventExecutor;
import io.synap.engine.topic.TopicState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.NotFoundMessages;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.dispatch.SubscriptionSource;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.event.RoomIdentity;
import io.synap.server.data.stream.event.StreamPageStart;
import io.synap.server.data.topic.TopicDescriptors;
import io.synap.server.data.topic.TopicService;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Opens subscriptions to all partitions of a topic or to some of them. Confined to one event loop. {@code topic.subscribe {topic, partitions?: [number, …], from?, cursors?: {"partition": cursor, …}}}.
 */
public final class TopicSubscriptionSource implements SubscriptionSource {
    /** How often a subscription to all partitions looks for added ones. */
    private static final long DISCOVERY_MILLIS = 1000;

    private final RoomSubscriptionSource rooms;
    private final TopicService topics;
    private final NativeByteString name = new NativeByteString();

    /** Created when first needed. */
    private @Nullable RemotePartitionPoller poller;

    public TopicSubscriptionSource(RoomSubscriptionSource rooms, TopicService topics) {
        this.rooms = rooms;
        this.topics = topics;
    }

    @Override
    public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        call.key(name, TopicDescriptors.TOPIC.name());
        call.setMetricSubject(name);
        TopicState topic = topics.requireTopic(Bytes.of(name.toArray()));
        JsonObjectReader arguments = call.payload();
        JsonObjectReader cursors = JsonObjectReader.of(arguments.find("cursors"));
        SubscriptionStartPosition start =
                SubscriptionStartPosition.read(arguments, StreamDescriptors.FROM.name(), topics.access());
        MultiPartitionSubscription subscription =
                new MultiPartitionSubscription(RoomIdentity.text(topic.name().toArray()), sink);
        List<Integer> requestedPartitions = partitions(arguments, topic);
        boolean usesPolling = isAcrossGroups(topic, requestedPartitions);
        boolean succeeded = false;
        try {
            for (int partition : requestedPartitions) {
                String number = Integer.toString(partition);
                SubscriptionStartPosition partitionStart = cursors.has(number)
                        ? new SubscriptionStartPosition(RoomCursor.parse(cursors.text(number)), null)
                        : start;
                Bytes room = TopicService.partitionRoom(topic.name(), partition);
                subscription.add(
                        partition,
                        usesPolling
                                ? poller().open(room, partitionStart, subscription)
                                : rooms.openPart(room, partitionStart, subscription));
            }
            if (!arguments.has("partitions")) {
                subscription.discovery = sink.loop()
                        .scheduleWithFixedDelay(
                                () -> openAddedPartitions(topic.name(), subscription),
                                DISCOVERY_MILLIS,
                                DISCOVERY_MILLIS,
                                TimeUnit.MILLISECONDS);
            }
            succeeded = true;
            return subscription;
        } catch (ShardNotServedException e) {
            // The request can be forwarded only if no partition has been opened on this node.
            throw subscription.parts.isEmpty() ? e : new SynapException(ErrorCode.SHARD_MOVING);
        } finally {
            if (!succeeded) {
                subscription.close();
            }
        }
    }

    /**
     * Returns whether the partitions span several shard groups. In that case all partitions are polled, including the
     * local ones, so that local partitions cannot use up the client's credit. Otherwise the subscription is opened in
     * the shard group that serves them.
     */
    private boolean isAcrossGroups(TopicState topic, List<Integer> requestedPartitions) {
        ShardGroupTopology groups = topics.access().groups();
        if (groups.servesAll()) {
            return false;
        }
        long shards = 0;
        for (int partition : requestedPartitions) {
            shards |= 1L
                    << HashSlots.shardOf(
                            TopicService.partitionRoom(topic.name(), partition).toArray());
        }
        long remoteShards = shards & ~groups.servedShards();
        // False if all shards are local, or all are in the same remote group.
        return remoteShards != 0 && !(remoteShards == shards && groups.isInOneGroup(shards));
    }

    /** Extends a subscription with the partitions that were added. They start at their first event, so none is missed. */
    private void openAddedPartitions(Bytes topic, MultiPartitionSubscription subscription) {
        SubscriptionStartPosition first = new SubscriptionStartPosition(null, StreamPageStart.FIRST);
        try {
            while (subscription.started
                    && !subscription.ended
                    && subscription.parts.size() < topics.partitionCount(topic)) {
                Bytes room = TopicService.partitionRoom(topic, subscription.parts.size());
                subscription.addAndResume(
                        topics.access().groups().servesAll()
                                ? rooms.openPart(room, first, subscription)
                                : poller().open(room, first, subscription));
            }
        } catch (ShardBusyException | ShardNotServedException _) {
            // The next run tries again.
        } catch (SynapException e) {
            subscription.end(e);
        }
    }

    private RemotePartitionPoller poller() {
        if (poller == null) {
            poller = new RemotePartitionPoller(topics.access());
        }
        return poller;
    }

    private static List<Integer> partitions(JsonObjectReader arguments, TopicState topic) {
        List<Integer> requestedPartitions = new ArrayList<>();
        if (!arguments.has("partitions")) {
            for (int partition = 0; partition < topic.partitions(); partition++) {
                requestedPartitions.add(partition);
            }
            return requestedPartitions;
        }
        for (JsonNode element : arguments.array("partitions", topic.partitions())) {
            int partition = element.isInt() ? element.intValue() : -1;
            if (partition < 0 || partition >= topic.partitions()) {
                throw NotFoundMessages.error(ErrorCode.PARTITION_NOT_FOUND, element.asText());
            }
            if (!requestedPartitions.contains(partition)) {
                requestedPartitions.add(partition);
            }
        }
        return requestedPartitions;
    }

    /**
     * Combines one subscription per partition, and acts as their sink. It ends when any of them ends, for example
     * because its partition was deleted.
     */
    private static final class MultiPartitionSubscription implements SubscriptionHandle, SubscriptionSink {
        private record Part(int number, SubscriptionHandle subscription) {}

        private final String topic;
        private final SubscriptionSink sink;
        private final List<Part> parts = new ArrayList<>();
        private int nextResumeIndex;
        private boolean started;
        private boolean ended;
        private @Nullable ScheduledFuture<?> discovery;

        MultiPartitionSubscription(String topic, SubscriptionSink sink) {
            this.topic = topic;
            this.sink = sink;
        }

        private void add(int number, SubscriptionHandle subscription) {
            parts.add(new Part(number, subscription));
        }

        private void addAndResume(SubscriptionHandle part) {
            add(parts.size(), part);
            CompletionStage<?> ready = part.ready();
            if (ready != null) {
                var _ = ready.whenComplete((_, failure) -> {
                    if (failure instanceof SynapException reason) {
                        end(reason);
                    }
                });
            }
            part.resume();
        }

        @Override
        public void describe(ResultEncoder out) {
            out.name("topic").text(topic).name("partitions").beginArray();
            for (Part part : parts) {
                out.beginObject().name("partition_id").number(part.number());
                part.subscription().describe(out);
                out.endObject();
            }
            out.endArray();
        }

        @Override
        public @Nullable CompletionStage<?> ready() {
            List<CompletableFuture<?>> pending = new ArrayList<>();
            for (Part part : parts) {
                CompletionStage<?> ready = part.subscription().ready();
                if (ready != null) {
                    pending.add(ready.toCompletableFuture());
                }
            }
            return pending.isEmpty() ? null : CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new));
        }

        @Override
        public void resume() {
            started = true;
            // Round-robin: starts at a different partition each time, so that a slow client receives events from all
            // partitions.
            int from = nextResumeIndex++;
            for (int i = 0; i < parts.size() && !ended; i++) {
                parts.get(Math.floorMod(from + i, parts.size())).subscription().resume();
            }
        }

        @Override
        public void close() {
            ended = true;
            if (discovery != null) {
                discovery.cancel(/* mayInterruptIfRunning= */ false);
            }
            parts.forEach(part -> part.subscription().close());
        }

        @Override
        public EventExecutor loop() {
            return sink.loop();
        }

        @Override
        public int capacity() {
            return sink.capacity();
        }

        @Override
        public void send(SubscriptionEvent event) {
            if (!ended) {
                sink.send(event);
            }
        }

        @Override
        public void flush(long awaitedPosition) {
            if (!ended) {
                sink.flush(awaitedPosition);
            }
        }

        @Override
        public void end(SynapException reason) {
            if (!ended) {
                close();
                sink.end(reason);
            }
        }
    }
}
