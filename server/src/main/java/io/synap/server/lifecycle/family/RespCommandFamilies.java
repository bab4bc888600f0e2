package io.synap.server.lifecycle.family;

import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.collection.RespCollectionCommands;
import io.synap.server.data.collection.bits.RespBitmapCommands;
import io.synap.server.data.collection.sorted.RespSortedSetCommands;
import io.synap.server.data.dump.RespDumpCommands;
import io.synap.server.data.kv.RespKvFamily;
import io.synap.server.data.kv.RespObjectCommands;
import io.synap.server.data.pubsub.PubSubService;
import io.synap.server.data.pubsub.RespPubSubCommands;
import io.synap.server.data.queue.QueueLimits;
import io.synap.server.data.queue.RespQueueFamily;
import io.synap.server.data.script.RespScriptFamily;
import io.synap.server.data.script.SharedScriptState;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.room.RespStreamFamily;
import io.synap.server.transport.resp.RespCommandHandler;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespEventLoop;
import io.synap.server.transport.resp.RespHandlerProvider;
import io.synap.server.transport.resp.command.RespAdminOperations;
import io.synap.server.transport.resp.command.RespServerFamily;
import java.util.concurrent.CompletableFuture;

/** The list of the command families of the Redis protocol, with what their event loops share. Thread-safe. */
public record RespCommandFamilies(
        StreamLimits streams,
        QueueLimits queues,
        PubSubService pubSub,
        SharedScriptState scripts,
        RespAdminOperations admin)
        implements RespHandlerProvider {
    @Override
    public void register(RespEventLoop loop) {
        RespKvFamily.register(loop, streams);
        RespCommandTable resumable = loop.commands().resumable();
        CollectionAccessor keys = new CollectionAccessor(loop.node().newRandom());
        RespCollectionCommands.register(resumable, keys);
        RespSortedSetCommands.register(resumable, keys);
        RespBitmapCommands.register(resumable);
        new RespDumpCommands(loop, streams).register(loop.commands());
        RespCommandHandler publishEvent = RespStreamFamily.register(loop, streams);
        RespPubSubCommands channels = new RespPubSubCommands(loop, pubSub, publishEvent);
        channels.register(loop.commands());
        RespQueueFamily.register(loop, queues);
        RespScriptFamily.register(loop, scripts);
        RespServerFamily.register(loop, admin, RespObjectCommands::memoryUsage, channels::describe);
    }

    @Override
    public int cachedScripts() {
        return scripts.cache().count();
    }

    @Override
    public CompletableFuture<Void> stopScripts() {
        return scripts.stop();
    }
}
