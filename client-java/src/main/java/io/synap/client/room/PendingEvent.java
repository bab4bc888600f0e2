package io.synap.client.room;

import io.synap.client.wire.Value;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * An event that a shared group has delivered and that is not acknowledged yet, or a dead letter. Immutable.
 *
 * @param state leased, available, delayed or dead
 * @param until when the lease or the delay ends
 * @param reason why it is a dead letter: rejected, expired, max_deliveries or max_length
 * @param died when it became a dead letter
 * @param history the results of its deliveries
 */
public record PendingEvent(
        long offset,
        String streamId,
        String receipt,
        String state,
        Optional<String> consumer,
        int deliveryCount,
        Instant handedOut,
        Optional<Instant> until,
        Optional<String> reason,
        Optional<Instant> died,
        Optional<String> lastError,
        List<Attempt> history) {
    /**
     * A delivery that has ended.
     *
     * @param how lease_expired, nacked, rejected or gone
     */
    public record Attempt(Instant ended, String how, Optional<String> consumer) {}

    static PendingEvent read(Value value) {
        return new PendingEvent(
                value.get("offset").integer(),
                value.get("stream_id").text(),
                value.get("receipt").text(),
                value.get("state").text(),
                value.get("consumer").textIfAny(),
                Math.toIntExact(value.get("delivery_count").integer()),
                RoomResponseDecoder.time(value.get("handed_out_at")),
                RoomResponseDecoder.timeIfAny(value.get("deadline")),
                value.get("reason").textIfAny(),
                RoomResponseDecoder.timeIfAny(value.get("died_at")),
                value.get("last_error").textIfAny(),
                RoomResponseDecoder.list(
                        value.get("history"),
                        each -> new Attempt(
                                RoomResponseDecoder.time(each.get("ended_at")),
                                each.get("how").text(),
                                each.get("consumer").textIfAny())));
    }
}
