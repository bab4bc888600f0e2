package io.synap.server.data.collection;

import static io.synap.server.data.collection.CollectionAccessor.find;
import static io.synap.server.data.collection.CollectionAccessor.locked;
import static io.synap.server.data.collection.CollectionAccessor.write;

import io.synap.engine.kv.CollectionCursor;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandHandler;
import io.synap.server.transport.resp.RespCommandTable;

/**
 * The Redis set commands. Confined to one event loop.
 *
 * <p>Arguments are addressed by index, with the command name at 0. {@code locked(n, handler)} runs a handler with the
 * shards of the first n keys locked.
 */
final class RespSetCommands {
    private static final ValueType SET = ValueType.SET;

    /** The smallest sample that {@link #sample} draws by scanning the set instead of by random seeks. */
    private static final int SCANNED_COUNT_MIN = 10_000;

    /** A scan is used only if the set is at most this many times larger than the sample. */
    private static final int SCANNED_PER_MEMBER_MAX = 32;

    private final CollectionAccessor collections;
    private final OperationBatch moveBatch = new OperationBatch();

    RespSetCommands(CollectionAccessor collections) {
        this.collections = collections;
    }

    void register(RespCommandTable table) {
        RespCommandTable lockingTable = table.decorated((_, handler) -> locked(1, handler));
        RespCommandHandler pop = locked(1, this::pop);
        table.add(SetDescriptors.SADD, this::add);
        table.add(SetDescriptors.SREM, request -> collections.remove(request, SET, KeyspaceEventType.SREM));
        table.add(SetDescriptors.SMOVE, locked(2, this::move));
        table.add(SetDescriptors.SPOP, request -> {
            if (CollectionAccessor.hasLogSpace(request)) {
                pop.execute(request);
            }
        });
        lockingTable.add(
                SetDescriptors.SCARD,
                request -> request.reply().integer(read(request).size()));
        lockingTable.add(SetDescriptors.SISMEMBER, request -> request.reply().integer(find(request, read(request), 2)));
        lockingTable.add(SetDescriptors.SMISMEMBER, this::areMembers);
        lockingTable.add(SetDescriptors.SMEMBERS, request -> replyMembers(request, read(request)));
        lockingTable.add(
                SetDescriptors.SRANDMEMBER,
                request -> RespRandomMemberCommand.execute(collections, request, SET, "", CollectionItemWriter.MEMBER));
        lockingTable.add(
                SetDescriptors.SSCAN,
                request ->
                        RespCollectionScanCommand.execute(collections, request, SET, "", CollectionItemWriter.MEMBER));
        addAlgebra(table, RespSetAlgebraCommand.Kind.SINTER, SetDescriptors.SINTER, SetDescriptors.SINTERSTORE);
        addAlgebra(table, RespSetAlgebraCommand.Kind.SUNION, SetDescriptors.SUNION, SetDescriptors.SUNIONSTORE);
        addAlgebra(table, RespSetAlgebraCommand.Kind.SDIFF, SetDescriptors.SDIFF, SetDescriptors.SDIFFSTORE);
        table.add(SetDescriptors.SINTERCARD, this::countIntersection);
    }

    /**
     * Registers a set operation and its STORE variant. The last constructor argument is the index of the destination
     * key, or 0 for none.
     */
    private void addAlgebra(
            RespCommandTable table, RespSetAlgebraCommand.Kind kind, CommandSpec read, CommandSpec store) {
        table.add(
                read,
                request -> request.runResumable(new RespSetAlgebraCommand(collections, kind, request.count() - 1, 0)));
        table.add(
                store,
                request -> request.runResumable(new RespSetAlgebraCommand(collections, kind, request.count() - 1, 1)));
    }

    private CollectionCursor read(RespCommandContext request) {
        return collections.read(request, 1, SET);
    }

    private void add(RespCommandContext request) {
        collections.writer().beginPut(SET, request.checkedKeyAddress(1), request.length(1), 0);
        request.reply()
                .integer(write(request, KeyspaceEventType.SADD, collections.addMembersAndEnd(request, 2))
                        .number());
    }

    private void areMembers(RespCommandContext request) {
        CollectionCursor set = read(request);
        request.reply().array(request.count() - 2);
        for (int i = 2; i < request.count(); i++) {
            request.reply().integer(find(request, set, i));
        }
    }

    private static void replyMembers(RespCommandContext request, CollectionCursor set) {
        request.reply().set(Math.toIntExact(set.size()));
        RangeReplyWriter.replyAll(request, set, CollectionItemWriter.MEMBER);
    }

    private void move(RespCommandContext request) {
        CollectionCursor source = collections.open(request, 1, SET);
        boolean isMember = find(request, source, 3);
        if (source.size() > 0) {
            // Fails with WRONG_TYPE if the destination is not a set.
            collections.open(request, 2, SET);
        }
        if (isMember && !request.argumentsEqual(1, 2)) {
            request.access().admitEntry(request.length(2) + (long) request.length(3), 0, 0);
            // One batch, so that the addition cannot be refused after the removal.
            try {
                collections.writer().beginRemove(SET, request.checkedKeyAddress(1), request.length(1));
                moveBatch.add(collections.addMembersAndEnd(request, 3));
                moveBatch.event(KeyspaceEventType.SREM);
                collections.writer().beginPut(SET, request.checkedKeyAddress(2), request.length(2), 0);
                moveBatch.add(collections.addMembersAndEnd(request, 3));
                moveBatch.event(KeyspaceEventType.SADD);
                request.access().batches().applyLocked(moveBatch);
            } finally {
                moveBatch.clear();
            }
        }
        request.reply().integer(isMember);
    }

    private void pop(RespCommandContext request) {
        if (request.count() > 3) {
            throw CollectionArgumentParser.syntaxError();
        }
        boolean hasCount = request.count() == 3;
        long count = hasCount ? CollectionArgumentParser.popCount(request, 2) : 1;
        CollectionCursor set = collections.open(request, 1, SET);
        if (hasCount && count >= set.size()) {
            replyMembers(request, set);
            request.reserveReply();
            // Replacing the set with an empty one deletes the key.
            write(
                    request,
                    KeyspaceEventType.SPOP,
                    collections
                            .writer()
                            .beginReplace(SET, request.checkedKeyAddress(1), request.length(1), 0, 0)
                            .end());
        } else if (set.size() == 0) {
            request.reply().nullBulk();
        } else {
            if (hasCount) {
                request.reply().set((int) count);
            }
            try (var out = new LargeOperationBuilder(
                    request.access(),
                    collections.writer().beginRemove(SET, request.checkedKeyAddress(1), request.length(1)))) {
                sample(set, count, () -> {
                    CollectionItemWriter.MEMBER.write(set, request.reply());
                    out.nextItem().member(set.member(), set.memberLength());
                });
                request.reserveReply();
                write(request, KeyspaceEventType.SPOP, out.end());
            }
        }
    }

    /**
     * Visits random members. A large sample is drawn in one pass in tree order (selection sampling), which avoids a
     * cache miss per member.
     */
    private void sample(CollectionCursor set, long count, Runnable visitor) {
        if (count < SCANNED_COUNT_MIN || count * SCANNED_PER_MEMBER_MAX < set.size()) {
            RandomPermutation ranks = new RandomPermutation(set.size(), collections.random());
            for (long i = 0; i < count && set.seek(ranks.next()); i++) {
                visitor.run();
            }
            return;
        }
        long remaining = count;
        for (boolean hasMore = set.seek(0); hasMore && remaining > 0; hasMore = set.next()) {
            if (collections.random().nextLong(set.size() - set.rank()) < remaining) {
                visitor.run();
                remaining--;
            }
        }
    }

    private void countIntersection(RespCommandContext request) {
        long count = CollectionArgumentParser.numberOfKeys(request, 1);
        if (count > request.count() - 2) {
            throw CollectionArgumentParser.error("Number of keys can't be greater than number of args");
        }
        long limit = 0;
        for (int i = 2 + (int) count; i < request.count(); i += 2) {
            if (!request.is(i, "LIMIT") || i + 1 == request.count()) {
                throw CollectionArgumentParser.syntaxError();
            }
            limit = CollectionArgumentParser.atLeast(request, i + 1, 0, "LIMIT can't be negative");
        }
        request.runResumable(
                RespSetAlgebraCommand.counting(collections, 1 + (int) count, limit == 0 ? Long.MAX_VALUE : limit));
    }
}
