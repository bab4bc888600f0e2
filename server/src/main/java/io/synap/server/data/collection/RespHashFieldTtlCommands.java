package io.synap.server.data.collection;

import static io.synap.server.data.collection.CollectionAccessor.find;
import static io.synap.server.data.collection.CollectionAccessor.locked;
import static io.synap.server.data.collection.CollectionAccessor.write;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.operation.CollectionOperationWriter;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The commands for hash field TTLs, and HGETDEL. Confined to one event loop. */
final class RespHashFieldTtlCommands {
    private static final ValueType HASH = ValueType.HASH;

    // The results for a field.
    private static final int ABSENT = -2;
    private static final int NO_DEADLINE = -1;
    private static final int REMOVED = 2;

    /** The options of HEXPIRE, HGETEX and HSETEX. */
    private enum Option {
        NX,
        XX,
        GT,
        LT,
        FNX,
        FXX,
        EX,
        PX,
        EXAT,
        PXAT,
        KEEPTTL,
        PERSIST
    }

    private static final Set<Option> TIMES = EnumSet.of(Option.EX, Option.PX, Option.EXAT, Option.PXAT);
    private static final Set<Option> CONDITIONS = EnumSet.range(Option.NX, Option.LT);
    private static final List<Set<Option>> OF_GET = List.of(timesOr(Option.PERSIST));
    private static final List<Set<Option>> OF_SET =
            List.of(timesOr(Option.KEEPTTL), EnumSet.of(Option.NX, Option.XX), EnumSet.of(Option.FNX, Option.FXX));

    private final CollectionAccessor keys;
    private final OperationBatch batch = new OperationBatch();

    // The current command.
    private final Set<Option> options = EnumSet.noneOf(Option.class);
    /** The argument with the time; 0 for none. */
    private int time;

    private Option unit = Option.EX;

    RespHashFieldTtlCommands(CollectionAccessor keys) {
        this.keys = keys;
    }

    private static Set<Option> timesOr(Option other) {
        Set<Option> all = EnumSet.copyOf(TIMES);
        all.add(other);
        return all;
    }

    void register(RespCommandTable table) {
        table.add(HashDescriptors.HEXPIRE, locked(1, request -> expire(request, Option.EX)));
        table.add(HashDescriptors.HPEXPIRE, locked(1, request -> expire(request, Option.PX)));
        table.add(HashDescriptors.HEXPIREAT, locked(1, request -> expire(request, Option.EXAT)));
        table.add(HashDescriptors.HPEXPIREAT, locked(1, request -> expire(request, Option.PXAT)));
        table.add(HashDescriptors.HTTL, locked(1, request -> deadlines(request, Option.EX)));
        table.add(HashDescriptors.HPTTL, locked(1, request -> deadlines(request, Option.PX)));
        table.add(HashDescriptors.HEXPIRETIME, locked(1, request -> deadlines(request, Option.EXAT)));
        table.add(HashDescriptors.HPEXPIRETIME, locked(1, request -> deadlines(request, Option.PXAT)));
        table.add(HashDescriptors.HPERSIST, locked(1, this::persist));
        table.add(HashDescriptors.HGETDEL, locked(1, this::getAndRemove));
        table.add(HashDescriptors.HGETEX, locked(1, this::get));
        table.add(HashDescriptors.HSETEX, locked(1, this::set));
    }

    /** The first field after {@code FIELDS count} at an argument, where each field has this many arguments. */
    private static int fields(RespCommandContext request, int at, int width) {
        long count = at + 1 < request.count() ? request.integer(at + 1) : 0;
        int rest = request.count() - at - 2;
        if (count < 1 || rest % width != 0 || count != rest / width) {
            throw CollectionArgumentParser.error(
                    "numfields should be greater than 0 and match the provided number of fields");
        }
        return at + 2;
    }

    /** The argument that is the word FIELDS; if there is none, the number of arguments. */
    private static int keyword(RespCommandContext request, int from) {
        int at = from;
        while (at < request.count() && !request.is(at, "FIELDS")) {
            at++;
        }
        return at + 1 < request.count() ? at : request.count();
    }

    private static @Nullable Option option(RespCommandContext request, int index, Set<Option> allowed) {
        return allowed.stream()
                .filter(each -> request.is(index, each.name()))
                .findAny()
                .orElse(null);
    }

    /** Reads the options before FIELDS, at most one of each group, and returns that argument. */
    private int parse(RespCommandContext request, List<Set<Option>> groups) {
        options.clear();
        time = 0;
        int end = keyword(request, 2);
        for (int i = 2; i < end && end < request.count(); i++) {
            Option found = null;
            for (int group = 0; found == null && group < groups.size(); group++) {
                found = option(request, i, groups.get(group));
                if (found != null && !options.contains(found) && !Collections.disjoint(options, groups.get(group))) {
                    throw CollectionArgumentParser.syntax();
                }
            }
            if (found == null || (TIMES.contains(found) && ++i == end)) {
                throw CollectionArgumentParser.syntax();
            }
            options.add(found);
            if (TIMES.contains(found)) {
                time = i;
                unit = found;
            }
        }
        return end;
    }

    /** The deadline in an argument, on the time scale of the state. */
    private static long deadline(RespCommandContext request, int index, Option unit) {
        long number = request.integer(index);
        long factor = unit == Option.EX || unit == Option.EXAT ? 1000 : 1;
        long base = unit == Option.EX || unit == Option.PX ? request.access().now() : 0;
        if (number < 0 || number > (Long.MAX_VALUE - base) / factor) {
            throw request.invalidExpire();
        }
        return base == 0 ? request.access().ofWall(number * factor) : base + number * factor;
    }

    private int parseConditions(RespCommandContext request) {
        options.clear();
        int end = keyword(request, 3);
        for (int i = 3; i < end && end < request.count(); i++) {
            Option condition = option(request, i, CONDITIONS);
            if (condition == null) {
                throw CollectionArgumentParser.error("Unsupported option " + request.text(i));
            }
            options.add(condition);
        }
        if (options.contains(Option.NX) && options.size() > 1) {
            throw CollectionArgumentParser.error("NX and XX, GT or LT options at the same time are not compatible");
        }
        if (options.contains(Option.GT) && options.contains(Option.LT)) {
            throw CollectionArgumentParser.error("GT and LT options at the same time are not compatible");
        }
        return end;
    }

    private void expire(RespCommandContext request, Option timeUnit) {
        int first = fields(request, parseConditions(request), 1);
        long deadline = deadline(request, 2, timeUnit);
        boolean removes = deadline <= request.access().now();
        change(request, keys.open(request, 1, HASH), first, deadline, event(request, deadline), (hash, before) -> {
            boolean changes = before != ABSENT && allows(before, deadline);
            request.reply().integer(before == ABSENT ? ABSENT : !changes ? 0 : removes ? REMOVED : 1);
            return changes;
        });
    }

    private boolean allows(long before, long deadline) {
        return before == 0
                ? !options.contains(Option.XX) && !options.contains(Option.GT)
                : !options.contains(Option.NX)
                        && (!options.contains(Option.GT) || deadline > before)
                        && (!options.contains(Option.LT) || deadline < before);
    }

    private static KeyspaceEventType event(RespCommandContext request, long deadline) {
        return deadline == 0
                ? KeyspaceEventType.HPERSIST
                : deadline <= request.access().now() ? KeyspaceEventType.HEXPIRED : KeyspaceEventType.HEXPIRE;
    }

    private void persist(RespCommandContext request) {
        int first = fields(request, 2, 1);
        change(request, keys.open(request, 1, HASH), first, 0, KeyspaceEventType.HPERSIST, (hash, before) -> {
            request.reply().integer(before == ABSENT ? ABSENT : before == 0 ? NO_DEADLINE : 1);
            return before > 0;
        });
    }

    private void getAndRemove(RespCommandContext request) {
        int first = fields(request, 2, 1);
        change(
                request,
                keys.open(request, 1, HASH),
                first,
                1,
                KeyspaceEventType.HDEL,
                (hash, before) -> value(request, hash, before));
    }

    private void get(RespCommandContext request) {
        int first = fields(request, parse(request, OF_GET), 1);
        CollectionCursor opened = keys.read(request, 1, HASH);
        long deadline = time == 0 ? 0 : deadline(request, time, unit);
        change(
                request,
                opened,
                first,
                deadline,
                event(request, deadline),
                (hash, before) -> value(request, hash, before) && !options.isEmpty());
    }

    private static boolean value(RespCommandContext request, CollectionCursor hash, long before) {
        if (before == ABSENT) {
            request.reply().nullBulk();
        } else {
            CollectionItemWriter.VALUE.write(hash, request.reply());
        }
        return before != ABSENT;
    }

    /** Writes the result for one field, and returns whether it gets the deadline. */
    private interface Decision {
        /** @param before the field's deadline; 0 for none, or ABSENT */
        boolean changes(CollectionCursor hash, long before);
    }

    /** Replies for each field, and gives some of them a deadline. A field that is named again is seen with that deadline. */
    private void change(
            RespCommandContext request,
            CollectionCursor hash,
            int first,
            long deadline,
            KeyspaceEventType event,
            Decision decision) {
        boolean removes = deadline != 0 && deadline <= request.access().now();
        long key = request.key(1);
        CollectionOperationWriter writer = removes
                ? keys.writer().remove(HASH, key, request.length(1))
                : keys.writer().expire(key, request.length(1));
        request.reply().array(request.count() - first);
        try (OffHeapMemberBuffer changed = new OffHeapMemberBuffer()) {
            for (int i = first; i < request.count(); i++) {
                long before = find(request, hash, i) ? hash.deadline() : ABSENT;
                if (changed.contains(request.address(i), request.length(i))) {
                    before = removes ? ABSENT : deadline;
                }
                if (decision.changes(hash, before) && changed.addIfAbsent(request.address(i), request.length(i))) {
                    writer.member(request.address(i), request.length(i));
                    if (!removes) {
                        writer.deadline(deadline);
                    }
                }
            }
            if (changed.size() > 0) {
                request.reserveReply();
                write(request, event, writer.end());
            }
        }
    }

    private void set(RespCommandContext request) {
        int first = fields(request, parse(request, OF_SET), 2);
        CollectionCursor hash = keys.open(request, 1, HASH);
        if (options.contains(hash.size() == 0 ? Option.XX : Option.NX)) {
            request.reply().integer(0);
            return;
        }
        long deadline = time == 0 ? 0 : deadline(request, time, unit);
        boolean conditional = options.contains(Option.FNX) || options.contains(Option.FXX);
        for (int i = first; conditional && i < request.count(); i += 2) {
            if (options.contains(find(request, hash, i) ? Option.FNX : Option.FXX)) {
                request.reply().integer(0);
                return;
            }
        }
        int keeps = options.contains(Option.KEEPTTL) ? CollectionOperationWriter.KEEP_DEADLINES : 0;
        CollectionOperationWriter writer = keys.writer().put(HASH, request.key(1), request.length(1), keeps);
        long put = RespHashCommands.pairs(request, first, writer);
        if (deadline == 0) {
            write(request, KeyspaceEventType.HSET, put);
        } else {
            setAndExpire(request, put, first, deadline);
        }
        request.reply().integer(1);
    }

    /** One batch, so that the TTLs cannot be refused after the fields are stored. */
    private void setAndExpire(RespCommandContext request, long put, int first, long deadline) {
        request.access().ensureServing();
        try {
            batch.add(put);
            batch.event(KeyspaceEventType.HSET);
            CollectionOperationWriter writer = keys.writer().expire(request.address(1), request.length(1));
            for (int i = first; i < request.count(); i += 2) {
                writer.member(request.address(i), request.length(i)).deadline(deadline);
            }
            batch.add(writer.end());
            batch.event(event(request, deadline));
            request.access().batches().admit(batch);
            request.access().batches().applyLocked(batch);
        } finally {
            batch.clear();
        }
    }

    private void deadlines(RespCommandContext request, Option timeUnit) {
        if (request.integer(3) != request.count() - 4) {
            throw CollectionArgumentParser.syntax();
        }
        ShardAccessor access = request.access();
        CollectionCursor hash = keys.read(request, 1, HASH);
        request.reply().array(request.count() - 4);
        for (int i = 4; i < request.count(); i++) {
            long deadline = find(request, hash, i) ? hash.deadline() : ABSENT;
            if (deadline <= 0) {
                request.reply().integer(deadline == 0 ? NO_DEADLINE : ABSENT);
                continue;
            }
            long millis =
                    timeUnit == Option.EX || timeUnit == Option.PX ? deadline - access.now() : access.toWall(deadline);
            boolean seconds = timeUnit == Option.EX || timeUnit == Option.EXAT;
            request.reply().integer(seconds ? Long.divideUnsigned(millis + 500, 1000) : millis);
        }
    }
}
