package io.synap.server.data.stream.group;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.SharedGroupOperation.Retry;
import io.synap.server.core.command.DeliveryFields;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.IntegerArguments;
import io.synap.server.core.dispatch.LongPollReply;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.SharedGroupDeliveryService;
import io.synap.server.data.stream.SharedGroupDescriptors;
import io.synap.server.data.stream.event.EventJsonWriter.Data;
import io.synap.server.data.stream.event.RoomIdentity;
import java.util.ArrayList;
import java.util.List;

/**
 * Handles the commands that receive events of a shared group, and acknowledge, return, reject or extend deliveries.
 * Confined to one event loop.
 *
 * <p>A receipt {@code offset-number} names a delivery. An offset alone names the last delivery of the event.
 */
public final class SharedGroupDeliveryHandlers {
    private static final int LIMIT_DEFAULT = 1;

    private final SharedGroupServiceAdapter store;
    private final SharedGroupDeliveryService deliveries;
    private final NativeByteString error = new NativeByteString();

    public SharedGroupDeliveryHandlers(SharedGroupServiceAdapter store) {
        this.store = store;
        this.deliveries = store.commands().deliveries();
    }

    public void register(CommandRegistry registry) {
        registry.add(SharedGroupDescriptors.RECEIVE, this::receive)
                .add(SharedGroupDescriptors.ACK, this::ack)
                .add(SharedGroupDescriptors.NACK, this::nack)
                .add(SharedGroupDescriptors.REJECT, this::reject)
                .add(SharedGroupDescriptors.EXTEND, this::extend);
    }

    private void receive(CommandCall call) {
        store.shared(call);
        JsonObjectReader fields = call.payload();
        int most = Math.min(
                store.rooms.limit(fields, LIMIT_DEFAULT),
                store.commands().limits().countMax());
        long lease = fields.integer(SharedGroupDescriptors.LEASE_MS, 0);
        boolean noAck = fields.flag(DeliveryFields.NO_ACK);
        String consumer = fields.text(DeliveryFields.CONSUMER);
        byte[] room = store.room().toArray();
        byte[] group = store.group.toArray();
        long wait = IntegerArguments.millis(fields, CommonCommandFields.WAIT_MS);
        LongPollReply attempt = (out, last) -> {
            store.room().set(room);
            store.group.set(group);
            store.consumer.set(consumer);
            return receive(out, most, noAck, lease, last);
        };
        if (wait > 0) {
            call.poll(DataTypeStore.Kind.ROOM, List.of(room), wait, attempt);
        } else {
            var _ = attempt.write(call.out(), true);
        }
    }

    private boolean receive(ResultEncoder out, int most, boolean noAck, long lease, boolean last) {
        store.requireLogCapacity(64);
        RoomIdentity label = store.rooms.with(RoomIdentity::of);
        GroupDeliveryCopyBuffer batch = store.batch(most);
        OperationOutcome outcome =
                deliveries.read(store.room(), store.group, store.consumer, most, noAck, lease, batch);
        if (SharedGroupDeliveryService.isGroupFull(outcome)) {
            if (last) {
                throw SharedGroupDeliveryService.groupFull(outcome.rejection());
            }
            return false;
        }
        ErrorCode rejection = outcome.rejection();
        if (rejection != null) {
            throw deliveries.readRejection(rejection);
        }
        if (batch.count() == 0 && !last) {
            return false;
        }
        out.beginObject().name("data").beginArray();
        for (int i = 0; i < batch.count(); i++) {
            out.beginObject().name("receipt").text(receipt(batch.offset(i), batch.number(i)));
            out.name("delivery_count").number(batch.deliveryCount(i));
            out.name("redelivered").flag(batch.isRedelivered(i));
            out.name("lease_ends_at").any(batch.deadline(i) == 0 ? null : batch.deadline(i));
            store.rooms.json().members(out, label, batch.events(), batch.event(i), Data.NATURAL);
            out.endObject();
        }
        batch.clear();
        out.endArray().endObject();
        return true;
    }

    static String receipt(long offset, long number) {
        return offset + "-" + number;
    }

    private void ack(CommandCall call) {
        store.shared(call);
        settle(call, deliveries.beginAck(store.room(), store.group));
    }

    private void nack(CommandCall call) {
        JsonObjectReader fields = call.payload();
        long delay = fields.integer(SharedGroupDescriptors.DELAY_MS, 0);
        boolean backoff = fields.flag(DeliveryFields.BACKOFF);
        boolean release = fields.flag(DeliveryFields.RELEASE);
        if (delay < 0 || (delay > 0 ? 1 : 0) + (backoff ? 1 : 0) + (release ? 1 : 0) > 1) {
            throw JsonObjectReader.invalid(
                    "'delay_ms' is not negative, and 'delay_ms', 'backoff' and 'release' exclude each other");
        }
        if (release) {
            nack(call, new Retry.Released());
        } else if (backoff) {
            nack(call, new Retry.Backoff());
        } else {
            nack(call, delay > 0 ? new Retry.After(delay) : new Retry.AtOnce());
        }
    }

    private void reject(CommandCall call) {
        nack(call, new Retry.Never());
    }

    private void nack(CommandCall call, Retry retry) {
        store.shared(call);
        String reason = call.payload().textOrNull(DeliveryFields.DELIVERY_ERROR);
        error.set(reason == null ? "" : reason);
        settle(call, deliveries.beginNack(store.room(), store.group, retry, error));
    }

    private void extend(CommandCall call) {
        store.shared(call);
        long lease = call.payload().integer(SharedGroupDescriptors.EXTEND_LEASE_MS);
        if (lease < SharedGroupDescriptors.EXTEND_LEASE_MS.min()) {
            throw JsonObjectReader.invalid("field 'lease_ms' must be at least 1");
        }
        settle(call, deliveries.beginExtend(store.room(), store.group, lease));
    }

    /** Applies the command that was started to the deliveries that the call names. */
    private void settle(CommandCall call, SharedGroupDeliveryService started) {
        List<String> receipts = new ArrayList<>();
        for (JsonNode each : call.payload().array(DeliveryFields.RECEIPTS, store.rooms.batchMax())) {
            String receipt = each.isValueNode() ? each.asText() : "";
            add(started, receipt);
            receipts.add(receipt);
        }
        if (receipts.isEmpty()) {
            throw JsonObjectReader.invalid("field 'receipts' is empty");
        }
        store.requireLogCapacity(32L * receipts.size() + error.length());
        OperationOutcomes.writeItems(call.out(), "receipt", receipts, OperationOutcomes.checked(started.settle()));
    }

    private static void add(SharedGroupDeliveryService started, String receipt) {
        int dash = receipt.indexOf('-');
        try {
            long offset = Long.parseLong(receipt, 0, dash < 0 ? receipt.length() : dash, 10);
            long number = dash < 0 ? 0 : Long.parseLong(receipt, dash + 1, receipt.length(), 10);
            started.delivery(offset, number);
        } catch (NumberFormatException | IndexOutOfBoundsException malformed) {
            throw JsonObjectReader.invalid(
                    "'" + JsonObjectReader.shorten(receipt) + "' is not a receipt (offset-number)");
        }
    }
}
