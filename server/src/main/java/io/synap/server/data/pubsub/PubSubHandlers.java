package io.synap.server.data.pubsub;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.protocol.resp.Glob;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.dispatch.PartialGather;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.Utf8;
import io.synap.server.core.value.ValueJsonCodec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Handles the commands that publish messages and describe channels. Confined to one event loop. */
final class PubSubHandlers {

    private final PubSubService pubSub;
    private final CommandLimits limits;
    private final NativeByteString channel = new NativeByteString();
    private final NativeByteString scratch = new NativeByteString();

    PubSubHandlers(PubSubService pubSub, CommandLimits limits) {
        this.pubSub = pubSub;
        this.limits = limits;
    }

    void register(CommandRegistry registry) {
        registry.add(PubSubDescriptors.PUBLISH, this::publish)
                .add(PubSubDescriptors.STATS, this::stats)
                .add(PubSubDescriptors.TOPICS_COMMAND, this::topics)
                .add(PubSubDescriptors.INFO, this::info)
                .add(PubSubDescriptors.CHANNELS_ROUTE, this::list);
    }

    private byte[] channel(CommandCall call) {
        call.key(channel, PubSubDescriptors.TOPIC.name(), PubSubDescriptors.CHANNEL.name());
        return requireChannelName(call);
    }

    /** Returns the name in {@link #channel}, which must not be empty, and sets it as the call's metric subject. */
    private byte[] requireChannelName(CommandCall call) {
        if (channel.length() == 0) {
            throw JsonObjectReader.invalid("a channel name must not be empty");
        }
        call.setMetricSubject(channel);
        return channel.toArray();
    }

    /** Publishes to the current subscribers; {@code subscribers_matched} can be 0. */
    void publish(CommandCall call) {
        // After a leader election, publishing waits until the followers have registered their subscriptions.
        pubSub.ensureSubscribersKnown();
        // Read the channel name from the first path variable, or from either field.
        call.name(0, channel, PubSubDescriptors.TOPIC.name(), PubSubDescriptors.CHANNEL.name());
        call.payload().refuseBoth(PubSubDescriptors.PAYLOAD, PubSubDescriptors.DATA);
        JsonObjectReader fields = call.authorizer().authorizePublish(call, channel, _ -> false);
        byte[] name = requireChannelName(call);
        JsonNode value = fields.find(PubSubDescriptors.PAYLOAD);
        if (value == null) {
            value = fields.find(PubSubDescriptors.DATA);
        }
        byte[] payload = payload(fields, value);
        Map<String, String> metadata = metadata(fields.find(PubSubDescriptors.METADATA), payload.length);
        // Bytes and base64 have no JSON type.
        PubSubMessage message = value == null || value.isBinary()
                ? pubSub.createMessage(name, payload, metadata)
                : pubSub.createMessage(name, payload, value.isTextual(), metadata);
        PubSubShardGroupBridge bridge = pubSub.activeBridge();
        // The server's own client ignores the count, so it does not wait for the other groups.
        if (bridge != null && !call.isTransactionStep() && !call.identity().equals(ClientIdentity.SERVER)) {
            publishAndCountInAllGroups(call, message, name, bridge);
        } else if (call.isTransactionStep() || pubSub.hasDeferredMessages()) {
            writePublished(call, message.id(), name, publishDeferred(call, message));
        } else {
            writePublished(call, message.id(), name, pubSub.publish(message));
        }
    }

    /** Returns the number of receivers in this shard group. */
    private int publishDeferred(CommandCall call, PubSubMessage message) {
        PubSubDispatcher dispatcher = pubSub.dispatcher(pubSub.currentExecutor());
        PubSubDispatcher.Prepared prepared = dispatcher.preparePublish(message, /* sharded= */ false);
        DeferredMessageQueue.Message deferred = dispatcher.deferredMessages().reserve(message.size(), prepared.send());
        call.afterCommit(deferred::enqueue, deferred::discard);
        return prepared.receivers();
    }

    private void publishAndCountInAllGroups(
            CommandCall call, PubSubMessage message, byte[] name, PubSubShardGroupBridge bridge) {
        PubSubDispatcher dispatcher = pubSub.dispatcher(pubSub.currentExecutor());
        long id = message.id();
        CompletableFuture<Integer> receivers;
        if (dispatcher.deferredMessages().isEmpty()) {
            receivers = dispatcher.publishAndCount(message, bridge);
        } else {
            CompletableFuture<Void> dequeued = new CompletableFuture<>();
            receivers = dequeued.thenCompose(_ -> dispatcher.publishAndCount(message, bridge));
            dispatcher
                    .deferredMessages()
                    .reserve(message.size(), () -> dequeued.complete(null))
                    .enqueue();
        }
        if (receivers.isDone()) {
            writePublished(call, id, name, receivers.resultNow());
        } else {
            call.await(receivers, matched -> writePublished(call, id, name, matched));
        }
    }

    private void writePublished(CommandCall call, long id, byte[] name, int matched) {
        ResultEncoder out = call.out().beginObject();
        out.name("message_id").text(Long.toString(id));
        ChannelMessageEvent.channel(out, "topic", name, scratch);
        out.name("subscribers_matched").number(matched).endObject();
    }

    private byte[] payload(JsonObjectReader fields, @Nullable JsonNode value) {
        String encoded = fields.textOrNull(PubSubDescriptors.PAYLOAD_BASE64);
        if (encoded == null) {
            ValueJsonCodec.read(value == null ? fields.requireNode(PubSubDescriptors.PAYLOAD) : value, scratch);
            return scratch.toArray();
        }
        if (value != null) {
            throw JsonObjectReader.invalid("'payload' and 'payload_base64' exclude each other");
        }
        try {
            return Base64.getDecoder().decode(encoded);
        } catch (IllegalArgumentException e) {
            throw JsonObjectReader.invalid("field 'payload_base64' is not base64");
        }
    }

    private Map<String, String> metadata(@Nullable JsonNode object, int payloadLength) {
        if (object == null || object.isNull() || object.isEmpty()) {
            return Map.of();
        }
        if (!object.isObject()) {
            throw JsonObjectReader.invalid("field 'metadata' must be an object");
        }
        Map<String, String> metadata = new LinkedHashMap<>();
        long bytes = payloadLength;
        for (Map.Entry<String, JsonNode> entry : object.properties()) {
            String value = entry.getValue().isTextual()
                    ? entry.getValue().textValue()
                    : entry.getValue().toString();
            metadata.put(Utf8.requireEncodable(entry.getKey()), Utf8.requireEncodable(value));
            bytes += entry.getKey().length() + value.length();
        }
        pubSub.limits().checkMessage(bytes);
        return metadata;
    }

    /**
     * Responds when the other shard groups have reported, or at once if there are none.
     *
     * @param reply writes the result, and leaves its object open
     */
    private void withOtherGroups(
            CommandCall call, Optional<ChannelPattern> filter, Consumer<SubscriptionReport> reply) {
        PubSubShardGroupBridge bridge = pubSub.activeBridge();
        if (bridge == null) {
            reply.accept(SubscriptionReport.EMPTY);
            call.out().endObject();
        } else {
            call.await(bridge.gatherReports(filter), others -> {
                reply.accept(others.sum());
                PartialGather.writeMissing(call.out(), others.missingGroups()).endObject();
            });
        }
    }

    void stats(CommandCall call) {
        withOtherGroups(call, Optional.empty(), others -> writeStats(call, others));
    }

    private void writeStats(CommandCall call, SubscriptionReport others) {
        long channels = others.absentFrom(pubSub.index(), /* exact= */ true).count() + others.omittedChannels();
        long wildcards = others.absentFrom(pubSub.index(), /* exact= */ false).count() + others.omittedWildcards();
        call.out()
                .beginObject()
                .name("total_topics")
                .number(pubSub.channelCount(false) + channels)
                .name("total_subscribers")
                .number(pubSub.subscriptionCount() + others.subscriptions())
                .name("total_wildcard_subscriptions")
                .number(pubSub.patternCount() + wildcards)
                .name("messages_published")
                .number(pubSub.publishedCount() + others.published())
                .name("messages_delivered")
                .number(pubSub.deliveryCount() + others.delivered())
                .name("slow_consumers")
                .number(pubSub.slowConsumerCount() + others.slowConsumers());
    }

    /** Lists the names of channels with subscribers. */
    void topics(CommandCall call) {
        int limit = ListPagination.limit(call.arguments(), limits.listMax(), limits);
        withMatchingChannels(call, (names, _) -> writeTopics(call, names, limit));
    }

    private static void writeTopics(CommandCall call, List<byte[]> names, int limit) {
        ResultEncoder out = call.out().beginObject().name("topics").beginArray();
        for (byte[] name : firstSorted(names, limit)) {
            out.text(BinaryNameEscaper.escape(name));
        }
        out.endArray().name("count").number(names.size());
    }

    /** Lists channels like {@link #topics}, in pages and with the subscription count of each channel. */
    private void list(CommandCall call) {
        int limit = ListPagination.limit(call.arguments(), limits);
        String cursor = call.arguments().textOrNull(CommonCommandFields.CURSOR);
        withMatchingChannels(call, (names, others) -> writePage(call, names, others, cursor, limit));
    }

    private void writePage(
            CommandCall call, List<byte[]> names, SubscriptionReport others, @Nullable String cursor, int limit) {
        int total = names.size();
        if (cursor != null) {
            byte[] last = decodeCursor(cursor);
            names.removeIf(name -> Arrays.compareUnsigned(name, last) <= 0);
        }
        List<byte[]> page = firstSorted(names, limit);
        ResultEncoder out = ListPagination.begin(call);
        for (byte[] name : page) {
            out.beginObject();
            ChannelMessageEvent.channel(out, "channel", name, scratch);
            out.name("subscriptions").number(subscriptionCount(name, others)).endObject();
        }
        String next =
                names.size() > limit ? Base64.getUrlEncoder().withoutPadding().encodeToString(page.getLast()) : null;
        ListPagination.metadata(out, limit).name("total").number(total);
        out.name("cursor").any(next).endObject();
    }

    /** Decodes a cursor, which is the last channel name of the previous page. */
    private static byte[] decodeCursor(String cursor) {
        try {
            return Base64.getUrlDecoder().decode(cursor);
        } catch (IllegalArgumentException e) {
            throw new SynapException(ErrorCode.INVALID_CURSOR);
        }
    }

    /**
     * Returns the first {@code limit} names in byte order. A bounded heap avoids sorting all names for a short page.
     */
    private static List<byte[]> firstSorted(List<byte[]> names, int limit) {
        if (names.size() <= limit) {
            names.sort(Arrays::compareUnsigned);
            return names;
        }
        PriorityQueue<byte[]> smallest = new PriorityQueue<>(limit + 1, (a, b) -> Arrays.compareUnsigned(b, a));
        for (byte[] name : names) {
            if (smallest.size() < limit || Arrays.compareUnsigned(name, smallest.element()) < 0) {
                smallest.add(name);
            }
            if (smallest.size() > limit) {
                smallest.remove();
            }
        }
        List<byte[]> sorted = new ArrayList<>(smallest);
        sorted.sort(Arrays::compareUnsigned);
        return sorted;
    }

    /** Responds with the channels that the client may see, filtered by the {@code match} glob if there is one. */
    private void withMatchingChannels(CommandCall call, BiConsumer<List<byte[]>, SubscriptionReport> reply) {
        String match = call.arguments().textOrNull(PubSubDescriptors.MATCH);
        byte[] pattern = (match == null ? "*" : match).getBytes(StandardCharsets.UTF_8);
        Glob glob = match == null ? null : new Glob(pattern);
        ResourceAccessFilter allowed = call.accessFilter();
        withOtherGroups(call, Optional.of(ChannelPattern.glob(pattern)), others -> {
            List<byte[]> names = pubSub.channels(glob, /* sharded= */ false);
            others.absentFrom(pubSub.index(), /* exact= */ true).forEach(remote -> names.add(remote.bytes()));
            names.removeIf(name -> !allowed.contains(scratch.set(name)));
            reply.accept(names, others);
        });
    }

    /** Returns the number of subscribers to a channel by its name. */
    void info(CommandCall call) {
        byte[] name = channel(call);
        withOtherGroups(call, Optional.of(ChannelPattern.channel(name)), others -> {
            ResultEncoder out = call.out().beginObject();
            ChannelMessageEvent.channel(out, "topic", name, scratch);
            out.name("subscriber_count").number(subscriptionCount(name, others));
        });
    }

    private int subscriptionCount(byte[] name, SubscriptionReport others) {
        return pubSub.channelSubscriptionCount(name, /* sharded= */ false)
                + others.patterns().getOrDefault(ChannelPattern.channel(name), 0);
    }
}
