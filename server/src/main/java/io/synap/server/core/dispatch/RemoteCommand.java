package io.synap.server.core.dispatch;

import io.synap.client.wire.Arguments;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.RequestAttempt;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;

/**
 * A command that one shard group sends to the leader of another. The sender has already authorized it. Immutable.
 *
 * @param route the path template of the REST route whose handler runs; empty for the command's own handler, which
 *     also runs for {@link #SERVER_ROUTE}
 * @param arguments encoded as in the protobuf API
 * @param isBinary whether the client's encoding has a type for bytes, on which the fields of a result depend
 * @param traceparent empty for none
 * @param servedShards exactly the shards that the receiver must serve, or it fails with CROSS_SLOT; 0 for any
 */
public record RemoteCommand(
        String name,
        String route,
        Bytes arguments,
        boolean isBinary,
        String traceparent,
        long servedShards,
        DurabilityRequirement durability,
        RequestAttempt attempt,
        boolean isFailoverRetry,
        Optional<IdempotencySequencer.Subset> session) {

    /** The limit for the encoded result. */
    public static final int RESULT_BYTES_MAX = 4 << 20;

    /** The route of a call of the server's own client. It matches no path template, so release 1.2 ignores it. */
    public static final String SERVER_ROUTE = "server";

    /** Creates the command that executes a request, or a part of it, outside its idempotency session. */
    public static RemoteCommand of(PendingReply request, String route, Arguments arguments) {
        return new RemoteCommand(
                request.commandName(),
                route,
                encode(arguments),
                request.out().isBinary(),
                Objects.requireNonNullElse(request.traceparent(), ""),
                0,
                request.durability(),
                request.attempt,
                // The flag makes the receiver check the order of the session, which a client's retry needs too.
                request.isFailoverRetry() || (request.session != null && request.isRetry() && request.isPipelined()),
                Optional.empty());
    }

    /** Creates a command that belongs to no request of a client. */
    static RemoteCommand ofServer(String name, Arguments arguments) {
        return new RemoteCommand(
                name,
                "",
                encode(arguments),
                /* isBinary= */ true,
                "",
                0,
                DurabilityRequirement.DEFAULT,
                RequestAttempt.UNKNOWN,
                /* isFailoverRetry= */ false,
                Optional.empty());
    }

    private static Bytes encode(Arguments arguments) {
        return Bytes.of(Arrays.copyOf(arguments.array(), arguments.size()));
    }

    RemoteCommand withArguments(Arguments part, Optional<IdempotencySequencer.Subset> operations) {
        return new RemoteCommand(
                name,
                route,
                encode(part),
                isBinary,
                traceparent,
                servedShards,
                durability,
                attempt,
                isFailoverRetry,
                operations);
    }

    RemoteCommand withServedShards(long shards) {
        return new RemoteCommand(
                name, route, arguments, isBinary, traceparent, shards, durability, attempt, isFailoverRetry, session);
    }

    RemoteCommand asRetry() {
        return new RemoteCommand(
                name,
                route,
                arguments,
                isBinary,
                traceparent,
                servedShards,
                durability,
                attempt.asRetry(),
                isFailoverRetry,
                session);
    }

    public boolean mayWrite() {
        return CommandCatalogue.get(name).mayWrite();
    }
}
