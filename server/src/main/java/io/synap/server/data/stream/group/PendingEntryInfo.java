package io.synap.server.data.stream.group;

import io.synap.engine.retry.DeliveryFailureHistory;
import io.synap.engine.stream.GroupConsumer;
import io.synap.engine.stream.PendingStreamEntry;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.DeathReason;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.data.stream.event.RoomIdentity;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the state of a pending event or dead letter.
 *
 * @param reason why it is a dead letter; null for a pending event
 * @param stateMillis for a dead letter, when it was dead-lettered; for a pending event, when its lease or delay ends, 0
 *     for never
 */
record PendingEntryInfo(
        long offset,
        String streamId,
        String receipt,
        @Nullable String consumer,
        String state,
        @Nullable DeathReason reason,
        int deliveries,
        long deliveredAt,
        long stateMillis,
        String error,
        List<Attempt> history) {

    /** A delivery that failed. */
    private record Attempt(
            long endedAt, String cause, @Nullable String consumer) {}

    /** Copies the state while the shard is locked. */
    static PendingEntryInfo of(SharedConsumerGroup group, long entryAddress, ShardAccessor access) {
        long failures = SharedConsumerGroup.failureHistory(entryAddress);
        List<Attempt> history = new ArrayList<>();
        for (int i = 0; i < DeliveryFailureHistory.attempts(failures); i++) {
            history.add(new Attempt(
                    access.toWall(DeliveryFailureHistory.endedAt(failures, i)),
                    cause(DeliveryFailureHistory.cause(failures, i)),
                    name(group.consumerByNumber(DeliveryFailureHistory.consumer(failures, i)))));
        }
        DeathReason reason = PendingStreamEntry.reason(entryAddress);
        int errorLength = DeliveryFailureHistory.errorLength(failures);
        return new PendingEntryInfo(
                PendingStreamEntry.offset(entryAddress),
                StreamIdCodec.text(
                        PendingStreamEntry.idMillis(entryAddress), PendingStreamEntry.idNumber(entryAddress)),
                SharedGroupDeliveryHandlers.receipt(
                        PendingStreamEntry.offset(entryAddress), PendingStreamEntry.deliveryNumber(entryAddress)),
                name(group.holder(entryAddress)),
                state(entryAddress, reason),
                reason,
                PendingStreamEntry.deliveries(entryAddress),
                access.toWall(PendingStreamEntry.deliveredAt(entryAddress)),
                access.toWall(
                        reason == null
                                ? PendingStreamEntry.deadline(entryAddress)
                                : PendingStreamEntry.deadLetteredAt(entryAddress)),
                errorLength == 0
                        ? ""
                        : RoomIdentity.text(RawMemory.toArray(DeliveryFailureHistory.error(failures), errorLength)),
                history);
    }

    private static @Nullable String name(@Nullable GroupConsumer consumer) {
        return consumer == null ? null : RoomIdentity.text(consumer.name());
    }

    private static String state(long entryAddress, @Nullable DeathReason reason) {
        if (reason != null) {
            return "dead";
        }
        if (PendingStreamEntry.isAvailable(entryAddress)) {
            return "available";
        }
        return PendingStreamEntry.isDelayed(entryAddress) ? "delayed" : "leased";
    }

    private static String cause(int cause) {
        return switch (cause) {
            case DeliveryFailureHistory.LEASE_EXPIRED -> "lease_expired";
            case DeliveryFailureHistory.NACKED -> "nacked";
            case DeliveryFailureHistory.REJECTED -> "rejected";
            default -> "gone";
        };
    }

    void write(ResultEncoder out) {
        out.beginObject().name("offset").number(offset).name("stream_id").text(streamId);
        out.name("receipt").text(receipt).name("state").text(state);
        out.name("consumer").any(consumer).name("delivery_count").number(deliveries);
        out.name("handed_out_at").number(deliveredAt);
        if (reason == null) {
            out.name("deadline").any(stateMillis == 0 ? null : stateMillis);
        } else {
            out.name("reason").text(reason.text()).name("died_at").number(stateMillis);
        }
        out.name("last_error").any(error.isEmpty() ? null : error);
        out.name("history").beginArray();
        for (Attempt attempt : history) {
            out.beginObject().name("ended_at").number(attempt.endedAt());
            out.name("how").text(attempt.cause()).name("consumer").any(attempt.consumer());
            out.endObject();
        }
        out.endArray().endObject();
    }
}
