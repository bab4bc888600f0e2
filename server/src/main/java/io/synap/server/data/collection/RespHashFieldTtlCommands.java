package io.synap.server.data.collection;

import static io.synap.server.data.collection.CollectionAccessor.find;
import static io.synap.server.data.collection.CollectionAccessor.locked;
import static io.synap.server.data.collection.CollectionAccessor.write;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.ValueType;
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

/**
 * The commands for hash field TTLs, and HGETDEL. A field's deadline is its expiry time in milliseconds on the state
 * machine's clock, or 0 if it has no TTL. Confined to one event loop.
 */
final class RespHashFieldTtlCommands {
    private static final ValueType HASH = ValueType.HASH;

    // The per-field reply codes.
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

    private static final Set<Option> TIME_OPTIONS = EnumSet.of(Option.EX, Option.PX, Option.EXAT, Option.PXAT);
    private static final Set<Option> CONDITIONS = EnumSet.range(Option.NX, Option.LT);
    private static final List<Set<Option>> HGETEX_OPTION_GROUPS = List.of(timeOptionsPlus(Option.PERSIST));
    private static final List<Set<Option>> HSETEX_OPTION_GROUPS = List.of(
            timeOptionsPlus(Option.KEEPTTL), EnumSet.of(Option.NX, Option.XX), EnumSet.of(Option.FNX, Option.FXX));

    private final CollectionAccessor collections;
    private final OperationBatch batch = new OperationBatch();

    // The parsed options of the current command.
    private final Set<Option> options = EnumSet.noneOf(Option.class);
    /** The index of the time argument; 0 if there is none. */
    private int timeIndex;

    private Option timeOption = Option.EX;

    RespHashFieldTtlCommands(CollectionAccessor collections) {
        this.collections = collections;
    }

    private static Set<Option> timeOptionsPlus(Option other) {
        Set<Option> all = EnumSet.copyOf(TIME_OPTIONS);
        all.add(other);
        return all;
    }

    void register(RespCommandTable table) {
        table.add(HashDescriptors.HEXPIRE, locked(1, request -> expire(request, Option.EX)));
        table.add(HashDescriptors.HPEXPIRE, locked(1, request -> expire(request, Option.PX)));
        table.add(HashDescriptors.HEXPIREAT, locked(1, request -> expire(request, Option.EXAT)));
        table.add(HashDescriptors.HPEXPIREAT, locked(1, request -> expire(request, Option.PXAT)));
        table.add(HashDescriptors.HTTL, locked(1, request -> replyDeadlines(request, Option.EX)));
        table.add(HashDescriptors.HPTTL, locked(1, request -> replyDeadlines(request, Option.PX)));
        table.add(HashDescriptors.HEXPIRETIME, locked(1, request -> replyDeadlines(request, Option.EXAT)));
        table.add(HashDescriptors.HPEXPIRETIME, locked(1, request -> replyDeadlines(request, Option.PXAT)));
        table.add(HashDescriptors.HPERSIST, locked(1, this::persist));
        table.add(HashDescriptors.HGETDEL, locked(1, this::getAndRemove));
        table.add(HashDescriptors.HGETEX, locked(1, this::getEx));
        table.add(HashDescriptors.HSETEX, locked(1, this::setEx));
    }

    /** Validates the clause {@code FIELDS count …} at an argument index, and returns the index of the first field. */
    private static int parseFieldsClause(RespCommandContext request, int index, int argumentsPerField) {
        long count = index + 1 < request.count() ? request.integer(index + 1) : 0;
        int rest = request.count() - index - 2;
        if (count < 1 || rest % argumentsPerField != 0 || count != rest / argumentsPerField) {
            throw CollectionArgumentParser.error(
                    "numfields should be greater than 0 and match the provided number of fields");
        }
        return index + 2;
    }

    /** Returns the index of the keyword FIELDS, or the number of arguments if it is missing. */
    private static int indexOfFieldsKeyword(RespCommandContext request, int from) {
        int index = from;
        while (index < request.count() && !request.is(index, "FIELDS")) {
            index++;
        }
        return index + 1 < request.count() ? index : request.count();
    }

    private static @Nullable Option matchOption(RespCommandContext request, int index, Set<Option> allowed) {
        return allowed.stream()
                .filter(candidate -> request.is(index, candidate.name()))
                .findAny()
                .orElse(null);
    }

    /** Parses the options before FIELDS, at most one of each group, and returns the index of FIELDS. */
    private int parseOptions(RespCommandContext request, List<Set<Option>> groups) {
        options.clear();
        timeIndex = 0;
        int end = indexOfFieldsKeyword(request, 2);
        for (int i = 2; i < end && end < request.count(); i++) {
            Option option = null;
            for (int group = 0; option == null && group < groups.size(); group++) {
                option = matchOption(request, i, groups.get(group));
                if (option != null && !options.contains(option) && !Collections.disjoint(options, groups.get(group))) {
                    throw CollectionArgumentParser.syntaxError();
                }
            }
            // A time option consumes the next argument, which must come before FIELDS.
            if (option == null || (TIME_OPTIONS.contains(option) && ++i == end)) {
                throw CollectionArgumentParser.syntaxError();
            }
            options.add(option);
            if (TIME_OPTIONS.contains(option)) {
                timeIndex = i;
                timeOption = option;
            }
        }
        return end;
    }

    /** Parses a time argument to a deadline on the state machine's clock. */
    private static long parseDeadline(RespCommandContext request, int index, Option timeOption) {
        long number = request.integer(index);
        long millisPerUnit = timeOption == Option.EX || timeOption == Option.EXAT ? 1000 : 1;
        long base = timeOption == Option.EX || timeOption == Option.PX
                ? request.access().now()
                : 0;
        if (number < 0 || number > (Long.MAX_VALUE - base) / millisPerUnit) {
            throw request.invalidExpireError();
        }
        // A base of 0 means an absolute time, which is converted from the wall clock.
        return base == 0 ? request.access().ofWall(number * millisPerUnit) : base + number * millisPerUnit;
    }

    /** Parses NX, XX, GT and LT into {@link #options}, and returns the index of FIELDS. */
    private int parseConditions(RespCommandContext request) {
        options.clear();
        int end = indexOfFieldsKeyword(request, 3);
        for (int i = 3; i < end && end < request.count(); i++) {
            Option condition = matchOption(request, i, CONDITIONS);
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

    private void expire(RespCommandContext request, Option timeFormat) {
        int firstFieldIndex = parseFieldsClause(request, parseConditions(request), 1);
        long deadline = parseDeadline(request, 2, timeFormat);
        boolean isPastDeadline = deadline <= request.access().now();
        replyAndUpdateDeadlines(
                request,
                collections.open(request, 1, HASH),
                firstFieldIndex,
                deadline,
                eventFor(request, deadline),
                (hash, oldDeadline) -> {
                    boolean updatesField = oldDeadline != ABSENT && meetsConditions(oldDeadline, deadline);
                    // The reply is 0 if the condition is not met, and 1 if the TTL is set.
                    request.reply()
                            .integer(oldDeadline == ABSENT ? ABSENT : !updatesField ? 0 : isPastDeadline ? REMOVED : 1);
                    return updatesField;
                });
    }

    /** Evaluates NX, XX, GT and LT. As in Redis, a field without a TTL counts as expiring infinitely late. */
    private boolean meetsConditions(long oldDeadline, long deadline) {
        return oldDeadline == 0
                ? !options.contains(Option.XX) && !options.contains(Option.GT)
                : !options.contains(Option.NX)
                        && (!options.contains(Option.GT) || deadline > oldDeadline)
                        && (!options.contains(Option.LT) || deadline < oldDeadline);
    }

    private static KeyspaceEventType eventFor(RespCommandContext request, long deadline) {
        return deadline == 0
                ? KeyspaceEventType.HPERSIST
                : deadline <= request.access().now() ? KeyspaceEventType.HEXPIRED : KeyspaceEventType.HEXPIRE;
    }

    private void persist(RespCommandContext request) {
        int firstFieldIndex = parseFieldsClause(request, 2, 1);
        replyAndUpdateDeadlines(
                request,
                collections.open(request, 1, HASH),
                firstFieldIndex,
                0,
                KeyspaceEventType.HPERSIST,
                (hash, oldDeadline) -> {
                    request.reply().integer(oldDeadline == ABSENT ? ABSENT : oldDeadline == 0 ? NO_DEADLINE : 1);
                    return oldDeadline > 0;
                });
    }

    private void getAndRemove(RespCommandContext request) {
        int firstFieldIndex = parseFieldsClause(request, 2, 1);
        // The deadline 1 is in the past, so it removes the fields.
        replyAndUpdateDeadlines(
                request,
                collections.open(request, 1, HASH),
                firstFieldIndex,
                1,
                KeyspaceEventType.HDEL,
                (hash, oldDeadline) -> replyValue(request, hash, oldDeadline));
    }

    private void getEx(RespCommandContext request) {
        int firstFieldIndex = parseFieldsClause(request, parseOptions(request, HGETEX_OPTION_GROUPS), 1);
        // Without an option, HGETEX only reads. With PERSIST, the deadline 0 removes the TTLs.
        CollectionCursor hashCursor = collections.read(request, 1, HASH);
        long deadline = timeIndex == 0 ? 0 : parseDeadline(request, timeIndex, timeOption);
        replyAndUpdateDeadlines(
                request,
                hashCursor,
                firstFieldIndex,
                deadline,
                eventFor(request, deadline),
                (hash, oldDeadline) -> replyValue(request, hash, oldDeadline) && !options.isEmpty());
    }

    /** Writes the field's value or null, and returns whether the field exists. */
    private static boolean replyValue(RespCommandContext request, CollectionCursor hash, long oldDeadline) {
        if (oldDeadline == ABSENT) {
            request.reply().nullBulk();
        } else {
            CollectionItemWriter.VALUE.write(hash, request.reply());
        }
        return oldDeadline != ABSENT;
    }

    /** Writes the result for one field, and returns whether it gets the deadline. */
    private interface FieldHandler {
        /** @param oldDeadline the field's current deadline; 0 for none, or ABSENT */
        boolean replyAndSelect(CollectionCursor hash, long oldDeadline);
    }

    /**
     * Replies for each field, and sets the deadline of those that the handler selects. A past deadline removes the
     * field. A field that is named twice has the updated deadline the second time.
     */
    private void replyAndUpdateDeadlines(
            RespCommandContext request,
            CollectionCursor hash,
            int firstFieldIndex,
            long deadline,
            KeyspaceEventType event,
            FieldHandler fieldHandler) {
        boolean isPastDeadline = deadline != 0 && deadline <= request.access().now();
        long key = request.checkedKeyAddress(1);
        CollectionOperationWriter writer = isPastDeadline
                ? collections.writer().beginRemove(HASH, key, request.length(1))
                : collections.writer().beginExpire(key, request.length(1));
        request.reply().array(request.count() - firstFieldIndex);
        try (OffHeapMemberBuffer changed = new OffHeapMemberBuffer()) {
            for (int i = firstFieldIndex; i < request.count(); i++) {
                long oldDeadline = find(request, hash, i) ? hash.deadline() : ABSENT;
                if (changed.contains(request.address(i), request.length(i))) {
                    oldDeadline = isPastDeadline ? ABSENT : deadline;
                }
                if (fieldHandler.replyAndSelect(hash, oldDeadline)
                        && changed.addIfAbsent(request.address(i), request.length(i))) {
                    writer.member(request.address(i), request.length(i));
                    if (!isPastDeadline) {
                        writer.deadline(deadline);
                    }
                }
            }
            if (changed.size() > 0) {
                // Check before the write that the transport can deliver the reply, so that the reply cannot be refused
                // after the change.
                request.reserveReply();
                write(request, event, writer.end());
            }
        }
    }

    private void setEx(RespCommandContext request) {
        int firstFieldIndex = parseFieldsClause(request, parseOptions(request, HSETEX_OPTION_GROUPS), 2);
        CollectionCursor hash = collections.open(request, 1, HASH);
        // XX requires that the key exists, and NX that it does not. FXX and FNX do the same for every field.
        if (options.contains(hash.size() == 0 ? Option.XX : Option.NX)) {
            request.reply().integer(0);
            return;
        }
        long deadline = timeIndex == 0 ? 0 : parseDeadline(request, timeIndex, timeOption);
        boolean conditional = options.contains(Option.FNX) || options.contains(Option.FXX);
        for (int i = firstFieldIndex; conditional && i < request.count(); i += 2) {
            if (options.contains(find(request, hash, i) ? Option.FNX : Option.FXX)) {
                request.reply().integer(0);
                return;
            }
        }
        int putOptions = options.contains(Option.KEEPTTL) ? CollectionOperationWriter.KEEP_DEADLINES : 0;
        CollectionOperationWriter writer =
                collections.writer().beginPut(HASH, request.checkedKeyAddress(1), request.length(1), putOptions);
        long putOperation = RespHashCommands.addPairsAndEnd(request, firstFieldIndex, writer);
        if (deadline == 0) {
            write(request, KeyspaceEventType.HSET, putOperation);
        } else {
            setAndExpire(request, putOperation, firstFieldIndex, deadline);
        }
        request.reply().integer(1);
    }

    /**
     * Stores the fields and their TTLs in one batch, so that the TTLs cannot be refused after the fields are stored.
     */
    private void setAndExpire(RespCommandContext request, long putOperation, int firstFieldIndex, long deadline) {
        request.access().requireCanLogWrite();
        try {
            batch.add(putOperation);
            batch.event(KeyspaceEventType.HSET);
            CollectionOperationWriter writer = collections.writer().beginExpire(request.address(1), request.length(1));
            for (int i = firstFieldIndex; i < request.count(); i += 2) {
                writer.member(request.address(i), request.length(i)).deadline(deadline);
            }
            batch.add(writer.end());
            batch.event(eventFor(request, deadline));
            request.access().batches().admit(batch);
            request.access().batches().applyLocked(batch);
        } finally {
            batch.clear();
        }
    }

    private void replyDeadlines(RespCommandContext request, Option timeFormat) {
        // The arguments are: command key FIELDS numfields field…
        if (request.integer(3) != request.count() - 4) {
            throw CollectionArgumentParser.syntaxError();
        }
        ShardAccessor accessor = request.access();
        CollectionCursor hash = collections.read(request, 1, HASH);
        request.reply().array(request.count() - 4);
        for (int i = 4; i < request.count(); i++) {
            long deadline = find(request, hash, i) ? hash.deadline() : ABSENT;
            if (deadline <= 0) {
                request.reply().integer(deadline == 0 ? NO_DEADLINE : ABSENT);
                continue;
            }
            long millis = timeFormat == Option.EX || timeFormat == Option.PX
                    ? deadline - accessor.now()
                    : accessor.toWall(deadline);
            boolean seconds = timeFormat == Option.EX || timeFormat == Option.EXAT;
            // Round to the nearest second. The division is unsigned because the addition can overflow.
            request.reply().integer(seconds ? Long.divideUnsigned(millis + 500, 1000) : millis);
        }
    }
}
