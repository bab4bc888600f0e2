package io.synap.server.core.dispatch;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.node.ShardAccessor;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Executes Redis commands for clients of other transports. The first argument is the command name. Confined to one
 * event loop.
 */
public interface RedisCommandBridge {
    /**
     * The maximum number of values in a result, which is written in one event loop iteration. Each list also counts as
     * a value.
     */
    int VALUES_MAX = 300_000;

    /** A reply up to this size can always be converted, so its values need not be counted. */
    int UNCOUNTED_BYTES = 32 * 1024;

    /** The state that a connection would have after SELECT and HELLO. */
    record ConnectionState(int database, boolean resp3) {
        public static final ConnectionState DEFAULT = new ConnectionState(0, /* resp3= */ true);
    }

    /** Creates the bridge of an event loop. Thread-safe. */
    interface Source {
        /** @param replyBytesMax a longer reply is the error REPLY_TOO_LARGE */
        RedisCommandBridge create(ShardAccessor access, EventExecutor loop, int replyBytesMax);
    }

    /**
     * Executes a command that access control has admitted. A blocking command replies immediately, as if it had timed
     * out.
     *
     * @param replyCheck called with a large reply of a destructive read, such as a pop, before the data is removed,
     *     and with the reply of a script before its commit; it throws if the reply cannot be delivered, so that no data
     *     is lost
     * @return the encoded reply. The future is already complete unless the command continues in later event loop
     *     iterations, which never happens in a shard transaction
     * @throws SynapException if the command is refused immediately
     * @throws WalFullException if the log has no capacity; nothing has changed
     */
    CompletableFuture<byte[]> execute(
            List<byte[]> arguments,
            AccessControl.Client client,
            ConnectionState connection,
            Consumer<byte[]> replyCheck);

    /** Executes a command that removes no data, and so needs no reply check. */
    default CompletableFuture<byte[]> execute(List<byte[]> arguments, AccessControl.Client client) {
        return execute(arguments, client, ConnectionState.DEFAULT, _ -> {});
    }

    /** The arguments of a command that are keys. */
    List<byte[]> keys(List<byte[]> arguments);

    int cachedScripts();

    static SynapException tooManyValues() {
        return new SynapException(
                ErrorCode.REPLY_TOO_LARGE, "a result has at most " + VALUES_MAX + " values; ask for less, or scan");
    }

    /** The error for a write whose result cannot be returned. It must not say that nothing has happened. */
    static SynapException resultLost(SynapException reason) {
        return new SynapException(
                ErrorCode.RESULT_FORGOTTEN, "the command may have been executed, but " + reason.getMessage());
    }

    /**
     * Converts a RESP error line to an exception, finding the error code by its text or prefix. A script can return any
     * line.
     */
    static SynapException errorOf(String line) {
        String prefix = line.split(" ", 2)[0];
        String message = prefix.equals("ERR") ? line.substring(prefix.length()).strip() : line;
        ErrorCode codeWithSamePrefix = null;
        for (ErrorCode code : ErrorCode.values()) {
            if (line.startsWith(code.respPrefix() + " " + code.message())) {
                return new SynapException(code, line.substring(prefix.length() + 1));
            }
            if (codeWithSamePrefix == null && !prefix.equals("ERR") && prefix.equals(code.respPrefix())) {
                codeWithSamePrefix = code;
            }
        }
        return new SynapException(
                codeWithSamePrefix == null ? ErrorCode.INVALID_ARGUMENT : codeWithSamePrefix, message);
    }
}
