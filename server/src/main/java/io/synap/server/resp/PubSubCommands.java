package io.synap.server.resp;

import io.synap.protocol.memory.Memory;
import io.synap.protocol.resp.Glob;
import io.synap.server.node.RequestMemory;
import io.synap.server.pubsub.Pattern;
import io.synap.server.pubsub.PubSub;
import io.synap.server.pubsub.PubSubLoop;
import io.synap.server.value.NativeText;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongConsumer;

/** Commands that publish, subscribe and describe channels. Confined to one event loop. */
final class PubSubCommands {
    /** The commands that a subscriber can use with RESP2; replies to others would look like messages. */
    static final Set<String> WHILE_SUBSCRIBED = Set.of(
            "SUBSCRIBE",
            "UNSUBSCRIBE",
            "PSUBSCRIBE",
            "PUNSUBSCRIBE",
            "SSUBSCRIBE",
            "SUNSUBSCRIBE",
            "PING",
            "QUIT",
            "RESET");

    private static final int MESSAGE_OVERHEAD_BYTES = 256;

    private final PubSub hub;
    private final PublishedRoomCommands rooms;
    /** The number of messages that wait for the log. */
    private int unsent;

    PubSubCommands(PubSub hub, PublishedRoomCommands rooms) {
        this.hub = hub;
        this.rooms = rooms;
    }

    void register(CommandTable table) {
        table.add("SUBSCRIBE", call -> subscribe(call, Pattern::channel));
        table.add("PSUBSCRIBE", call -> subscribe(call, Pattern::glob));
        table.add("SSUBSCRIBE", call -> subscribe(call, Pattern::shardChannel));
        table.add("UNSUBSCRIBE", call -> unsubscribe(call, Pattern.Kind.CHANNEL, Pattern::channel));
        table.add("PUNSUBSCRIBE", call -> unsubscribe(call, Pattern.Kind.GLOB, Pattern::glob));
        table.add("SUNSUBSCRIBE", call -> unsubscribe(call, Pattern.Kind.SHARD_CHANNEL, Pattern::shardChannel));
        table.add("PUBLISH", call -> publish(call, false));
        table.add("SPUBLISH", this::publishToShard);
        Subcommands reports = new Subcommands("PUBSUB");
        reports.add("CHANNELS", -2, "Return the channels with subscribers that match a glob.", call -> {
            channels(call, false);
        });
        reports.add(
                "NUMPAT",
                2,
                "Return the number of subscribed patterns.",
                call -> call.reply().integer(hub.patternCount()));
        reports.add("NUMSUB", -2, "Return the numbers of subscribers of channels, without patterns.", call -> {
            subscribers(call, false);
        });
        reports.add("SHARDCHANNELS", -2, "Return the shard channels with subscribers that match a glob.", call -> {
            channels(call, true);
        });
        reports.add("SHARDNUMSUB", -2, "Return the numbers of subscribers of shard channels.", call -> {
            subscribers(call, true);
        });
        table.add("PUBSUB", reports);
    }

    /** SPUBLISH channel message, or SPUBLISH room event data. */
    private void publishToShard(Call call) {
        if (call.count() == 3) {
            publish(call, true);
        } else {
            rooms.publish(call);
        }
    }

    private static Pattern argument(Call call, int index, Function<byte[], Pattern> reading) {
        return reading.apply(Memory.toArray(call.address(index), call.length(index)));
    }

    private static void subscribe(Call call, Function<byte[], Pattern> reading) {
        Subscriptions own = call.connection().subscriptions();
        for (int i = 1; i < call.count(); i++) {
            call.allowed().requirePattern(call.arguments().bytes(i));
        }
        for (int i = 1; i < call.count(); i++) {
            Pattern pattern = argument(call, i, reading);
            own.add(pattern);
            confirm(call, own, pattern);
        }
    }

    private static void unsubscribe(Call call, Pattern.Kind kind, Function<byte[], Pattern> reading) {
        Subscriptions own = call.connection().subscriptions();
        for (int i = 1; i < call.count(); i++) {
            Pattern pattern = argument(call, i, reading);
            own.remove(pattern);
            confirm(call, own, pattern);
        }
        if (call.count() > 1) {
            return;
        }
        List<Pattern> all = own.all(kind);
        for (Pattern each : all) {
            own.remove(each);
            confirm(call, own, each);
        }
        if (all.isEmpty()) {
            call.reply().push(3);
            call.reply().bulk(call.name());
            call.reply().nullBulk();
            call.reply().integer(own.count(kind));
            call.reply().mark();
        }
    }

    /** Confirms a change. The client receives this even if it has turned replies off, or if an error follows. */
    private static void confirm(Call call, Subscriptions own, Pattern pattern) {
        Reply reply = call.reply();
        reply.push(3);
        reply.bulk(call.name());
        reply.bulk(pattern.bytes());
        reply.integer(own.count(pattern.kind()));
        reply.mark();
    }

    private void publish(Call call, boolean sharded) {
        call.allowed().require(call.argument(1));
        if (unsent > 0 || call.access().isInUnit()) {
            publishLater(call, sharded);
            return;
        }
        int receivers =
                call.loop().pubSub().publish(call.address(1), call.length(1), call.address(2), call.length(2), sharded);
        // As in Redis, a client that publishes to itself receives the message before the reply.
        call.connection().appendMessages(call.reply());
        call.reply().integer(receivers);
    }

    /**
     * A subscriber must not learn of a shard transaction before its record is safe. Later messages keep their order.
     */
    private void publishLater(Call call, boolean sharded) {
        RespLoop loop = call.loop();
        long bytes = MESSAGE_OVERHEAD_BYTES + call.arguments().bytesFrom(1);
        PubSubLoop.Prepared message =
                loop.pubSub().prepare(call.address(1), call.length(1), call.address(2), call.length(2), sharded);
        RequestMemory memory = RequestMemory.OF_PROCESS;
        if (!memory.takeMore(bytes)) {
            throw memory.exhausted();
        }
        LongConsumer send = position -> {
            unsent++;
            loop.onceSynced(position, () -> {
                unsent--;
                memory.give(bytes);
                message.send().run();
            });
        };
        if (call.access().isInUnit()) {
            call.access().afterCommit(send);
        } else {
            send.accept(0);
        }
        call.reply().integer(message.receivers());
    }

    private void channels(Call call, boolean sharded) {
        if (call.count() > 3) {
            throw Subcommands.wrongArguments(call, "PUBSUB");
        }
        Glob glob = call.count() == 3 ? new Glob(call.arguments().bytes(2)) : null;
        List<byte[]> found = hub.channels(glob, sharded);
        NativeText text = new NativeText();
        found.removeIf(channel -> !call.allowed().contains(text.set(channel)));
        call.reply().array(found.size());
        found.forEach(call.reply()::bulk);
    }

    private void subscribers(Call call, boolean sharded) {
        Reply reply = call.reply();
        reply.array(2 * (call.count() - 2));
        for (int i = 2; i < call.count(); i++) {
            call.allowed().require(call.argument(i));
            byte[] channel = call.arguments().bytes(i);
            reply.bulk(channel);
            reply.integer(hub.subscriptions(channel, sharded));
        }
    }
}
