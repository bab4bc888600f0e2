package io.synap.server.call.stream;

import io.synap.engine.stream.Failures;
import io.synap.engine.stream.Group;
import io.synap.engine.stream.GroupConsumer;
import io.synap.engine.stream.Pending;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.operation.DeathReason;
import io.synap.server.node.Access;
import io.synap.server.stream.EventIdText;
import io.synap.server.value.ValueOutput;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the state of a pending event or dead letter.
 *
 * @param reason why it is a dead letter; null for a pending event
 * @param at for a dead letter, when it became one; for a pending event, when its lease or delay ends, 0 for never
 */
record PendingFacts(
        long offset,
        String streamId,
        String receipt,
        @Nullable String consumer,
        String state,
        @Nullable DeathReason reason,
        int deliveries,
        long deliveredAt,
        long at,
        String error,
        List<Attempt> history) {

    /** A delivery that failed. */
    private record Attempt(
            long endedAt, String cause, @Nullable String consumer) {}

    /** Copies the state while the shard is locked. */
    static PendingFacts of(Group group, long pending, Access access) {
        long failures = Group.failures(pending);
        List<Attempt> history = new ArrayList<>();
        for (int i = 0; i < Failures.attempts(failures); i++) {
            history.add(new Attempt(
                    access.toWall(Failures.endedAt(failures, i)),
                    cause(Failures.cause(failures, i)),
                    name(group.consumerByNumber(Failures.consumer(failures, i)))));
        }
        DeathReason reason = Pending.reason(pending);
        int errorLength = Failures.errorLength(failures);
        return new PendingFacts(
                Pending.offset(pending),
                EventIdText.text(Pending.idMillis(pending), Pending.idNumber(pending)),
                DeliveryCalls.receipt(Pending.offset(pending), Pending.deliveryNumber(pending)),
                name(group.holder(pending)),
                state(pending, reason),
                reason,
                Pending.deliveries(pending),
                access.toWall(Pending.deliveredAt(pending)),
                access.toWall(reason == null ? Pending.deadline(pending) : Pending.diedAt(pending)),
                errorLength == 0 ? "" : RoomLabel.text(Memory.toArray(Failures.error(failures), errorLength)),
                history);
    }

    private static @Nullable String name(@Nullable GroupConsumer consumer) {
        return consumer == null ? null : RoomLabel.text(consumer.name());
    }

    private static String state(long pending, @Nullable DeathReason reason) {
        if (reason != null) {
            return "dead";
        }
        if (Pending.isAvailable(pending)) {
            return "available";
        }
        return Pending.isDelayed(pending) ? "delayed" : "leased";
    }

    private static String cause(int cause) {
        return switch (cause) {
            case Failures.LEASE_EXPIRED -> "lease_expired";
            case Failures.NACKED -> "nacked";
            case Failures.REJECTED -> "rejected";
            default -> "gone";
        };
    }

    void write(ValueOutput out) {
        out.beginObject().name("offset").number(offset).name("stream_id").text(streamId);
        out.name("receipt").text(receipt).name("state").text(state);
        out.name("consumer").any(consumer).name("delivery_count").number(deliveries);
        out.name("handed_out_at").number(deliveredAt);
        if (reason == null) {
            out.name("deadline").any(at == 0 ? null : at);
        } else {
            out.name("reason").text(reason.text()).name("died_at").number(at);
        }
        out.name("last_error").any(error.isEmpty() ? null : error);
        out.name("history").beginArray();
        for (Attempt each : history) {
            out.beginObject().name("ended_at").number(each.endedAt());
            out.name("how").text(each.cause()).name("consumer").any(each.consumer());
            out.endObject();
        }
        out.endArray().endObject();
    }
}
