package io.synap.server.data.queue;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.Field;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.server.core.command.DeliveryFields;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandHandler;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles the commands that ack, nack or reject deliveries, or extend their leases. Confined to one event loop.
 *
 * <p>A client names a delivery by its receipt in the path or in {@code receipt}, {@code message_id} or {@code id}. A message
 * ID stands for the message's current delivery. {@code receipts} or {@code ids} name several deliveries; the result then has
 * an element for each, with its error.
 */
final class QueueAckHandlers {
    private final QueueServiceAdapter adapter;
    private final CommandLimits limits;
    private final NativeByteString error = new NativeByteString();
    private final NativeByteString receiptText = new NativeByteString();
    private final DeliveryReceiptParser receipt = new DeliveryReceiptParser();

    QueueAckHandlers(QueueServiceAdapter adapter, CommandLimits limits) {
        this.adapter = adapter;
        this.limits = limits;
    }

    void register(CommandRegistry registry) {
        registry.add(QueueDescriptors.ACK, withQueue(this::ack))
                .add(QueueDescriptors.NACK, withQueue(this::nack))
                .add(QueueDescriptors.REJECT, withQueue(this::reject))
                .add(QueueDescriptors.EXTEND, withQueue(this::extend));
    }

    private CommandHandler withQueue(CommandHandler handler) {
        return call -> {
            adapter.readQueue(call);
            handler.handle(call);
        };
    }

    /** Acknowledges deliveries of {@link QueueServiceAdapter#queue}. */
    void ack(CommandCall call) {
        adapter.queueService().beginAck(adapter.queue);
        settle(call);
    }

    /**
     * Requeues deliveries of {@link QueueServiceAdapter#queue}. With {@code release}, the delivery does not count as an
     * attempt, so no message is dead-lettered; a delay then postpones the message. With {@code requeue: false} of the hivellm/synap-compatible API, the
     * deliveries are rejected instead.
     */
    void nack(CommandCall call) {
        JsonObjectReader fields = call.payload();
        if (fields.has(QueueFields.REQUEUE) && !fields.flag(QueueFields.REQUEUE)) {
            reject(call);
            return;
        }
        long delay = delay(call);
        if (fields.flag(DeliveryFields.RELEASE)) {
            adapter.queueService().beginPostpone(adapter.queue, delay);
        } else {
            adapter.queueService().beginNack(adapter.queue, delay, readErrorText(fields));
        }
        settle(call);
    }

    /**
     * Returns the redelivery delay in milliseconds, or a sentinel of {@link QueueOperationCodec}: BACKOFF for the
     * queue's backoff, or REQUEUE_AT_TAIL. A release has no sentinel.
     */
    private static long delay(CommandCall call) {
        // Clients of the hivellm/synap-compatible API expect the message at the tail of the queue.
        boolean compatibleApi = call.treatsMissingAsEmpty() || call.dialect() == ApiDialect.SHORT;
        JsonObjectReader fields = call.payload();
        boolean backoff = fields.flag(DeliveryFields.BACKOFF);
        boolean release = fields.flag(DeliveryFields.RELEASE);
        long noDelay = compatibleApi && !release ? QueueOperationCodec.REQUEUE_AT_TAIL : 0;
        if (backoff && release) {
            throw JsonObjectReader.invalid("'backoff' and 'release' exclude each other");
        }
        boolean inSeconds = fields.has(QueueFields.DELAY_SECS);
        if (!fields.has(QueueFields.DELAY_MS) && !inSeconds) {
            return backoff ? QueueOperationCodec.BACKOFF : noDelay;
        }
        long delay = inSeconds
                ? QueueSettingsJsonParser.secondsToMillis(fields.integer(QueueFields.DELAY_SECS))
                : fields.integer(QueueFields.DELAY_MS);
        if (backoff || delay < 0) {
            throw JsonObjectReader.invalid("'delay_ms' is not negative, and excludes 'backoff'");
        }
        return inSeconds && delay == 0 ? noDelay : delay;
    }

    private void reject(CommandCall call) {
        adapter.queueService().beginReject(adapter.queue, readErrorText(call.payload()));
        settle(call);
    }

    private @Nullable NativeByteString readErrorText(JsonObjectReader fields) {
        String text = fields.textOrNull(DeliveryFields.DELIVERY_ERROR);
        return text == null ? null : error.set(text);
    }

    private void extend(CommandCall call) {
        long leaseMillis = QueueReceiveHandlers.leaseMillis(call.payload());
        // An absent lease is parsed as 0. Other invalid values have already been refused.
        if (!QueueSetting.LEASE_MILLIS.allows(leaseMillis)) {
            throw JsonObjectReader.invalid("field 'lease_ms' is missing");
        }
        if (call.payload().flag(QueueFields.KEEP_LONGER)) {
            extendToAtLeast(call, leaseMillis);
        } else {
            adapter.queueService().beginExtend(adapter.queue, leaseMillis);
            settle(call);
        }
    }

    /**
     * Extends a lease without ever shortening it. A shard transaction makes the read of the deadline and the write
     * atomic.
     */
    private void extendToAtLeast(CommandCall call, long leaseMillis) {
        if (call.payload().has(DeliveryFields.RECEIPTS) || call.payload().has(QueueFields.IDS)) {
            throw JsonObjectReader.invalid("'keep_longer' needs a single receipt");
        }
        call.name(1, receiptText, "receipt", "message_id", "id");
        long id = receipt.parse(receiptText).id();
        ShardAccessor access = adapter.queueService().access();
        access.begin(1L << HashSlots.shardOf(adapter.queue.address(), adapter.queue.length()));
        try {
            long remaining = adapter.queueService().leaseDeadline(adapter.queue, id) - access.now();
            adapter.queueService()
                    .beginExtend(adapter.queue, Math.clamp(remaining, leaseMillis, QueueSetting.MILLIS_MAX));
            settle(call);
        } finally {
            access.commit();
        }
    }

    /**
     * Adds the request's receipts to the ack, nack, reject or extend operation that the caller has begun, and executes
     * it.
     */
    private void settle(CommandCall call) {
        Consumer<DeliveryReceiptParser> addItem =
                parsed -> adapter.queueService().addDelivery(parsed.id(), parsed.delivery());
        call.payload().refuseBoth(DeliveryFields.RECEIPTS, QueueFields.IDS);
        for (Field single : List.of(DeliveryFields.RECEIPT, QueueFields.MESSAGE_ID)) {
            call.payload().refuseBoth(single, DeliveryFields.RECEIPTS);
            call.payload().refuseBoth(single, QueueFields.IDS);
        }
        String batchField = call.payload().has(DeliveryFields.RECEIPTS) ? "receipts" : "ids";
        if (call.payload().has(batchField)) {
            settleAll(call, batchField, addItem);
        } else {
            settleOne(call, addItem, "receipt", "message_id", "id");
        }
    }

    /**
     * Adds one receipt to the operation that the caller has begun, and executes it. An error for that receipt fails the
     * command.
     */
    void settleOne(CommandCall call, Consumer<DeliveryReceiptParser> addItem, String... names) {
        // Read the receipt from the second path variable, or from one of the named fields.
        call.name(1, receiptText, names);
        addItem.accept(receipt.parse(receiptText));
        adapter.ensureLogCapacityForOperation();
        OperationOutcome outcome =
                OperationOutcomes.checked(adapter.queueService().executeBatch());
        ErrorCode errorCode = outcome.itemError(0);
        if (errorCode != null) {
            throw new SynapException(errorCode);
        }
        call.out().beginObject().name("success").flag(true).endObject();
    }

    /**
     * Adds the receipts of an array field to the operation that the caller has begun, executes it, and writes a result
     * for each receipt.
     */
    void settleAll(CommandCall call, String field, Consumer<DeliveryReceiptParser> addItem) {
        List<String> receipts = new ArrayList<>();
        for (JsonNode element : call.payload().array(field, limits.batchMax())) {
            String text = element.isValueNode() ? element.asText() : "";
            addItem.accept(receipt.parse(receiptText.set(text)));
            receipts.add(text);
        }
        adapter.ensureLogCapacityForOperation();
        OperationOutcomes.writeItems(
                call,
                "receipt",
                receipts,
                OperationOutcomes.checked(adapter.queueService().executeBatch()));
    }
}
