package io.synap.engine.queue;

import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.image.ShardImageItemWriter;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;
import io.synap.engine.memory.KeyHash;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.state.ShardDigestRange;

/**
 * The turn of each participant of a {@link FairnessRotation}. Turns are distinct positive numbers, and the lowest of a
 * priority is served first. Confined to its shard's lock.
 *
 * <p>A shard image has one item for each page of turns, with an i64 turn and an i64 participant for each entry.
 */
final class FairnessTurnTable implements PagedIndex.BlockOwner {
    /** Small, because a key that waits at its limit can be the only entry of its page. */
    private static final int PAGE_SLOTS = 32;

    private static final int PAGE_BYTES = PagedIndex.pageBytes(PAGE_SLOTS);

    /** An entry in {@link #byParticipant}, and one in the rotation's index of eligible participants. */
    private static final int TURN_BYTES = 2 * QueueMemory.INDEX_ITEM_BYTES;

    private final QueueMemory memory;
    private final QueueByteCounter byteCounter;
    private final byte[] queueName;

    /** Its slots hold the participants themselves, in place of the addresses of blocks. */
    private final PagedIndex byTurn;

    /** Maps (participant, 0) to the turn. */
    private final OrderedIndex byParticipant;

    FairnessTurnTable(QueueMemory memory, QueueByteCounter byteCounter, byte[] queueName) {
        this.memory = memory;
        this.byteCounter = byteCounter;
        this.queueName = queueName;
        byTurn = new PagedIndex(memory.nodes, memory.units, this, PAGE_SLOTS);
        byParticipant = new OrderedIndex(memory.nodes);
    }

    long size() {
        return byTurn.size();
    }

    /** The highest turn; 0 if there is none. */
    long lastTurn() {
        return Math.max(0, byTurn.floor(Long.MAX_VALUE));
    }

    /** Returns 0 if the participant has no turn. */
    long turnOf(long participant) {
        OrderedIndex.Item item = memory.indexItem;
        return seek(participant, item) && item.major == participant ? item.payload : 0;
    }

    /** Finds the first participant from this one on. It is the major of the result, and its turn is the payload. */
    boolean seek(long participant, OrderedIndex.Item result) {
        return byParticipant.seek(participant, 0, result);
    }

    void put(long participant, long turn) {
        int pages = byTurn.pageCount();
        byParticipant.insert(participant, 0, turn);
        byTurn.put(turn, participant);
        byteCounter.add(TURN_BYTES + (long) PAGE_BYTES * (byTurn.pageCount() - pages));
    }

    void remove(long participant, long turn) {
        int pages = byTurn.pageCount();
        if (!byParticipant.remove(participant, 0)) {
            throw new IllegalStateException("a fairness key has no turn");
        }
        byTurn.remove(turn);
        byteCounter.add(-TURN_BYTES + (long) PAGE_BYTES * (byTurn.pageCount() - pages));
    }

    long digest(long state, ShardDigestRange range) {
        long digest = state;
        for (long turn = range.firstItemAtOrAfter(0, byTurn::ceiling);
                turn >= 0;
                turn = range.firstItemAtOrAfter(turn + 1, byTurn::ceiling)) {
            digest = KeyHash.mix(KeyHash.mix(digest, turn), byTurn.get(turn));
        }
        return digest;
    }

    @Override
    public long imageBytes(long participant) {
        return 2L * Long.BYTES;
    }

    @Override
    public long pageBytes() {
        return ShardImageBuffer.itemBytes(0, queueName.length, 0);
    }

    @Override
    public void write(PagedIndex.Page page, ShardImageBuffer target) {
        ShardImageItemWriter body = target.begin(page.number(0), OperationType.QUEUE_TURN_IMAGE, queueName);
        for (int slot = 0; slot < PAGE_SLOTS; slot++) {
            if (page.block(slot) != 0) {
                body.putLong(page.number(slot));
                body.putLong(page.block(slot));
            }
        }
        target.end(body);
    }

    /** Stores the turns of a shard image item. */
    void restore(long item) {
        OperationBodyReader body = new OperationBodyReader().wrap(item);
        while (body.hasMore()) {
            long turn = body.getLong();
            long participant = body.getLong();
            if (turn <= 0 || participant == 0 || byTurn.get(turn) != 0) {
                throw new IllegalStateException("a turn of an image is malformed or occurs twice");
            }
            put(participant, turn);
        }
    }

    /** Excludes the turns from later shard images. {@link #free} frees them with their backlog. */
    void retire() {
        if (memory.journal.isOpen()) {
            memory.journal.atCommit(this::retire);
        } else {
            var _ = byTurn.retire();
        }
    }

    /** Frees at most this many turns of a retired table; false if nothing is left. */
    boolean free(int limit) {
        for (int i = 0; i < limit && byTurn.size() > 0; i++) {
            byTurn.remove(byTurn.ceiling(0));
        }
        return byParticipant.removeFirst(limit);
    }
}
