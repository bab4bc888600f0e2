package io.synap.server.transport.websocket;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RetrySafety;
import io.synap.server.core.command.DeliveryFields;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ShardGroupTopology;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A forwarded request without a reply. Confined to its event loop. */
final class ForwardedRequest {
    static final long WAIT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(LeaderTracker.WAIT_MILLIS_MAX);

    /** So that a request which breaks its link is not sent forever. */
    private static final int REPEATS_MAX = 3;

    final WebSocketCommandCall call;

    /** The one that decides where it goes, or {@link ShardGroupTopology#LEADER}. */
    int shard;

    /** Bit i is shard i. None if it follows a subscription, or is for the own leader. */
    long shards;

    /** The name of the subscription that it is about; null for none. */
    final @Nullable String follows;

    /** Where it is; null while it waits here. */
    @Nullable
    ForwardingLinkClient link;

    /** When it was sent, or when it may be sent. */
    long sentNanos = System.nanoTime();

    /** The time in another group does not count, because a request can wait for messages there. */
    long deadlineNanos;

    ForwardedRequest(WebSocketCommandCall call, int shard, long shards, @Nullable String follows) {
        this.call = call;
        this.shard = shard;
        this.shards = shards;
        this.follows = follows;
        this.deadlineNanos = sentNanos + call.routingNanosLeft;
    }

    /** Keeps the remainder of the timeout for the case that this node reroutes the request. A long poll can meet many failovers. */
    void keepDeadline() {
        // The wait for earlier requests or for the target of a cancel has no timeout.
        if (!call.waits() && !call.awaitsEarlier() && call.cancelTarget == 0) {
            call.routingNanosLeft = deadlineNanos - System.nanoTime();
        }
    }

    boolean isForLeader() {
        return shard == ShardGroupTopology.LEADER && follows == null && call.cancelTarget == 0;
    }

    /** Whether later commands of the connection must see its effect. They overtake a command that waits, as on a single server. */
    static boolean writes(WebSocketCommandCall call) {
        CommandSpec command = call.command();
        return command == null
                || ((command.mayWrite() || command.permission() != Permission.READ)
                        && !command.waits()
                        && call.subscriptionName() == null);
    }

    /** Whether a single server would answer it before it starts the next command. Extensions answer on other threads. */
    boolean isSequential() {
        CommandSpec command = call.command();
        return command == null || writes(call) || (!command.waits() && command.family() != CommandFamily.LOGS);
    }

    /** Whether a later read must not overtake it. A blocking pop executes at once if there is an element. */
    boolean precedes(CommandSpec read) {
        CommandSpec command = call.command();
        return command == null || !command.waits() || (command.writes() && command.domain() == read.domain());
    }

    /** Takes it back from its link, to be sent after a pause. */
    void takeBack(long pauseNanos) {
        long now = System.nanoTime();
        link = null;
        deadlineNanos += now - sentNanos;
        sentNanos = now + pauseNanos;
    }

    /**
     * Those requests of a lost link that must not be repeated. A repeat must not follow a later write to its shard, which may have been
     * committed. The next leader checks that among numbered writes.
     *
     * @param inFlight in the client's order
     */
    static List<ForwardedRequest> unrepeatable(List<ForwardedRequest> inFlight) {
        List<ForwardedRequest> lost = new ArrayList<>();
        long written = 0;
        long writtenWithoutNumber = 0;
        for (ForwardedRequest each : inFlight.reversed()) {
            long named = each.namedShards();
            boolean numbered = each.call.isNumbered();
            boolean overtaken = (named & (numbered ? writtenWithoutNumber : written)) != 0 && !each.call.waits();
            boolean safe = each.isAboutSubscription()
                    || each.isLeasedReceive()
                    || ((numbered || each.isIdempotent()) && !overtaken);
            if (!safe || each.call.repeats() >= REPEATS_MAX) {
                lost.add(each);
            }
            if (writes(each.call)) {
                written |= named;
                writtenWithoutNumber |= numbered ? 0 : named;
            }
        }
        return lost.reversed();
    }

    private boolean isAboutSubscription() {
        return follows != null || call.subscriptionName() != null;
    }

    /** Like a consumer that subscribes again: the deliveries that were lost return when their leases end. */
    private boolean isLeasedReceive() {
        CommandSpec command = call.command();
        JsonNode noAck = call.payload().find(DeliveryFields.NO_ACK);
        return command != null
                && command.waits()
                && (noAck == null || !noAck.asBoolean(true))
                && command.takes().fields().stream()
                        .anyMatch(each -> each.name().equals(DeliveryFields.NO_ACK.name()));
    }

    private boolean isIdempotent() {
        CommandSpec command = call.command();
        return command != null && command.retry() == RetrySafety.FREELY;
    }

    /** All shards, unless its arguments tell them. */
    private long namedShards() {
        CommandSpec command = call.command();
        if (command == null) {
            return -1L;
        }
        if (!command.needsData()) {
            return 0;
        }
        long named = command.names().isEmpty() ? -1L : 0;
        for (CommandSpec.Name each : command.names()) {
            JsonNode name = call.payload().find(each.argument());
            named |= name != null && name.isTextual()
                    ? 1L << HashSlots.shardOf(name.textValue().getBytes(StandardCharsets.UTF_8))
                    : -1L;
        }
        return named;
    }
}
