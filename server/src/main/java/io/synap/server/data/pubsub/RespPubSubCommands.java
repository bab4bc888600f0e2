package io.synap.server.data.pubsub;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.Glob;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandHandler;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespConnection;
import io.synap.server.transport.resp.RespEventLoop;
import io.synap.server.transport.resp.RespPushBuffer;
import io.synap.server.transport.resp.SentinelSubscriptionPolicy;
import io.synap.server.transport.resp.SubcommandDispatcher;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The Redis pub/sub commands. A {@code sharded} parameter selects shard channels (SPUBLISH, SSUBSCRIBE). Confined to
 * one event loop.
 */
public final class RespPubSubCommands implements RespPushBuffer.Factory {

    private final PubSubService pubSub;
    private final RespEventLoop loop;
    private final PubSubDispatcher dispatcher;
    private final RespPushEncoder encoder = new RespPushEncoder();
    private final RespCommandHandler streamAppendHandler;

    /**
     * Creates the commands.
     *
     * @param streamAppendHandler executes the compatible API's {@code SPUBLISH room event data}, which appends to a stream
     */
    public RespPubSubCommands(RespEventLoop loop, PubSubService pubSub, RespCommandHandler streamAppendHandler) {
        this.pubSub = pubSub;
        this.loop = loop;
        this.dispatcher = pubSub.dispatcher(loop.eventLoop());
        this.streamAppendHandler = streamAppendHandler;
    }

    @Override
    public RespPushBuffer create(RespConnection connection) {
        return new RespPubSubSubscriber(connection, pubSub, encoder);
    }

    @Override
    public void trim() {
        encoder.clear();
    }

    @Override
    public void ensureSubscribersKnown() {
        pubSub.ensureSubscribersKnown();
    }

    /** Adds the numbers of channels and patterns to the stats section of INFO. */
    public static void addInfoStats(PubSubService pubSub, Map<String, Object> lines) {
        lines.put("pubsub_channels", pubSub.channelCount(false));
        lines.put("pubsub_patterns", pubSub.patternCount());
        lines.put("pubsubshard_channels", pubSub.channelCount(true));
    }

    public void register(RespCommandTable table) {
        loop.setPushBufferFactory(this);
        table.add(PubSubDescriptors.SUBSCRIBE, call -> subscribe(call, ChannelPattern::channel));
        table.add(PubSubDescriptors.PSUBSCRIBE, call -> subscribe(call, ChannelPattern::glob));
        table.add(PubSubDescriptors.SSUBSCRIBE, call -> subscribe(call, ChannelPattern::shardChannel));
        table.add(
                PubSubDescriptors.UNSUBSCRIBE,
                call -> unsubscribe(call, ChannelPattern.Kind.CHANNEL, ChannelPattern::channel));
        table.add(
                PubSubDescriptors.PUNSUBSCRIBE,
                call -> unsubscribe(call, ChannelPattern.Kind.GLOB, ChannelPattern::glob));
        table.add(
                PubSubDescriptors.SUNSUBSCRIBE,
                call -> unsubscribe(call, ChannelPattern.Kind.SHARD_CHANNEL, ChannelPattern::shardChannel));
        table.add(PubSubDescriptors.PUBLISH, call -> publish(call, /* sharded= */ false));
        table.add(PubSubDescriptors.SPUBLISH, call -> publish(call, /* sharded= */ true));
        table.addOverload(PubSubDescriptors.SPUBLISH_EVENT, streamAppendHandler);
        SubcommandDispatcher subcommands = new SubcommandDispatcher("PUBSUB");
        subcommands.add("CHANNELS", -2, "Return the channels with subscribers that match a glob.", call -> {
            replyWithChannels(call, /* sharded= */ false);
        });
        subcommands.add("NUMPAT", 2, "Return the number of subscribed patterns.", call -> {
            call.accessFilter().permissions().requireAll(PermissionDomain.PUBSUB, Permission.READ);
            call.reply().integer(pubSub.patternCount());
        });
        subcommands.add("NUMSUB", -2, "Return the numbers of subscribers of channels, without patterns.", call -> {
            replyWithSubscriberCounts(call, /* sharded= */ false);
        });
        subcommands.add("SHARDCHANNELS", -2, "Return the shard channels with subscribers that match a glob.", call -> {
            replyWithChannels(call, /* sharded= */ true);
        });
        subcommands.add("SHARDNUMSUB", -2, "Return the numbers of subscribers of shard channels.", call -> {
            replyWithSubscriberCounts(call, /* sharded= */ true);
        });
        table.add(PubSubDescriptors.PUBSUB, subcommands);
    }

    private static ChannelPattern parsePattern(
            RespCommandContext call, int index, Function<byte[], ChannelPattern> patternParser) {
        return patternParser.apply(RawMemory.toArray(call.address(index), call.length(index)));
    }

    private void subscribe(RespCommandContext call, Function<byte[], ChannelPattern> patternParser) {
        RespPubSubSubscriber subscriber =
                (RespPubSubSubscriber) call.connection().pushBuffer();
        PubSubService service = authorizeAndSelectService(call, patternParser);
        // Ensure that a permission change is detected for this subscription, even if it is later reverted.
        call.connection().client().authState().noteSubscriptionOrWait();
        int countBefore = subscriber.size();
        try {
            for (int i = 1; i < call.count(); i++) {
                ChannelPattern pattern = parsePattern(call, i, patternParser);
                subscriber.add(service, pattern);
                writeConfirmation(call, subscriber, pattern);
            }
        } finally {
            holdRepliesUntilLeaderAck(call, service, subscriber.size() > countBefore);
        }
    }

    /** Authorizes a subscription request, and returns the service for applications or that for Sentinel events. */
    private PubSubService authorizeAndSelectService(
            RespCommandContext call, Function<byte[], ChannelPattern> patternParser) {
        SentinelEventPublisher sentinelEvents =
                pubSub.sentinelEvents.get(call.connection().client().memberAddresses());
        if (sentinelEvents != null
                && SentinelSubscriptionPolicy.matches(call.connection().client(), call.arguments())) {
            SentinelSubscriptionPolicy.requirePermission(call.accessFilter().permissions());
            for (int i = 1; i < call.count(); i++) {
                call.arguments().chargeHeapCopy(i);
            }
            return sentinelEvents.sentinelPubSub();
        }
        for (int i = 1; i < call.count(); i++) {
            byte[] name = call.arguments().bytes(i);
            if (patternParser.apply(name).isExact()) {
                call.accessFilter().require(call.argument(i));
            } else {
                call.accessFilter().requirePattern(name);
            }
        }
        return pubSub;
    }

    /**
     * On a follower, holds back the confirmations until the leader has registered the change. If the leader refuses it,
     * the connection is closed.
     */
    private static void holdRepliesUntilLeaderAck(RespCommandContext call, PubSubService service, boolean hasAdded) {
        CompletionStage<Void> registered =
                hasAdded ? service.whenAcceptedByLeader() : service.whenRegisteredWithLeader();
        if (registered != null) {
            call.connection().pushBuffer().holdOutputUntil(registered);
        }
    }

    private void unsubscribe(
            RespCommandContext call, ChannelPattern.Kind kind, Function<byte[], ChannelPattern> patternParser) {
        RespPubSubSubscriber subscriber =
                (RespPubSubSubscriber) call.connection().pushBuffer();
        for (int i = 1; i < call.count(); i++) {
            // Check the limit on heap copies of arguments before any subscription is removed.
            call.arguments().chargeHeapCopy(i);
        }
        for (int i = 1; i < call.count(); i++) {
            ChannelPattern pattern = parsePattern(call, i, patternParser);
            subscriber.remove(pattern);
            writeConfirmation(call, subscriber, pattern);
        }
        if (call.count() > 1) {
            holdRepliesUntilLeaderAck(call, pubSub, /* hasAdded= */ false);
            return;
        }
        List<ChannelPattern> patterns = subscriber.subscribedPatterns(kind);
        for (ChannelPattern pattern : patterns) {
            subscriber.remove(pattern);
            writeConfirmation(call, subscriber, pattern);
        }
        holdRepliesUntilLeaderAck(call, pubSub, /* hasAdded= */ false);
        // As in Redis, a client without subscriptions gets one confirmation with a null channel.
        if (patterns.isEmpty()) {
            call.reply().pushHeader(3);
            call.reply().bulk(call.name());
            call.reply().nullBulk();
            call.reply().integer(subscriber.count(kind));
            call.reply().mark();
        }
    }

    /** Confirms a change. The client receives this even if it has turned replies off, or if an error follows. */
    private static void writeConfirmation(
            RespCommandContext call, RespPubSubSubscriber subscriber, ChannelPattern pattern) {
        RespReplyEncoder reply = call.reply();
        reply.pushHeader(3);
        reply.bulk(call.name());
        reply.bulk(pattern.bytes());
        reply.integer(subscriber.count(pattern.kind()));
        reply.mark();
    }

    private void publish(RespCommandContext call, boolean sharded) {
        call.requirePublish(false);
        if (!dispatcher.deferredMessages().isEmpty() || call.access().isInTransaction()) {
            publishAfterSync(call, sharded);
            return;
        }
        int receivers = dispatcher.publish(call.address(1), call.length(1), call.address(2), call.length(2), sharded);
        call.reply().integer(receivers);
    }

    private void publishAfterSync(RespCommandContext call, boolean sharded) {
        PubSubDispatcher.Prepared message =
                dispatcher.preparePublish(call.address(1), call.length(1), call.address(2), call.length(2), sharded);
        DeferredMessageQueue.Message deferred =
                dispatcher.deferredMessages().reserve(call.arguments().totalLengthFrom(1), message.send());
        if (call.access().isInTransaction()) {
            call.access()
                    .transaction()
                    .afterCommit(
                            position -> deferred.enqueue(task -> loop.whenCommitted(position, task)),
                            deferred::discard);
            call.access().countPublishAsEffect();
        } else {
            deferred.enqueue();
        }
        call.reply().integer(message.receivers());
    }

    private void replyWithChannels(RespCommandContext call, boolean sharded) {
        if (call.count() > 3) {
            throw SubcommandDispatcher.wrongArguments(call, "PUBSUB");
        }
        Glob glob = call.count() == 3 ? new Glob(call.arguments().bytes(2)) : null;
        List<byte[]> channelNames = pubSub.channels(glob, sharded);
        NativeByteString text = new NativeByteString();
        channelNames.removeIf(channel -> !call.accessFilter().contains(text.set(channel)));
        call.reply().array(channelNames.size());
        channelNames.forEach(call.reply()::bulk);
    }

    private void replyWithSubscriberCounts(RespCommandContext call, boolean sharded) {
        RespReplyEncoder reply = call.reply();
        reply.array(2 * (call.count() - 2));
        for (int i = 2; i < call.count(); i++) {
            call.accessFilter().require(call.argument(i));
            byte[] channel = call.arguments().bytes(i);
            reply.bulk(channel);
            reply.integer(pubSub.channelSubscriptionCount(channel, sharded));
        }
    }
}
