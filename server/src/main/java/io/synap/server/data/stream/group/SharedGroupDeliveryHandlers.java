package io.synap.server.data.stream.group;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.SharedGroupOperation.Retry;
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
 * Handles the commands that receive events of a shared group, and that ack, nack, reject or extend deliveries. Confined
 * to one event loop.
 *
 * <p>A receipt {@code offset-number} identifies a delivery. An offset alone refers to the event's last delivery.
 */
public final class SharedGroupDeliveryHandlers {
    /** The log space to allow for a read, without its names. */
    private static final int READ_LOG_BYTES = 64;

    /** The log space to allow for each receipt. */
    private static final long RECEIPT_LOG_BYTES = 32L;

    private static final int LIMIT_DEFAULT = 1;

    private final SharedGroupServiceAdapter adapter;
    private final SharedGroupDeliveryService deliveries;
    private final NativeByteString error = new NativeByteString();

    public SharedGroupDeliveryHandlers(SharedGroupServiceAdapter adapter) {
        this.adapter = adapter;
        this.deliveries = adapter.groupService().deliveries();
    }

    public void register(CommandRegistry registry) {
        registry.add(SharedGroupDescriptors.RECEIVE, this::receive)
                .add(SharedGroupDescriptors.ACK, this::ack)
                .add(SharedGroupDescriptors.NACK, this::nack)
                .add(SharedGroupDescriptors.REJECT, this::reject)
                .add(SharedGroupDescriptors.EXTEND, this::extend);
    }

    private void receive(CommandCall call) {
        adapter.selectSharedGroup(call);
        JsonObjectReader fields = call.payload();
        int countMax = Math.min(
                adapter.rooms.pageLimit(fields, LIMIT_DEFAULT),
                adapter.groupService().limits().countMax());
        long leaseMillis = fields.integer(SharedGroupDescriptors.LEASE_MS, 0);
        boolean noAck = fields.flag(DeliveryFields.NO_ACK);
        String consumer = fields.text(DeliveryFields.CONSUMER);
        byte[] room = adapter.room().toArray();
        byte[] group = adapter.group.toArray();
        long waitMillis = IntegerArguments.millis(fields, CommonCommandFields.WAIT_MS);
        LongPollReply attempt = (out, lastAttempt) -> {
            adapter.room().set(room);
            adapter.group.set(group);
            adapter.consumer.set(consumer);
            return tryReceiveAndReply(out, countMax, noAck, leaseMillis, lastAttempt);
        };
        if (waitMillis > 0) {
            call.poll(DataTypeStore.Kind.ROOM, List.of(room), waitMillis, attempt);
        } else {
            var _ = attempt.write(call.out(), /* isLastAttempt= */ true);
        }
    }

    private boolean tryReceiveAndReply(
            ResultEncoder out, int countMax, boolean noAck, long leaseMillis, boolean lastAttempt) {
        adapter.requireLogCapacity(READ_LOG_BYTES);
        RoomIdentity identity = adapter.rooms.withRoom(RoomIdentity::of);
        GroupDeliveryCopyBuffer batch = adapter.beginBatch(countMax);
        OperationOutcome outcome =
                deliveries.read(adapter.room(), adapter.group, adapter.consumer, countMax, noAck, leaseMillis, batch);
        // The group has reached its limit of unacknowledged events, or the memory limit. A long poll keeps waiting.
        if (SharedGroupDeliveryService.isGroupFull(outcome)) {
            if (lastAttempt) {
                throw SharedGroupDeliveryService.groupFullError(outcome.rejection());
            }
            return false;
        }
        ErrorCode rejection = outcome.rejection();
        if (rejection != null) {
            throw deliveries.rejectedReadError(rejection);
        }
        if (batch.count() == 0 && !lastAttempt) {
            return false;
        }
        out.beginObject().name("data").beginArray();
        for (int i = 0; i < batch.count(); i++) {
            out.beginObject().name("receipt").text(receipt(batch.offset(i), batch.deliveryNumber(i)));
            out.name("delivery_count").number(batch.deliveryCount(i));
            out.name("redelivered").flag(batch.isRedelivered(i));
            out.name("lease_ends_at").any(batch.deadline(i) == 0 ? null : batch.deadline(i));
            adapter.rooms.json().writeMembers(out, identity, batch.events(), batch.eventIndex(i), Data.NATURAL);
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
        adapter.selectSharedGroup(call);
        settle(call, deliveries.beginAck(adapter.room(), adapter.group));
    }

    private void nack(CommandCall call) {
        JsonObjectReader fields = call.payload();
        long delay = fields.integer(SharedGroupDescriptors.DELAY_MS, 0);
        boolean backoff = fields.flag(DeliveryFields.BACKOFF);
        boolean release = fields.flag(DeliveryFields.RELEASE);
        if (delay < 0 || (delay > 0 ? 1 : 0) + (backoff ? 1 : 0) + (release ? 1 : 0) > 1) {
            throw JsonObjectReader.invalid(
                    "'delay_ms' must not be negative, and 'delay_ms', 'backoff' and 'release' exclude each other");
        }
        if (release) {
            // A release does not count as a failed delivery.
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
        adapter.selectSharedGroup(call);
        String reason = call.payload().textOrNull(DeliveryFields.DELIVERY_ERROR);
        error.set(reason == null ? "" : reason);
        settle(call, deliveries.beginNack(adapter.room(), adapter.group, retry, error));
    }

    private void extend(CommandCall call) {
        adapter.selectSharedGroup(call);
        long leaseMillis = call.payload().integer(SharedGroupDescriptors.EXTEND_LEASE_MS);
        if (leaseMillis < SharedGroupDescriptors.EXTEND_LEASE_MS.min()) {
            throw JsonObjectReader.invalid("field 'lease_ms' must be at least 1");
        }
        settle(call, deliveries.beginExtend(adapter.room(), adapter.group, leaseMillis));
    }

    /** Adds the request's receipts to the operation that was begun, executes it, and writes a result for each. */
    private void settle(CommandCall call, SharedGroupDeliveryService operation) {
        List<String> receipts = new ArrayList<>();
        for (JsonNode element : call.payload().array(DeliveryFields.RECEIPTS, adapter.rooms.batchMax())) {
            String receipt = element.isValueNode() ? element.asText() : "";
            addReceipt(operation, receipt);
            receipts.add(receipt);
        }
        if (receipts.isEmpty()) {
            throw JsonObjectReader.invalid("field 'receipts' is empty");
        }
        adapter.requireLogCapacity(RECEIPT_LOG_BYTES * receipts.size() + error.length());
        OperationOutcomes.writeItems(call, "receipt", receipts, OperationOutcomes.checked(operation.executeBatch()));
    }

    private static void addReceipt(SharedGroupDeliveryService operation, String receipt) {
        int dash = receipt.indexOf('-');
        try {
            long offset = Long.parseLong(receipt, 0, dash < 0 ? receipt.length() : dash, 10);
            long number = dash < 0 ? 0 : Long.parseLong(receipt, dash + 1, receipt.length(), 10);
            operation.addDelivery(offset, number);
        } catch (NumberFormatException | IndexOutOfBoundsException e) {
            throw JsonObjectReader.invalid(
                    "'" + JsonObjectReader.shorten(receipt) + "' is not a receipt (offset-number)");
        }
    }
}
