package io.synap.server.data.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.oplog.QueueOperation.ConfigureMode;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.server.core.command.InternalQueues;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.codec.RespValueWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Commands that create, describe, list and delete queues. Confined to one event loop. */
final class RespQueueAdminCommands {
    private static final int LIST_COUNT_DEFAULT = 100;
    /** Maximum number of elements in a page. */
    private static final int LIST_COUNT_MAX = 1_000;

    private final QueueService queueService;
    private final RespQueueSettingsParser settings = new RespQueueSettingsParser();

    RespQueueAdminCommands(QueueService queueService) {
        this.queueService = queueService;
    }

    void register(RespCommandTable table) {
        table.add(QueueDescriptors.CREATE, this::create);
        table.add(
                QueueDescriptors.DELETE,
                call -> replyNumber(call, queueService.delete(call.checkedName(1), /* force= */ false)));
        table.add(QueueDescriptors.PURGE, this::purge);
        table.add(
                QueueDescriptors.PAUSE,
                call -> replyOk(call, queueService.setPaused(call.checkedName(1), /* paused= */ true)));
        table.add(
                QueueDescriptors.RESUME,
                call -> replyOk(call, queueService.setPaused(call.checkedName(1), /* paused= */ false)));
        table.add(
                QueueDescriptors.LEN,
                call -> call.reply().integer(snapshot(call).depth()));
        table.add(QueueDescriptors.STATS, this::stats);
        table.add(QueueDescriptors.LIST, this::list);
    }

    private void create(RespCommandContext call) {
        settings.parse(call, 2);
        ConfigureMode mode = settings.onlyNew() ? ConfigureMode.CREATE : ConfigureMode.EITHER;
        replyOk(call, queueService.configureForClient(call.checkedName(1), mode, settings.changes()));
    }

    private void purge(RespCommandContext call) {
        PurgeScope scope = PurgeScope.READY;
        if (call.count() > 2) {
            if (call.count() == 3 && call.is(2, "ALL")) {
                scope = PurgeScope.ALL;
            } else if (call.count() == 3 && call.is(2, "DEAD")) {
                scope = PurgeScope.DEAD;
            } else {
                throw RespCommandContext.syntaxError();
            }
        }
        replyNumber(call, queueService.purge(call.checkedName(1), scope));
    }

    static void replyNumber(RespCommandContext call, OperationOutcome outcome) {
        if (!call.replyIfRejected(outcome)) {
            call.reply().integer(outcome.number());
        }
    }

    private static void replyOk(RespCommandContext call, OperationOutcome outcome) {
        if (!call.replyIfRejected(outcome)) {
            call.reply().ok();
        }
    }

    private QueueStatsSnapshot snapshot(RespCommandContext call) {
        return QueueStatsSnapshot.of(queueService, call.checkedName(1));
    }

    private void stats(RespCommandContext call) {
        QueueStatsSnapshot snapshot =
                QueueStatsSnapshot.withWorkers(queueService, call.checkedName(1), /* listedMax= */ 0);
        Map<String, Object> fields =
                new LinkedHashMap<>(snapshot.metrics(call.access().now()));
        fields.putAll(snapshot.settings());
        RespValueWriter.write(call.reply(), fields);
    }

    private void list(RespCommandContext call) {
        int count = LIST_COUNT_DEFAULT;
        byte @Nullable [] after = null;
        boolean withInternal = false;
        for (int i = 1; i < call.count(); i++) {
            boolean hasValue = i + 1 < call.count();
            if (hasValue && call.is(i, "CURSOR")) {
                after = QueueListCursor.read(call.text(++i));
            } else if (hasValue && call.is(i, "COUNT")) {
                count = parsePageSize(call, ++i);
            } else if (call.is(i, "WITHINTERNAL")) {
                withInternal = true;
            } else {
                throw RespCommandContext.syntaxError();
            }
        }
        List<byte[]> names =
                queueService.listNames(after, count, call.accessFilter().filter());
        call.reply().array(withInternal ? 3 : 2);
        call.reply().bulk(Objects.requireNonNullElse(QueueListCursor.next(names, count), QueueListCursor.START));
        call.reply().array(names.size());
        names.forEach(call.reply()::bulk);
        if (withInternal) {
            List<byte[]> internal =
                    names.stream().filter(InternalQueues::isInternal).toList();
            call.reply().array(internal.size());
            internal.forEach(call.reply()::bulk);
        }
    }

    /** Parses the value of a COUNT option, and caps it at the maximum page size. */
    static int parsePageSize(RespCommandContext call, int argument) {
        long count = call.integer(argument);
        if (count < 1) {
            throw RespCommandContext.error("COUNT must be at least 1");
        }
        return (int) Math.min(LIST_COUNT_MAX, count);
    }
}
