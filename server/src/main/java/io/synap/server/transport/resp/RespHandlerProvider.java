package io.synap.server.transport.resp;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.resp.RespArguments;
import java.util.concurrent.CompletableFuture;

/** Supplies the command handlers, so that the transport depends on no command family. Thread-safe. */
public interface RespHandlerProvider {
    /** Creates the handlers of all commands for one event loop, and adds them to {@link RespEventLoop#commands}. */
    void register(RespEventLoop loop);

    /** Whether CONFIG SET of this parameter changes only the node that executes it. */
    boolean isNodeSetting(String parameter);

    /** Whether CONFIG SET of this parameter waits for a commit in the cluster. */
    boolean isReplicatedSetting(String parameter);

    /** Whether the script or function that a request runs has the flag {@code no-writes}; false if it is unknown. */
    boolean declaresNoWrites(CommandSpec command, RespArguments arguments);

    /** The number of scripts in the script cache. */
    int cachedScripts();

    /**
     * Stops the long-running script, if any. The future completes when its writes are logged and its shards are
     * unlocked.
     */
    CompletableFuture<Void> stopScripts();
}
