package io.synap.server.data.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.operation.QueueOperation.Mode;
import io.synap.protocol.operation.QueueOperation.Scope;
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
    private static final int LIST_COUNT = 100;
    /** Maximum number of elements in a page. */
    private static final int LIST_COUNT_MAX = 1_000;

    private final QueueService queues;
    private final RespQueueSettingsParser settings = new RespQueueSettingsParser();

    RespQueueAdminCommands(QueueService queues) {
        this.queues = queues;
    }

    void register(RespCommandTable table) {
        table.add(QueueDescriptors.CREATE, this::create);
        table.add(QueueDescriptors.DELETE, call -> number(call, queues.delete(call.nameAt(1), false)));
        table.add(QueueDescriptors.PURGE, this::purge);
        table.add(QueueDescriptors.PAUSE, call -> ok(call, queues.pause(call.nameAt(1), true)));
        table.add(QueueDescriptors.RESUME, call -> ok(call, queues.pause(call.nameAt(1), false)));
        table.add(
                QueueDescriptors.LEN, call -> call.reply().integer(report(call).depth()));
        table.add(QueueDescriptors.STATS, this::stats);
        table.add(QueueDescriptors.LIST, this::list);
    }

    private void create(RespCommandContext call) {
        settings.parse(call, 2);
        Mode mode = settings.onlyNew() ? Mode.CREATE : Mode.EITHER;
        ok(call, queues.configure(call.nameAt(1), mode, settings.changes()));
    }

    private void purge(RespCommandContext call) {
        Scope scope = Scope.READY;
        if (call.count() > 2) {
            if (call.count() == 3 && call.is(2, "ALL")) {
                scope = Scope.ALL;
            } else if (call.count() == 3 && call.is(2, "DEAD")) {
                scope = Scope.DEAD;
            } else {
                throw RespCommandContext.syntax();
            }
        }
        number(call, queues.purge(call.nameAt(1), scope));
    }

    static void number(RespCommandContext call, OperationOutcome outcome) {
        if (!call.rejected(outcome)) {
            call.reply().integer(outcome.number());
        }
    }

    private static void ok(RespCommandContext call, OperationOutcome outcome) {
        if (!call.rejected(outcome)) {
            call.reply().ok();
        }
    }

    private QueueStatsSnapshot report(RespCommandContext call) {
        return QueueStatsSnapshot.of(queues, call.nameAt(1));
    }

    private void stats(RespCommandContext call) {
        QueueStatsSnapshot report = report(call);
        Map<String, Object> all =
                new LinkedHashMap<>(report.metrics(call.access().now()));
        all.putAll(report.settings());
        RespValueWriter.write(call.reply(), all);
    }

    private void list(RespCommandContext call) {
        int count = LIST_COUNT;
        byte @Nullable [] after = null;
        boolean withInternal = false;
        for (int i = 1; i < call.count(); i++) {
            boolean more = i + 1 < call.count();
            if (more && call.is(i, "CURSOR")) {
                after = QueueListCursor.read(call.text(++i));
            } else if (more && call.is(i, "COUNT")) {
                count = count(call, ++i);
            } else if (call.is(i, "WITHINTERNAL")) {
                withInternal = true;
            } else {
                throw RespCommandContext.syntax();
            }
        }
        List<byte[]> names = queues.names(after, count, call.allowed().filter());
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

    /** Reads the number of elements of a page. */
    static int count(RespCommandContext call, int argument) {
        long count = call.integer(argument);
        if (count < 1) {
            throw RespCommandContext.error("COUNT must be at least 1");
        }
        return (int) Math.min(LIST_COUNT_MAX, count);
    }
}
