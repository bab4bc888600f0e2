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
 * The handlers of the Redis protocol, for clients of other transports. Confined to one event loop. The first of the arguments is
 * the name of the command.
 */
public interface RedisCommandBridge {
    /** The most values that a result can have, because it is written in one turn of the event loop. Each list counts too. */
    int VALUES_MAX = 300_000;

    /** A reply up to this size can always be converted. */
    int UNCOUNTED_BYTES = 32 * 1024;

    /** The state that a connection would have after SELECT and HELLO. */
    record ConnectionState(int database, boolean resp3) {
        public static final ConnectionState DEFAULT = new ConnectionState(0, true);
    }

    /** A command was refused in a later turn of the event loop, but has changed nothing. So another node can start it again. */
    final class UnexecutedCommandException extends RuntimeException {
        private static final long serialVersionUID = 1;

        final SynapException refusal;

        public UnexecutedCommandException(SynapException refusal) {
            super(null, refusal, false, false);
            this.refusal = refusal;
        }
    }

    /** Creates them for an event loop. Thread-safe. */
    interface Source {
        /** @param replyBytesMax a longer reply is the error REPLY_TOO_LARGE */
        RedisCommandBridge on(ShardAccessor access, EventExecutor loop, int replyBytesMax);
    }

    /**
     * Executes a command that access control has admitted. A blocking command answers at once, as at its timeout.
     *
     * @param check receives a longer reply before the write that removes its content, and throws if it cannot be
     *     delivered
     * @return the encoded reply. It is complete unless the command continues in later turns of the event loop, which
     *     it never does in a shard transaction
     * @throws SynapException if the command is refused in this turn
     * @throws WalFullException if nothing has happened, because the log has no capacity
     */
    CompletableFuture<byte[]> execute(
            List<byte[]> arguments, AccessControl.Client client, ConnectionState connection, Consumer<byte[]> check);

    /** For a command that removes nothing. */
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

    /** The error of a reply line, with the code that its text or prefix belongs to. A script can return any line. */
    static SynapException errorOf(String line) {
        String prefix = line.split(" ", 2)[0];
        String message = prefix.equals("ERR") ? line.substring(prefix.length()).strip() : line;
        ErrorCode found = null;
        for (ErrorCode code : ErrorCode.values()) {
            if (line.startsWith(code.respPrefix() + " " + code.message())) {
                return new SynapException(code, line.substring(prefix.length() + 1));
            }
            if (found == null && !prefix.equals("ERR") && prefix.equals(code.respPrefix())) {
                found = code;
            }
        }
        return new SynapException(found == null ? ErrorCode.INVALID_ARGUMENT : found, message);
    }
}
