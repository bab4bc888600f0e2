package io.synap.server.data.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.QueueOperation.Mode;
import io.synap.protocol.operation.QueueOperation.Scope;
import io.synap.server.core.command.InternalQueues;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.Utf8;
import io.synap.server.core.value.ValueJsonCodec;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Handles the commands that create, describe, list and delete queues. Confined to one event loop. */
final class QueueAdminHandlers {
    /** A name of the list. */
    private final NativeByteString text = new NativeByteString();

    /** More than the settings and their names need in the log. */
    private static final int CHANGE_BYTES = 512;

    private final QueueServiceAdapter store;
    private final CommandLimits limits;

    QueueAdminHandlers(QueueServiceAdapter store, CommandLimits limits) {
        this.store = store;
        this.limits = limits;
    }

    void register(CommandRegistry registry) {
        registry.add(QueueDescriptors.CREATE, this::create)
                .add(QueueDescriptors.DELETE, this::delete)
                .add(QueueDescriptors.LIST, this::list)
                .add(QueueDescriptors.LEN, this::length)
                .add(QueueDescriptors.STATS, this::stats)
                .add(QueueDescriptors.PURGE, this::purge)
                .add(QueueDescriptors.PAUSE, call -> pause(call, true))
                .add(QueueDescriptors.RESUME, call -> pause(call, false))
                .add(QueueDescriptors.PAGE_ROUTE, this::page)
                .add(QueueDescriptors.CONFIGURE_ROUTE, this::configure)
                .add(QueueDescriptors.UPDATE_ROUTE, this::update)
                .add(QueueDescriptors.DESCRIBE_ROUTE, this::describe)
                .add(QueueDescriptors.PURGE_DEAD_ROUTE, this::purgeDeadLetters);
    }

    /** Creates a queue or changes its settings, which are in {@code config} or beside the name. */
    private void create(CommandCall call) {
        store.readQueue(call);
        JsonObjectReader payload = call.payload();
        JsonObjectReader settings = payload.has(QueueFields.CONFIG) ? payload.object(QueueFields.CONFIG) : payload;
        boolean created = change(settings, payload.flag(QueueFields.NX) ? Mode.CREATE : Mode.EITHER);
        ResultEncoder out = call.out().beginObject().name("success").flag(true);
        writeName(out, "queue", store.queue);
        out.name("created").flag(created).endObject();
    }

    /** Creates a queue or changes its settings, and answers with all settings. */
    private void configure(CommandCall call) {
        configure(call, Mode.EITHER);
    }

    /** Changes settings of a queue that exists, and answers with all settings. */
    private void update(CommandCall call) {
        configure(call, Mode.UPDATE);
    }

    private void configure(CommandCall call, Mode mode) {
        store.readQueue(call);
        boolean created = change(call.payload(), mode);
        call.created(created);
        ResultEncoder out = call.out().beginObject();
        writeName(out, "name", store.queue);
        out.name("created").flag(created);
        out.name("settings").any(store.report().settings()).endObject();
    }

    /** Returns whether the queue was created. */
    private boolean change(JsonObjectReader settings, Mode mode) {
        store.ensureLogCapacity(CHANGE_BYTES);
        OperationOutcome outcome =
                store.commands().configure(store.queue, mode, QueueSettingsJsonParser.read(settings));
        return OperationOutcomes.checked(outcome).number() == 1;
    }

    static void writeName(ResultEncoder out, String field, NativeRange name) {
        ValueJsonCodec.named(out, field, name.address(), name.length());
    }

    static void markInternal(ResultEncoder out, NativeRange queue) {
        if (InternalQueues.isInternal(queue.toArray())) {
            out.name("internal").flag(true);
        }
    }

    private void delete(CommandCall call) {
        store.readQueue(call);
        store.ensureLogCapacity(0);
        OperationOutcome outcome = store.commands().delete(store.queue, call.isForced());
        boolean deleted = !QueueServiceAdapter.isAbsent(outcome.rejection(), call);
        long messages = deleted ? OperationOutcomes.checked(outcome).number() : 0;
        ResultEncoder out = call.out().beginObject().name("success").flag(deleted);
        out.name("deleted").flag(deleted);
        writeName(out, "queue", store.queue);
        out.name("messages").number(messages).endObject();
    }

    private void purge(CommandCall call) {
        String scope = call.arguments().textOrNull(QueueFields.SCOPE);
        purge(
                call,
                switch (scope) {
                    case null -> Scope.READY;
                    case "ready" -> Scope.READY;
                    case "all" -> Scope.ALL;
                    case "dead" -> Scope.DEAD;
                    default -> throw JsonObjectReader.invalid("'scope' must be ready, all or dead");
                });
    }

    private void purgeDeadLetters(CommandCall call) {
        purge(call, Scope.DEAD);
    }

    private void purge(CommandCall call, Scope scope) {
        store.readQueue(call);
        store.ensureLogCapacity(0);
        long purged = OperationOutcomes.checked(store.commands().purge(store.queue, scope))
                .number();
        ResultEncoder out = call.out().beginObject().name("success").flag(true);
        out.name("purged").number(purged).endObject();
    }

    private void pause(CommandCall call, boolean paused) {
        // The command has no fields; reading them refuses unknown ones in REST.
        call.payload();
        store.readQueue(call);
        store.ensureLogCapacity(CHANGE_BYTES);
        OperationOutcomes.checked(store.commands().pause(store.queue, paused));
        ResultEncoder out = call.out().beginObject().name("success").flag(true);
        out.name("paused").flag(paused).endObject();
    }

    private void length(CommandCall call) {
        store.readQueue(call);
        call.out().beginObject().name("depth").number(store.report().depth()).endObject();
    }

    private void stats(CommandCall call) {
        store.readQueue(call);
        QueueStatsSnapshot report = store.report();
        Map<String, Object> all = new LinkedHashMap<>(report.metrics(store.now()));
        all.put("settings", report.settings());
        if (InternalQueues.isInternal(store.queue.toArray())) {
            all.put("internal", true);
        }
        call.out().any(all);
    }

    /** As {@code queue.stats}, with the statistics in an object. */
    private void describe(CommandCall call) {
        store.readQueue(call);
        QueueStatsSnapshot report = store.report();
        ResultEncoder out = call.out().beginObject();
        writeName(out, "name", store.queue);
        markInternal(out, store.queue);
        out.name("settings").any(report.settings());
        out.name("stats").any(report.metrics(store.now())).endObject();
    }

    /** Lists names of queues; by default as many as a page can have. */
    private void list(CommandCall call) {
        int limit = ListPagination.limit(call.arguments(), limits.listMax(), limits);
        ShardAccessor access = store.commands().access();
        if (access.groups().servesAll()) {
            List<byte[]> names = names(call, limit);
            writeNames(call, names, QueueListCursor.next(names, limit));
        } else {
            QueueHandlerRegistry.QUEUES.names(
                    call,
                    access,
                    after(call),
                    limit,
                    (names, cursor) ->
                            writeNames(call, names.stream().map(Bytes::toArray).toList(), cursor));
        }
    }

    private void writeNames(CommandCall call, List<byte[]> names, @Nullable String cursor) {
        ResultEncoder out = call.out().beginObject();
        writeArray(out.name("queues"), names);
        List<byte[]> internal =
                names.stream().filter(InternalQueues::isInternal).toList();
        if (!internal.isEmpty()) {
            writeArray(out.name("internal"), internal);
        }
        out.name("cursor").any(cursor).endObject();
    }

    private void writeArray(ResultEncoder out, List<byte[]> names) {
        out.beginArray();
        for (byte[] name : names) {
            text.set(name);
            if (Utf8.isValid(text.address(), text.length())) {
                out.text(text.address(), text.length());
            } else {
                out.beginObject();
                writeName(out, "queue", text);
                out.endObject();
            }
        }
        out.endArray();
    }

    /** Lists queues with their statistics. */
    private void page(CommandCall call) {
        int limit = ListPagination.limit(call.arguments(), limits);
        ShardAccessor access = store.commands().access();
        if (!access.groups().servesAll()) {
            QueueHandlerRegistry.QUEUES.page(call, access, after(call), limit);
            return;
        }
        List<byte[]> names = names(call, limit);
        ListPagination.begin(call);
        call.defer(new QueueListWriter(store, names, limit));
    }

    private static @Nullable Bytes after(CommandCall call) {
        byte[] name = QueueListCursor.read(call.arguments().textOrNull(CommonCommandFields.CURSOR));
        return name == null ? null : Bytes.of(name);
    }

    private List<byte[]> names(CommandCall call, int limit) {
        return store.commands()
                .names(
                        QueueListCursor.read(call.arguments().textOrNull(CommonCommandFields.CURSOR)),
                        limit,
                        call.allowed().filter());
    }
}
