package io.synap.server.data.queue;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.QueueOperationCodec;
import io.synap.protocol.operation.QueueSetting;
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
    private final QueueServiceAdapter store;
    private final CommandLimits limits;
    private final NativeByteString error = new NativeByteString();
    private final NativeByteString name = new NativeByteString();
    private final DeliveryReceiptParser receipt = new DeliveryReceiptParser();

    QueueAckHandlers(QueueServiceAdapter store, CommandLimits limits) {
        this.store = store;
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
            store.readQueue(call);
            handler.handle(call);
        };
    }

    /** Acknowledges deliveries of {@link QueueServiceAdapter#queue}. */
    void ack(CommandCall call) {
        store.commands().beginAck(store.queue);
        settle(call);
    }

    /**
     * Returns deliveries to {@link QueueServiceAdapter#queue}. With {@code release} they do not count, so that no message
     * becomes a dead letter. With {@code requeue: false}, which is of the hivellm/synap-compatible API, it rejects
     * them.
     */
    void nack(CommandCall call) {
        JsonObjectReader fields = call.payload();
        if (fields.has(QueueFields.REQUEUE) && !fields.flag(QueueFields.REQUEUE)) {
            reject(call);
            return;
        }
        long delay = delay(call);
        store.commands().beginNack(store.queue, delay, delay == QueueOperationCodec.RELEASE ? null : error(fields));
        settle(call);
    }

    private static long delay(CommandCall call) {
        // Clients of the hivellm/synap-compatible API expect the message behind all others.
        boolean published = call.answersAbsence() || call.dialect() == ApiDialect.SHORT;
        long atOnce = published ? QueueOperationCodec.BEHIND : 0;
        JsonObjectReader fields = call.payload();
        boolean backoff = fields.flag(DeliveryFields.BACKOFF);
        boolean release = fields.flag(DeliveryFields.RELEASE);
        if (backoff && release) {
            throw JsonObjectReader.invalid("'backoff' and 'release' exclude each other");
        }
        boolean inSeconds = fields.has(QueueFields.DELAY_SECS);
        if (!fields.has(QueueFields.DELAY_MS) && !inSeconds) {
            return release ? QueueOperationCodec.RELEASE : backoff ? QueueOperationCodec.BACKOFF : atOnce;
        }
        long delay = inSeconds
                ? QueueSettingsJsonParser.millis(fields.integer(QueueFields.DELAY_SECS))
                : fields.integer(QueueFields.DELAY_MS);
        if (backoff || release || delay < 0) {
            throw JsonObjectReader.invalid("'delay_ms' is not negative, and excludes 'backoff' and 'release'");
        }
        return inSeconds && delay == 0 ? atOnce : delay;
    }

    private void reject(CommandCall call) {
        store.commands().beginReject(store.queue, error(call.payload()));
        settle(call);
    }

    private @Nullable NativeByteString error(JsonObjectReader fields) {
        String text = fields.textOrNull(DeliveryFields.DELIVERY_ERROR);
        return text == null ? null : error.set(text);
    }

    private void extend(CommandCall call) {
        long lease = QueueReceiveHandlers.lease(call.payload());
        if (!QueueSetting.LEASE_MILLIS.allows(lease)) {
            throw JsonObjectReader.invalid("field 'lease_ms' is missing");
        }
        if (call.payload().flag(QueueFields.KEEP_LONGER)) {
            extendToAtLeast(call, lease);
        } else {
            store.commands().beginExtend(store.queue, lease);
            settle(call);
        }
    }

    /** The transaction keeps another extension from getting between the read and the write. */
    private void extendToAtLeast(CommandCall call, long lease) {
        if (call.payload().has(DeliveryFields.RECEIPTS) || call.payload().has(QueueFields.IDS)) {
            throw JsonObjectReader.invalid("'keep_longer' needs a single receipt");
        }
        call.name(1, name, "receipt", "message_id", "id");
        long id = receipt.parse(name).id();
        ShardAccessor access = store.commands().access();
        access.begin(1L << HashSlots.shardOf(store.queue.address(), store.queue.length()));
        try {
            long remaining = store.commands().leaseDeadline(store.queue, id) - access.now();
            store.commands().beginExtend(store.queue, Math.clamp(remaining, lease, QueueSetting.MILLIS_MAX));
            settle(call);
        } finally {
            access.commit();
        }
    }

    private void settle(CommandCall call) {
        Consumer<DeliveryReceiptParser> add = each -> store.commands().addDelivery(each.id(), each.delivery());
        String several = call.payload().has(DeliveryFields.RECEIPTS) ? "receipts" : "ids";
        if (call.payload().has(several)) {
            settleAll(call, several, add);
        } else {
            settleOne(call, add, "receipt", "message_id", "id");
        }
    }

    /** Executes the operation that was started on one message; its error is the command's error. */
    void settleOne(CommandCall call, Consumer<DeliveryReceiptParser> add, String... names) {
        call.name(1, name, names);
        add.accept(receipt.parse(name));
        store.ensureLogCapacityForOperation();
        OperationOutcome outcome = OperationOutcomes.checked(store.commands().settle());
        ErrorCode refused = outcome.itemError(0);
        if (refused != null) {
            throw new SynapException(refused);
        }
        call.out().beginObject().name("success").flag(true).endObject();
    }

    /** Executes the operation that was started on the messages in a field, and writes a result for each. */
    void settleAll(CommandCall call, String field, Consumer<DeliveryReceiptParser> add) {
        List<String> receipts = new ArrayList<>();
        for (JsonNode each : call.payload().array(field, limits.batchMax())) {
            String text = each.isValueNode() ? each.asText() : "";
            add.accept(receipt.parse(name.set(text)));
            receipts.add(text);
        }
        store.ensureLogCapacityForOperation();
        OperationOutcomes.writeItems(
                call.out(),
                "receipt",
                receipts,
                OperationOutcomes.checked(store.commands().settle()));
    }
}
