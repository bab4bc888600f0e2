package io.synap.server.resp;

import io.synap.engine.family.Outcome;
import io.synap.protocol.operation.QueueOperation.Mode;
import io.synap.protocol.operation.QueueOperation.Scope;
import io.synap.server.command.CommandSpec;
import io.synap.server.queue.QueueCursor;
import io.synap.server.queue.QueueReport;
import io.synap.server.queue.ServerQueues;
import io.synap.server.security.Domain;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Commands that create, describe, list and delete queues. Confined to one event loop. */
final class QueueAdminCommands {
    private static final int LIST_COUNT = 100;
    /** Maximum number of elements in a page. */
    private static final int LIST_COUNT_MAX = 1_000;

    private final QueueSettingsParser settings = new QueueSettingsParser();

    void register(CommandTable table) {
        table.add("QCREATE", this::create);
        table.add("QDELETE", call -> number(call, call.queues().delete(call.nameAt(1), false)));
        table.add("QPURGE", QueueAdminCommands::purge);
        table.add("QPAUSE", call -> ok(call, call.queues().pause(call.nameAt(1), true)));
        table.add("QRESUME", call -> ok(call, call.queues().pause(call.nameAt(1), false)));
        table.add("QLEN", call -> call.reply().integer(report(call).depth()));
        table.add("QSTATS", QueueAdminCommands::stats);
        table.add("QLIST", QueueAdminCommands::list);
    }

    private void create(Call call) {
        settings.parse(call, 2);
        Mode mode = settings.onlyNew() ? Mode.CREATE : Mode.EITHER;
        ok(call, call.queues().configure(call.nameAt(1), mode, settings.changes()));
    }

    /** The handler with the check of {@link io.synap.server.command.AllowedNames#requireQueue}, if its command changes a queue. */
    static CommandHandler authorized(CommandSpec spec, CommandHandler handler) {
        if (spec.domain() != Domain.QUEUE || !spec.writes()) {
            return handler;
        }
        return call -> {
            call.allowed().requireQueue(call.access(), call.nameAt(1));
            handler.execute(call);
        };
    }

    private static void purge(Call call) {
        Scope scope = Scope.READY;
        if (call.count() > 2) {
            if (call.count() == 3 && call.is(2, "ALL")) {
                scope = Scope.ALL;
            } else if (call.count() == 3 && call.is(2, "DEAD")) {
                scope = Scope.DEAD;
            } else {
                throw Call.syntax();
            }
        }
        number(call, call.queues().purge(call.nameAt(1), scope));
    }

    static void number(Call call, Outcome outcome) {
        if (!call.rejected(outcome)) {
            call.reply().integer(outcome.number());
        }
    }

    private static void ok(Call call, Outcome outcome) {
        if (!call.rejected(outcome)) {
            call.reply().ok();
        }
    }

    private static QueueReport report(Call call) {
        return QueueReport.of(call.queues(), call.nameAt(1));
    }

    private static void stats(Call call) {
        QueueReport report = report(call);
        Map<String, Object> all =
                new LinkedHashMap<>(report.figures(call.access().now()));
        all.putAll(report.settings());
        ValueWriter.write(call.reply(), all);
    }

    private static void list(Call call) {
        int count = LIST_COUNT;
        byte @Nullable [] after = null;
        boolean withInternal = false;
        for (int i = 1; i < call.count(); i++) {
            boolean more = i + 1 < call.count();
            if (more && call.is(i, "CURSOR")) {
                after = QueueCursor.read(call.text(++i));
            } else if (more && call.is(i, "COUNT")) {
                count = count(call, ++i);
            } else if (call.is(i, "WITHINTERNAL")) {
                withInternal = true;
            } else {
                throw Call.syntax();
            }
        }
        List<byte[]> names = call.queues().names(after, count, call.allowed().filter());
        call.reply().array(withInternal ? 3 : 2);
        call.reply().bulk(Objects.requireNonNullElse(QueueCursor.next(names, count), QueueCursor.START));
        call.reply().array(names.size());
        names.forEach(call.reply()::bulk);
        if (withInternal) {
            List<byte[]> internal =
                    names.stream().filter(ServerQueues::isInternal).toList();
            call.reply().array(internal.size());
            internal.forEach(call.reply()::bulk);
        }
    }

    /** Reads the number of elements of a page. */
    static int count(Call call, int argument) {
        long count = call.integer(argument);
        if (count < 1) {
            throw Call.error("COUNT must be at least 1");
        }
        return (int) Math.min(LIST_COUNT_MAX, count);
    }
}
