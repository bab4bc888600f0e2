package io.synap.server.data.stream.group;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.SharedGroupOperation.Target;
import io.synap.server.core.dispatch.OperationOutcomes;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.data.stream.SharedGroupDeliveryService;
import io.synap.server.data.stream.SharedGroupDeliveryService.Claim;
import io.synap.server.data.stream.SharedGroupDescriptors;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.data.stream.event.RespStreamCommands;
import io.synap.server.data.stream.event.RespStreamEntryWriter;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.ResumableCommand;
import io.synap.server.transport.resp.SlicedCommandProgress;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The RESP handlers that transfer pending stream entries to another consumer: {@code XCLAIM key group consumer
 * min-idle-time id... [options]} and {@code XAUTOCLAIM key group consumer min-idle-time start [options]}. Confined to
 * one event loop.
 */
final class RespStreamClaimCommands {
    /** Maximum number of ids that one operation claims, which bounds the size of its deliveries. */
    private static final int IDS_PER_OPERATION = 64;

    /** A claim with more ids yields to other clients. */
    private static final int IDS_PER_STEP = 2048;

    private static final int FIRST_ID_INDEX = 5;
    private static final int COUNT_DEFAULT = 100;

    /** The greatest COUNT that Redis accepts. */
    private static final long COUNT_MAX = Long.MAX_VALUE / 16;

    /** Its {@code require(call, 1, 2)} throws unless the stream in argument 1 has the group in argument 2. */
    private final RespConsumerGroupContext context;

    private final SharedGroupDeliveryService deliveries;
    private final StreamIdCodec id = new StreamIdCodec();

    RespStreamClaimCommands(RespConsumerGroupContext context) {
        this.context = context;
        this.deliveries = context.groupService().deliveries();
    }

    void register(RespCommandTable table) {
        table.add(SharedGroupDescriptors.XCLAIM, this::claim);
        table.add(SharedGroupDescriptors.XAUTOCLAIM, this::autoClaim);
    }

    private void claim(RespCommandContext call) {
        context.require(call, 1, 2);
        long minIdleMillis = parseMinIdle(call, "Invalid min-idle-time argument for XCLAIM");
        int idsEnd = FIRST_ID_INDEX;
        while (idsEnd < call.count() && id.read(call.argument(idsEnd), 0)) {
            // Check the limit on heap copies of arguments before anything is claimed.
            call.arguments().chargeHeapCopy(idsEnd);
            idsEnd++;
        }
        call.runResumable(
                new ClaimSteps(call.arguments().bytes(1), idsEnd, parseClaimOptions(call, idsEnd, minIdleMillis)));
    }

    /**
     * Executes XCLAIM in steps. The position is kept in the command's progress, so that the command resumes there after
     * waiting for a busy shard.
     */
    private final class ClaimSteps implements ResumableCommand {
        /** Copied once, because each copy counts towards the command's limit, which must not fail a later step. */
        private final byte[] room;

        private final int idsEnd;
        private final Claim options;

        ClaimSteps(byte[] room, int idsEnd, Claim options) {
            this.room = room;
            this.idsEnd = idsEnd;
            this.options = options;
        }

        @Override
        public boolean step(RespCommandContext call) {
            SlicedCommandProgress progress = call.getOrCreateProgress();
            // nextArgument() starts at 1, and advances by one for each processed id.
            int from = FIRST_ID_INDEX + progress.nextArgument() - 1;
            int to = call.isAtomic() ? idsEnd : Math.min(idsEnd, from + IDS_PER_STEP);
            if (from > FIRST_ID_INDEX
                    && !call.ensureLogSpaceOrPostpone((long) RespStreamCommands.ID_BYTES * IDS_PER_STEP)) {
                return false;
            }
            List<Target.Id> ids = new ArrayList<>();
            for (int i = from; i < to; i++) {
                var _ = id.read(call.argument(i), 0);
                ids.add(new Target.Id(id.millis(), id.sequence()));
            }
            RespReplyEncoder partialReply = progress.partialReply(call);
            // The first pass changes nothing and only finds the events to load from disk. The second pass claims them.
            deliveries.executeAtomically(
                    List.of(room),
                    () -> forEachChunk(
                            ids,
                            chunk -> deliveries.claim(
                                    call.checkedName(1),
                                    call.argument(2),
                                    call.argument(3),
                                    options,
                                    chunk,
                                    ShardAccessor.noSink())),
                    () -> {
                        forEachChunk(
                                ids,
                                chunk -> progress.addResults(
                                        chunk.size(), claimAndWriteChunk(call, options, chunk, partialReply)));
                        if (to == idsEnd && progress.total() == 0) {
                            markSeen(call);
                        }
                    });
            if (to == idsEnd) {
                call.reply().array((int) progress.total());
                call.reply().append(partialReply);
            }
            return to == idsEnd;
        }

        @Override
        public void close() {}
    }

    /** As in Redis, a claim that gets nothing still creates its consumer. */
    private void markSeen(RespCommandContext call) {
        deliveries.markSeen(call.checkedName(1), call.argument(2), call.argument(3), /* mayCreate= */ true);
    }

    /** Calls the operation for each chunk of ids, and once with an empty list if there are none. */
    private static void forEachChunk(List<Target.Id> ids, Consumer<List<Target.Id>> operation) {
        int from = 0;
        do {
            int to = Math.min(ids.size(), from + IDS_PER_OPERATION);
            operation.accept(ids.subList(from, to));
            from = to;
        } while (from < ids.size());
    }

    private static long parseMinIdle(RespCommandContext call, String errorMessage) {
        return Math.max(0, parseLong(call, 4, errorMessage));
    }

    private static long parseLong(RespCommandContext call, int argumentIndex, String errorMessage) {
        long value = call.integerOr(argumentIndex, Long.MIN_VALUE);
        // Long.MIN_VALUE signals a parse failure, unless the argument is exactly that number.
        if (value == Long.MIN_VALUE && !call.is(argumentIndex, "-9223372036854775808")) {
            throw RespCommandContext.error(errorMessage);
        }
        return value;
    }

    private Claim parseClaimOptions(RespCommandContext call, int from, long minIdleMillis) {
        // -1 selects the defaults: the current time, and an incremented delivery count.
        long deliveredAt = -1;
        long deliveryCount = -1;
        boolean force = false;
        boolean justIds = false;
        id.set(0, 0);
        for (int i = from; i < call.count(); i++) {
            boolean hasValue = i + 1 < call.count();
            if (call.is(i, "FORCE")) {
                force = true;
            } else if (call.is(i, "JUSTID")) {
                justIds = true;
            } else if (call.is(i, "IDLE") && hasValue) {
                deliveredAt = call.access().now() - parseLong(call, ++i, "Invalid IDLE option argument for XCLAIM");
            } else if (call.is(i, "TIME") && hasValue) {
                long time = parseLong(call, ++i, "Invalid TIME option argument for XCLAIM");
                deliveredAt = time < 0 ? -1 : call.access().ofWall(time);
            } else if (call.is(i, "RETRYCOUNT") && hasValue) {
                deliveryCount = parseLong(call, ++i, "Invalid RETRYCOUNT option argument for XCLAIM");
            } else if (call.is(i, "LASTID") && hasValue) {
                RespStreamCommands.readId(call, ++i, id);
            } else {
                String option = RespCommandTable.cString(call.arguments(), i, call.length(i));
                throw RespCommandContext.error("Unrecognized XCLAIM option '" + option + "'");
            }
        }
        return new Claim(
                minIdleMillis,
                Math.max(-1, deliveredAt),
                Math.max(-1, deliveryCount),
                force,
                justIds,
                id.millis(),
                id.sequence());
    }

    private int claimAndWriteChunk(
            RespCommandContext call, Claim options, List<Target.Id> ids, RespReplyEncoder target) {
        GroupDeliveryCopyBuffer batch = context.beginBatch(call.checkedName(1), Math.max(1, ids.size()));
        OperationOutcome outcome =
                deliveries.claim(call.checkedName(1), call.argument(2), call.argument(3), options, ids, batch);
        // If earlier chunks have claimed events, a chunk that is rejected with OUT_OF_MEMORY is skipped instead of
        // failing the command, because the client must receive those events.
        if (outcome.rejection() != ErrorCode.OUT_OF_MEMORY
                || call.getOrCreateProgress().total() == 0) {
            OperationOutcomes.checked(outcome);
        }
        int claimed = writeNonDeletedEntries(target, batch);
        batch.clear();
        return claimed;
    }

    /** Writes the events that the room still has; returns how many. */
    private int writeNonDeletedEntries(RespReplyEncoder target, GroupDeliveryCopyBuffer batch) {
        int written = 0;
        for (int i = 0; i < batch.count(); i++) {
            if (batch.isRemoved(i)) {
                continue;
            }
            written++;
            // With JUSTID the batch holds no event, only its ID.
            if (batch.eventIndex(i) < 0) {
                RespStreamEntryWriter.writeId(target, batch.millis(i), batch.sequence(i));
            } else {
                context.reader().entryWriter().writeEvent(target, batch.events(), batch.eventIndex(i));
            }
        }
        return written;
    }

    private void autoClaim(RespCommandContext call) {
        long minIdleMillis = parseMinIdle(call, "Invalid min-idle-time argument for XAUTOCLAIM");
        RespStreamCommands.readBound(call, 5, id, /* isEnd= */ false);
        boolean justIds = false;
        long count = COUNT_DEFAULT;
        for (int i = 6; i < call.count(); i++) {
            if (call.is(i, "COUNT") && i + 1 < call.count()) {
                count = call.integerOr(++i, 0);
                if (count < 1 || count > COUNT_MAX) {
                    throw RespCommandContext.error("COUNT must be > 0");
                }
            } else if (call.is(i, "JUSTID")) {
                justIds = true;
            } else {
                throw RespCommandContext.syntaxError();
            }
        }
        context.require(call, 1, 2);
        int countMax = (int) Math.min(count, context.groupService().limits().countMax());
        GroupDeliveryCopyBuffer batch = context.beginBatch(call.checkedName(1), countMax);
        call.access().begin(call.shardMaskOf(1, 1));
        try {
            OperationOutcome outcome = deliveries.autoClaim(
                    call.checkedName(1),
                    call.argument(2),
                    call.argument(3),
                    minIdleMillis,
                    id,
                    countMax,
                    justIds,
                    batch);
            if (!call.replyIfRejected(outcome)) {
                if (outcome.number() == 0) {
                    markSeen(call);
                }
                writeAutoClaimReply(call.reply(), batch);
            }
        } finally {
            call.access().commit();
        }
        batch.clear();
    }

    private void writeAutoClaimReply(RespReplyEncoder reply, GroupDeliveryCopyBuffer batch) {
        int deletedCount = 0;
        for (int i = 0; i < batch.count(); i++) {
            deletedCount += batch.isRemoved(i) ? 1 : 0;
        }
        reply.array(3);
        RespStreamEntryWriter.writeId(reply, batch.nextMillis(), batch.nextSequence());
        reply.array(batch.count() - deletedCount);
        var _ = writeNonDeletedEntries(reply, batch);
        reply.array(deletedCount);
        for (int i = 0; i < batch.count(); i++) {
            if (batch.isRemoved(i)) {
                RespStreamEntryWriter.writeId(reply, batch.millis(i), batch.sequence(i));
            }
        }
    }
}
