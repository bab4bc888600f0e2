package io.synap.server.data.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.queue.QueueMessageState;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.command.DeliveryFields;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.completion.RedriveStartListener;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Handles the commands that list, show and remove messages and dead letters, and publish dead letters again. Confined
 * to one event loop.
 */
final class QueueDeadLetterHandlers {
    private static final int REDRIVE_BYTES = 2048;

    private final QueueServiceAdapter store;
    private final QueueAckHandlers settle;
    private final CommandLimits limits;
    private final QueueMessageJsonWriter json;
    private final RedriveStartListener redrives;
    private final NativeByteString name = new NativeByteString();
    private final NativeByteString error = new NativeByteString();
    private final DeliveryReceiptParser receipt = new DeliveryReceiptParser();
    private final Consumer<DeliveryReceiptParser> addId;

    QueueDeadLetterHandlers(
            QueueServiceAdapter store,
            QueueAckHandlers settle,
            CommandLimits limits,
            QueueMessageJsonWriter json,
            RedriveStartListener redrives) {
        this.store = store;
        this.settle = settle;
        this.limits = limits;
        this.json = json;
        this.redrives = redrives;
        this.addId = each -> store.commands().addId(each.id());
    }

    void register(CommandRegistry registry) {
        registry.add(QueueDescriptors.DEAD, call -> list(call, true))
                .add(QueueDescriptors.MESSAGES, call -> list(call, false))
                .add(QueueDescriptors.DEADGET, call -> show(call, true))
                .add(QueueDescriptors.REDRIVE, this::redrive)
                .add(QueueDescriptors.REDRIVESTATE, this::redriveState)
                .add(QueueDescriptors.REDRIVESTOP, this::stopRedrive)
                .add(QueueDescriptors.PEEK, call -> show(call, false))
                .add(QueueDescriptors.REMOVE, this::remove)
                .add(QueueDescriptors.REMOVE_DEAD_ROUTE, this::removeDeadLetter);
    }

    private void list(CommandCall call, boolean dead) {
        store.readQueue(call);
        RequestParameters arguments = call.arguments();
        DeadLetterPredicate filter =
                dead ? DeadLetterPredicate.of(arguments, store.commands().access()) : null;
        int limit = ListPagination.limit(arguments, limits);
        long cursor = ListPagination.position(arguments.textOrNull(CommonCommandFields.CURSOR));
        // Reports an absent queue before the result begins.
        store.report();
        QueueMessagePageWriter list =
                new QueueMessagePageWriter(store, json, filter, cursor, limit, arguments.flag(QueueFields.PREVIEW));
        ListPagination.begin(call);
        call.defer(list);
    }

    /** Writes a message with its payload and its history. */
    private void show(CommandCall call, boolean onlyDead) {
        store.readQueue(call);
        QueuePayloadJsonCodec.Form form = QueuePayloadJsonCodec.Form.of(
                call.arguments().textOrNull(QueueFields.TYPE), QueuePayloadJsonCodec.Form.TEXT);
        call.name(1, name, QueueFields.MESSAGE_ID.name(), QueueFields.ID.name());
        QueueMessageCopyBuffer found = store.receiver().messages();
        if (!store.commands().message(store.queue, receipt.parse(name).id(), found)
                || (onlyDead && QueueMessageBlock.state(found.message(0)) != QueueMessageState.DEAD)) {
            found.clear();
            throw new SynapException(ErrorCode.MESSAGE_NOT_FOUND);
        }
        ResultEncoder out = call.out().beginObject();
        json.listed(out, found.message(0));
        json.payload(out, found, 0, form);
        json.history(out, found.message(0));
        out.endObject();
    }

    /** Publishes dead letters again: those in {@code ids}, or all that match, at once or with a rate. */
    private void redrive(CommandCall call) {
        store.readQueue(call);
        JsonObjectReader fields = call.payload();
        QueueService commands = store.commands();
        if (fields.has(QueueFields.IDS)) {
            commands.beginRedrive(store.queue);
            settle.settleAll(call, "ids", addId);
            return;
        }
        DeadLetterPredicate filter = DeadLetterPredicate.of(fields, commands.access());
        long rate = fields.integer(DeliveryFields.RATE_PER_SECOND, 0);
        if (rate < 0 || rate > Integer.MAX_VALUE) {
            throw JsonObjectReader.invalid("'rate_per_second' is out of range");
        }
        OperationRequester by = call.checkedRequester();
        store.ensureLogCapacity(REDRIVE_BYTES);
        OperationOutcome outcome = OperationOutcomes.checked(commands.redriveMatching(
                store.queue,
                filter.reason(),
                error.set(filter.error()),
                filter.diedFromMillis(),
                filter.diedBeforeMillis(),
                fields.integer(DeliveryFields.REDRIVE_LIMIT, 0),
                (int) rate));
        redrives.started(by, Bytes.of(store.queue.toArray()), Bytes.EMPTY);
        ResultEncoder out = call.out().beginObject();
        out.name("redriven_at_once").number(outcome.number());
        writeState(out);
        out.endObject();
    }

    private void redriveState(CommandCall call) {
        store.readQueue(call);
        ResultEncoder out = call.out().beginObject();
        writeState(out);
        out.endObject();
    }

    private void writeState(ResultEncoder out) {
        for (Map.Entry<String, Object> each : store.report().redrive().entrySet()) {
            out.name(each.getKey()).any(each.getValue());
        }
    }

    private void stopRedrive(CommandCall call) {
        store.readQueue(call);
        store.ensureLogCapacity(0);
        OperationOutcome outcome = OperationOutcomes.checked(store.commands().endRedrive(store.queue));
        call.out().beginObject().name("stopped").flag(outcome.number() == 1).endObject();
    }

    /** Removes messages in any state: one by {@code message_id}, several by {@code ids}. */
    private void remove(CommandCall call) {
        store.readQueue(call);
        store.commands().beginRemove(store.queue, false);
        if (call.payload().has(QueueFields.IDS)) {
            settle.settleAll(call, "ids", addId);
        } else {
            settle.settleOne(call, addId, "message_id", "id");
        }
    }

    /** Removes a dead letter; a message in another state is not found. */
    private void removeDeadLetter(CommandCall call) {
        store.readQueue(call);
        store.commands().beginRemove(store.queue, true);
        settle.settleOne(call, addId, "message_id", "id");
    }
}
