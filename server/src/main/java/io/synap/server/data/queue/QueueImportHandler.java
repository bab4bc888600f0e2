package io.synap.server.data.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.ImportedQueueMessage;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import java.util.List;

/**
 * Handles {@code queue.import}. It decodes the batch into records, which check every value, and logs their encoding. So
 * the engine never sees the bytes of a request. Confined to one event loop.
 */
final class QueueImportHandler {
    private final QueueServiceAdapter adapter;
    private final NativeByteString encoded = new NativeByteString();

    QueueImportHandler(QueueServiceAdapter adapter) {
        this.adapter = adapter;
    }

    void register(CommandRegistry registry) {
        registry.add(QueueDescriptors.IMPORT, this::importBatch);
    }

    private void importBatch(CommandCall call) {
        adapter.readQueue(call);
        QueueOperation.Import batch = readBatch(call.payload());
        if (batch.messages().stream().anyMatch(ImportedQueueMessage::hasServerFields)) {
            // The server runs a trusted job with its own permissions, so a grant on the queue is not enough.
            call.identity().permissions().requireAll(PermissionDomain.ADMIN, Permission.ADMIN);
        }
        if (call.payload().flag(QueueFields.DRY_RUN)) {
            adapter.queueService().checkLimits(batch);
            writeCounts(call, List.of(), new OperationOutcome());
            return;
        }
        adapter.ensureLogCapacity(encoded.length());
        OperationOutcome outcome =
                OperationOutcomes.checked(adapter.queueService().importBatch(batch));
        writeCounts(call, batch.messages(), outcome);
    }

    private static void writeCounts(CommandCall call, List<ImportedQueueMessage> messages, OperationOutcome outcome) {
        long present = 0;
        long importedBefore = 0;
        long knownKeys = 0;
        long renumbered = 0;
        for (int item = 0; item < outcome.count(); item++) {
            long id = outcome.itemNumber(item);
            if (outcome.itemError(item) == null && id == 0) {
                present++;
            } else if (id < 0) {
                importedBefore++;
            } else if (outcome.itemError(item) == ErrorCode.KEY_EXISTS) {
                knownKeys++;
            } else if (id != 0 && id != messages.get(item).state().id()) {
                renumbered++;
            }
        }
        call.out()
                .beginObject()
                .name(QueueFields.IMPORTED.name())
                .number(outcome.number())
                .name(QueueFields.RENUMBERED.name())
                .number(renumbered)
                .name(QueueFields.PRESENT.name())
                .number(present)
                .name(QueueFields.IMPORTED_BEFORE.name())
                .number(importedBefore)
                .name(QueueFields.KNOWN_KEYS.name())
                .number(knownKeys)
                .name(QueueFields.WITHOUT_CAPACITY.name())
                .number(messages.size() - outcome.number() - present - importedBefore - knownKeys)
                .endObject();
    }

    private QueueOperation.Import readBatch(JsonObjectReader fields) {
        QueuePayloadJsonCodec.read(fields, /* isJson= */ false, encoded);
        try {
            return QueueOperationCodec.readImport(
                    Bytes.of(adapter.queue), new OperationBodyReader().wrap(encoded.address(), encoded.length()));
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw JsonObjectReader.invalid("the batch is malformed: " + e.getMessage());
        }
    }
}
