package io.synap.server.lifecycle.family;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.data.pubsub.PubSubService;
import io.synap.server.data.queue.QueueLimits;
import io.synap.server.data.script.SharedScriptState;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.transport.resp.RespEventLoop;
import io.synap.server.transport.resp.RespHandlerProvider;
import io.synap.server.transport.resp.command.RespAdminOperations;
import java.util.concurrent.CompletableFuture;

/** The dependencies of all RESP handlers, shared by all event loops. Thread-safe. */
public record RespCommandServices(
        StreamLimits streams,
        QueueLimits queues,
        PubSubService pubSub,
        SharedScriptState scripts,
        RespAdminOperations admin)
        implements RespHandlerProvider {
    @Override
    public void register(RespEventLoop loop) {
        for (ServerFeature feature : ServerFeature.values()) {
            feature.addRespHandlers(loop, this);
        }
    }

    @Override
    public boolean isNodeSetting(String parameter) {
        return admin.isNodeSetting(parameter);
    }

    @Override
    public boolean isReplicatedSetting(String parameter) {
        return admin.isReplicatedSetting(parameter);
    }

    @Override
    public boolean declaresNoWrites(CommandSpec command, RespArguments arguments) {
        return scripts.declaresNoWrites(command, arguments);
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
