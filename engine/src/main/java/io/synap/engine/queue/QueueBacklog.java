package io.synap.engine.queue;

import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The messages of a queue except dead letters, indexed by id, state, deadline and ordering key. Messages are passed as
 * the off-heap addresses of their blocks. Confined to its shard's lock.
 *
 * <p>The messages with the same ordering key form a <em>chain</em>. At most one of them is active, that is READY,
 * DELAYED or LEASED; the others are WAITING. The active one is the oldest, unless an older one was redriven while it
 * was LEASED.
 *
 * <p>A message key has at most two live messages: a LEASED one, and its <em>successor</em>, which is WAITING outside of
 * any chain until the lease ends. A cancelled lease stays LEASED, but no longer belongs to its key.
 *
 * <p>Each message has at most one timer: the end of its lease, or else the earlier of its delay and its time to live;
 * see {@link QueueMessageBlock#timerDeadline}. The two <em>state words</em> of a LEASED message hold its lease deadline and its
 * consumer. In a DELAYED or WAITING message, the first holds the earliest delivery time.
 *
 * <p>The id of a packed message is {@link PagedIndex#RESERVED} in the index by id. Its page therefore counts and saves
 * it like any other message.
 */
final class QueueBacklog implements QueueMemory.Reclaimable, PagedIndex.BlockOwner {
    /** Up to this many leases, a search among them is faster than a scan of all messages. */
    private static final int SEARCHED_LEASES_MAX = 1024;

    private final QueueMemory memory;
    private final QueueMessageImageCodec imageCodec;

    /**
     * Performs the index inserts and removals, and charges their memory to the shard. An insert takes a two-part key
     * (major, minor) and a payload, which is always 0 here.
     */
    private final QueueByteCounter byteCounter;

    private final PagedIndex messages;
    private final ReadyMessages ready;
    /** The leases of LEASED messages, keyed by (deadline, message id). */
    private OrderedIndex leases;
    /** The delay and TTL timers, keyed by (deadline, message id). */
    private OrderedIndex timers;
    /** The messages with an ordering key, keyed by ({@link QueueMessageBlock#orderingKeyHash}, message id). */
    private OrderedIndex chains;
    /** The DELAYED and WAITING messages, keyed by (message id, 0). */
    private OrderedIndex heldBack;

    /** Null until a message has a message key. */
    private @Nullable MessageKeyIndex keys;

    private final long[] countsByState = new long[QueueMessageState.COUNT];
    private long bytes;
    private long leasedBytes;

    /**
     * An upper bound on the payload size of the stored messages. It is reset when a message is added to an empty
     * backlog.
     */
    int largestPayloadBytes;

    /** An upper bound on the block length of the packed messages. */
    private int largestPackedBytes;

    /** Whether a message has become READY since the last {@link #getAndClearBecameReady}. */
    private boolean becameReady;

    QueueBacklog(QueueMemory memory, QueueMessageImageCodec imageCodec) {
        this.memory = memory;
        this.imageCodec = imageCodec;
        byteCounter = new QueueByteCounter(memory.used);
        messages = new PagedIndex(memory.nodes, memory.units, this);
        ready = new ReadyMessages(memory, byteCounter, messages, imageCodec.queueName);
        leases = memory.emptyIndex;
        timers = memory.emptyIndex;
        chains = memory.emptyIndex;
        heldBack = memory.emptyIndex;
    }

    long size() {
        return messages.size();
    }

    long count(QueueMessageState state) {
        return countsByState[state.code()];
    }

    /** The size of the messages without indexes. */
    long bytes() {
        return bytes;
    }

    /** The size of the LEASED messages. */
    long leasedBytes() {
        return leasedBytes;
    }

    ReadyMessages ready() {
        return ready;
    }

    /** The message with this id; 0 if there is none. A packed message is copied to {@link QueueMemory#scratchMessage}. */
    long get(long id) {
        long message = messages.get(id);
        if (message != PagedIndex.RESERVED) {
            return message;
        }
        ready.copyPacked(id, memory.scratchMessage());
        return memory.scratchMessage();
    }

    /** Like {@link #get}, but a packed message is unpacked. */
    long getForChange(long id) {
        long message = messages.get(id);
        return message == PagedIndex.RESERVED ? ready.unpack(id) : message;
    }

    /** The newest message of a key; 0 if there is none. It may be a copy, as with {@link #get}. */
    long findByKey(long key, int length) {
        return keys == null ? 0 : keys.newest(key, length);
    }

    /** The LEASED message of a key; 0 if there is none. */
    long findLeasedByKey(long key, int length) {
        long newest = findByKey(key, length);
        if (newest != 0 && QueueMessageBlock.awaitsPredecessor(newest)) {
            return ownKeys().newestBelow(key, length, QueueMessageBlock.id(newest));
        }
        return newest != 0 && isLeased(newest) ? newest : 0;
    }

    /** The message that waits for this LEASED one; 0 if there is none. */
    long successorOf(long message) {
        if (!belongsToKey(message)) {
            return 0;
        }
        long newest =
                findByKey(QueueMessageExtensionSection.key(message), QueueMessageExtensionSection.keyLength(message));
        return newest == message ? 0 : newest;
    }

    /** Returns the highest message id that is at most {@code id}, or -1. */
    long floor(long id) {
        return messages.floor(id);
    }

    /** Visits the messages that are not packed, in id order. */
    void forEachUnpacked(LongConsumer visitor) {
        messages.forEachBlock(visitor);
    }

    /** Returns the lowest message id that is at least {@code id}, or -1. */
    long ceiling(long id) {
        return messages.ceiling(id);
    }

    /** Like {@link #ceiling(long)}, but skips messages where an index shows that they do not have the wanted state. */
    long ceiling(@Nullable QueueMessageState wanted, long id) {
        if (wanted != null && count(wanted) == 0) {
            return -1;
        }
        if (wanted == QueueMessageState.DELAYED || wanted == QueueMessageState.WAITING) {
            return heldBack.seek(id, 0, memory.indexItem) ? memory.indexItem.major : -1;
        }
        if (wanted == QueueMessageState.LEASED && count(wanted) <= SEARCHED_LEASES_MAX) {
            long[] lowest = {-1};
            leases.forEachMinor(leased -> {
                if (leased >= id && (lowest[0] < 0 || leased < lowest[0])) {
                    lowest[0] = leased;
                }
            });
            return lowest[0];
        }
        return ceiling(id);
    }

    /** Returns whether a message has become READY since the last call, and clears that flag. */
    boolean getAndClearBecameReady() {
        boolean became = becameReady;
        becameReady = false;
        return became;
    }

    /** When the first lease ends; Long.MAX_VALUE if there is none. */
    long nextLeaseEnd() {
        return leases.firstMajor();
    }

    /** When the first delay or time to live ends; Long.MAX_VALUE if there is none. */
    long nextTimerDeadline() {
        return timers.firstMajor();
    }

    /** The message whose lease ends first; there must be one. */
    long messageWithEarliestLeaseEnd() {
        return messages.get(leases.firstMinor());
    }

    /** The message whose delay or time to live ends first; there must be one. */
    long firstTimerMessage() {
        return getForChange(timers.firstMinor());
    }

    /** The oldest message that is not LEASED; 0 if there is none. */
    long oldestUnleased() {
        long oldest = ready.oldest();
        long other = oldestHeldBack();
        return oldest == 0 || (other != 0 && QueueMessageBlock.id(other) < QueueMessageBlock.id(oldest))
                ? other
                : oldest;
    }

    /** The oldest READY message, or else the oldest one that is not LEASED; 0 if there is none. */
    long oldestReadyOrHeldBack() {
        long oldest = ready.oldest();
        return oldest != 0 ? oldest : oldestHeldBack();
    }

    private long oldestHeldBack() {
        return heldBack.isEmpty() ? 0 : messages.get(heldBack.firstMajor());
    }

    /** Adds a message that becomes deliverable at {@code notBefore}; 0 means immediately. */
    void add(long message, long notBefore, long now) {
        storeAdded(message);
        enqueue(message, notBefore, now);
    }

    /** Adds a message that waits for the LEASED message of its key, and at least until {@code notBefore}. */
    void addSuccessor(long message, long notBefore) {
        storeAdded(message);
        QueueMessageBlock.setVariant(message, /* on= */ true);
        enterState(message, QueueMessageState.WAITING, notBefore);
    }

    private void storeAdded(long message) {
        if (memory.journal.isOpen()) {
            memory.journal.add(() -> {
                var _ = discard(QueueMessageBlock.id(message));
            });
        }
        store(message);
        addToKeyIndex(message);
    }

    /** Gives a stored message its place in its chain, and its state. */
    private void enqueue(long message, long notBefore, long now) {
        if (!QueueMessageBlock.hasFlag(message, QueueMessageBlock.HAS_ORDERING_KEY)) {
            activate(message, notBefore, now);
            return;
        }
        long id = QueueMessageBlock.id(message);
        long chain = QueueMessageBlock.orderingKeyHash(message);
        long headId = chainHeadId(chain);
        addToChain(chain, id);
        if (headId == 0 || (id < headId && tryDemoteToWaiting(messages.get(headId)))) {
            activate(message, notBefore, now);
        } else {
            enterState(message, QueueMessageState.WAITING, notBefore);
        }
    }

    /**
     * Adds a packed copy of a {@linkplain PackedMessageChunk#isPackable packable} message. Returns false if the message
     * needs a block instead.
     */
    boolean tryAddPacked(long message) {
        if (!ready.tryAddPacked(message)) {
            return false;
        }
        largestPackedBytes = Math.max(largestPackedBytes, QueueMessageBlock.length(message));
        countBytes(message);
        byteCounter.reserve(messages, QueueMessageBlock.id(message));
        addToKeyIndex(message);
        countsByState[QueueMessageState.READY.code()]++;
        becameReady = true;
        addTimer(message);
        if (memory.journal.isOpen()) {
            long id = QueueMessageBlock.id(message);
            memory.journal.add(() -> memory.free(discard(id)));
        }
        return true;
    }

    /** Makes an active message wait for an older one; false if it is LEASED or already waiting. */
    private boolean tryDemoteToWaiting(long head) {
        QueueMessageState state = QueueMessageBlock.state(head);
        if (state == QueueMessageState.LEASED || state == QueueMessageState.WAITING) {
            return false;
        }
        long notBefore = state == QueueMessageState.DELAYED ? QueueMessageBlock.firstStateWord(head) : 0;
        leaveState(head);
        enterState(head, QueueMessageState.WAITING, notBefore);
        return true;
    }

    /**
     * Leases a READY message to a consumer.
     *
     * @param idEpoch the queue's epoch, which becomes part of the delivery number, so that receipts from before a
     *     crash do not match
     */
    void lease(long message, long deadline, int consumer, int idEpoch, long now) {
        leaveState(message);
        countDelivery(message, idEpoch, now);
        QueueMessageBlock.setSecondStateWord(message, consumer);
        enterLease(message, deadline);
    }

    /** Counts a delivery of a message that has left its READY state, and records the time if the message has a key. */
    void countDelivery(long message, int idEpoch, long now) {
        QueueMessageBlock.countDelivery(message, idEpoch);
        if (QueueMessageExtensionSection.hasKey(message)) {
            if (memory.journal.isOpen()) {
                long before = QueueMessageExtensionSection.deliveredMillis(message);
                memory.journal.add(() -> QueueMessageExtensionSection.setDeliveredMillis(message, before));
            }
            QueueMessageExtensionSection.setDeliveredMillis(message, now);
        }
    }

    /** Frees the key of a LEASED message, which keeps its lease and its place in its chain. */
    void cancelLease(long message, long now) {
        releaseSuccessor(message, now);
        beforeChange(message, QueueMessageBlock.id(message));
        removeFromKeyIndex(message);
        QueueMessageBlock.setVariant(message, /* on= */ true);
    }

    /** Must precede the removal of the LEASED message, so that the successor keeps its place in a common chain. */
    private void releaseSuccessor(long message, long now) {
        long successor = successorOf(message);
        if (successor != 0) {
            long notBefore = QueueMessageBlock.firstStateWord(successor);
            leaveState(successor);
            QueueMessageBlock.setVariant(successor, /* on= */ false);
            enqueue(successor, notBefore, now);
        }
    }

    private void enterLease(long message, long deadline) {
        QueueMessageBlock.setState(message, QueueMessageState.LEASED);
        QueueMessageBlock.setFirstStateWord(message, deadline);
        leases = memory.ownIndex(leases);
        byteCounter.insert(leases, deadline, QueueMessageBlock.id(message), 0);
        countsByState[QueueMessageState.LEASED.code()]++;
        leasedBytes += QueueMessageBlock.bytes(message);
        ready.countLease(message, 1);
    }

    /** Changes the end of a lease. */
    void setLeaseDeadline(long message, long deadline) {
        leaveState(message);
        enterLease(message, deadline);
    }

    /** Ends a lease. The message becomes deliverable again at {@code notBefore}; 0 means immediately. */
    void requeue(long message, long notBefore, long now) {
        leaveState(message);
        if (QueueMessageBlock.hasFlag(message, QueueMessageBlock.HAS_ORDERING_KEY)) {
            long chain = QueueMessageBlock.orderingKeyHash(message);
            if (chainHeadId(chain) != QueueMessageBlock.id(message)) {
                // An older message was redriven meanwhile and is next.
                enterState(message, QueueMessageState.WAITING, notBefore);
                activateChainHead(chain, now);
                return;
            }
        }
        activate(message, notBefore, now);
    }

    /**
     * Ends a lease, and requeues the message after all messages of its priority up to {@code afterId}.
     *
     * @param requeueNumber greater than that of every earlier requeue at the tail
     */
    void requeueAtTail(long message, long afterId, long requeueNumber, long now) {
        requeue(message, 0, now);
        if (QueueMessageBlock.state(message) == QueueMessageState.READY) {
            ready.moveToTail(message, afterId, requeueNumber);
        }
    }

    /** Makes a DELAYED message READY. A WAITING message loses its delay, and keeps its place in its chain. */
    void endDelay(long message, long now) {
        long dueMillis = QueueMessageBlock.firstStateWord(message);
        leaveState(message);
        if (QueueMessageBlock.state(message) == QueueMessageState.WAITING) {
            enterState(message, QueueMessageState.WAITING, 0);
        } else {
            enterState(message, QueueMessageState.READY, Math.min(dueMillis, now));
        }
    }

    /** Removes a message; its block is not freed. */
    void remove(long message, long now) {
        if (keys != null && isLeased(message)) {
            releaseSuccessor(message, now);
        }
        boolean active = QueueMessageBlock.state(message) != QueueMessageState.WAITING;
        removeFromIndexes(message);
        if (active && QueueMessageBlock.hasFlag(message, QueueMessageBlock.HAS_ORDERING_KEY)) {
            activateChainHead(QueueMessageBlock.orderingKeyHash(message), now);
        }
    }

    /** Removes a message for a rollback, which changes no other message. Returns its block; 0 if there is none. */
    long discard(long id) {
        long message = getForChange(id);
        if (message != 0) {
            removeFromIndexes(message);
        }
        return message;
    }

    /** Adds a message for a rollback, in the state that its block has. */
    void reinsert(long message) {
        store(message);
        addToIndexes(message);
    }

    private void removeFromIndexes(long message) {
        long id = QueueMessageBlock.id(message);
        leaveState(message);
        byteCounter.remove(messages, id);
        long size = QueueMessageBlock.bytes(message);
        bytes -= size;
        byteCounter.add(-size);
        removeFromKeyIndex(message);
        if (belongsToChain(message)) {
            byteCounter.remove(chains, QueueMessageBlock.orderingKeyHash(message), id);
        }
    }

    private static boolean belongsToChain(long message) {
        return QueueMessageBlock.hasFlag(message, QueueMessageBlock.HAS_ORDERING_KEY)
                && !QueueMessageBlock.awaitsPredecessor(message);
    }

    private static boolean belongsToKey(long message) {
        return QueueMessageExtensionSection.hasKey(message) && !QueueMessageBlock.isCancelledLease(message);
    }

    private void addToKeyIndex(long message) {
        if (belongsToKey(message)) {
            ownKeys().add(message, QueueMessageBlock.id(message));
        }
    }

    private void removeFromKeyIndex(long message) {
        if (belongsToKey(message)) {
            ownKeys().remove(message, QueueMessageBlock.id(message));
        }
    }

    private MessageKeyIndex ownKeys() {
        if (keys == null) {
            keys = new MessageKeyIndex(memory, byteCounter, this::get);
        }
        return keys;
    }

    /** Replaces the block of a message by a copy in the same state, and frees the old block. The copy may add a key. */
    void replaceBlock(long message, long replacement) {
        long delta = QueueMessageBlock.bytes(replacement) - QueueMessageBlock.bytes(message);
        long id = QueueMessageBlock.id(message);
        beforeChange(message, id);
        messages.updateAddress(id, replacement);
        if (QueueMessageBlock.state(replacement) == QueueMessageState.READY) {
            ready.onRelocated(replacement);
        }
        if (!QueueMessageExtensionSection.hasKey(message)) {
            addToKeyIndex(replacement);
        }
        bytes += delta;
        leasedBytes += isLeased(message) ? delta : 0;
        byteCounter.add(delta);
        memory.freeReplaced(message);
    }

    /** Saves a message to the open images and to the undo journal. It must be in the indexes of its state. */
    private void beforeChange(long message, long id) {
        messages.beforeChange(id);
        if (memory.journal.isOpen()) {
            memory.journal.add(QueueMessageBeforeImage.of(this, message));
        }
    }

    /** Relocates a block for defragmentation, and returns false if it is not a message or chunk of this backlog. */
    boolean tryRelocate(long block) {
        long id = QueueMessageBlock.id(block);
        if (messages.get(id) != block) {
            return ready.tryRelocateChunk(block);
        }
        long moved = QueueMessageBlockFactory.copyOf(memory, block);
        messages.updateAddress(id, moved);
        if (QueueMessageBlock.state(moved) == QueueMessageState.READY) {
            ready.onRelocated(moved);
        }
        memory.messages.free(block);
        return true;
    }

    /** Takes over the LEASED messages of a backlog that is about to be retired. This backlog must be empty. */
    void adoptLeasedMessages(QueueBacklog source) {
        leases = source.leases;
        largestPayloadBytes = source.largestPayloadBytes;
        source.leases = memory.emptyIndex;
        boolean isImageOpen = memory.units.hasOpenImage(memory.units.lastImage());
        boolean hasKeys = !source.chains.isEmpty();
        leases.forEachMinor(id -> {
            // Move a whole index page if all its messages are leased, otherwise only this message. It may already have
            // moved with its page.
            if (messages.get(id) == 0 && !source.messages.movePageIfAll(id, QueueBacklog::isLeased, messages)) {
                messages.put(id, source.detachOrCopy(id, isImageOpen));
            }
            if (hasKeys && QueueMessageBlock.hasFlag(messages.get(id), QueueMessageBlock.HAS_ORDERING_KEY)) {
                addToChain(QueueMessageBlock.orderingKeyHash(messages.get(id)), id);
            }
            if (source.keys != null) {
                addToKeyIndex(messages.get(id));
            }
            if (source.ready.mayHaveFairnessKeys()) {
                ready.countLease(messages.get(id), 1);
            }
        });
        countsByState[QueueMessageState.LEASED.code()] = size();
        leasedBytes = source.leasedBytes;
        bytes = leasedBytes;
        byteCounter.add(bytes + size() * QueueMemory.INDEX_ITEM_BYTES);
        byteCounter.addPages(messages.pageCount());
        if (memory.journal.isOpen()) {
            memory.journal.add(() -> returnLeasedMessages(source));
        }
    }

    /** Undoes {@link #adoptLeasedMessages}, which has left the counts of the source as they were. */
    private void returnLeasedMessages(QueueBacklog source) {
        leases.forEachMinor(id -> {
            long message = messages.get(id);
            messages.remove(id);
            if (source.messages.get(id) == 0) {
                source.messages.put(id, message);
            } else {
                // The source has kept the original for an open image.
                memory.free(message);
            }
        });
        source.leases = leases;
        leases = memory.emptyIndex;
        retire();
    }

    private static boolean isLeased(long message) {
        return QueueMessageBlock.state(message) == QueueMessageState.LEASED;
    }

    /**
     * Returns a message for another backlog to own. While a shard snapshot (image) is open, the result is a copy, so
     * that the index page that the snapshot reads stays unchanged.
     */
    private long detachOrCopy(long id, boolean isImageOpen) {
        long message = messages.get(id);
        if (!isImageOpen) {
            messages.remove(id);
            return message;
        }
        long copy = QueueMessageBlockFactory.copyOf(memory, message);
        if (QueueMessageBlock.isLarge(copy)) {
            QueueMessageBlockFactory.copyLargePayload(memory, copy);
        }
        return copy;
    }

    /** Stores a copy of the message in a shard image item. {@link #finishRestore} indexes it, unless it is packed. */
    void restore(long source) {
        if (messages.get(QueueMessageBlock.id(source)) != 0) {
            throw new IllegalStateException("a message occurs twice");
        }
        if (size() < memory.packedDepthMin || !PackedMessageChunk.isPackable(source) || !tryAddPacked(source)) {
            store(QueueMessageImageCodec.restore(memory, source));
        }
    }

    /** Puts all messages of an image into their indexes. */
    void finishRestore() {
        forEachUnpacked(this::addToIndexes);
        ready.finishRestore();
        becameReady = false;
    }

    /** Adds a stored message to its key, its chain, and the indexes of the state that its block has. */
    private void addToIndexes(long message) {
        addToKeyIndex(message);
        if (belongsToChain(message)) {
            addToChain(QueueMessageBlock.orderingKeyHash(message), QueueMessageBlock.id(message));
        }
        QueueMessageState state = QueueMessageBlock.state(message);
        if (state == QueueMessageState.LEASED) {
            enterLease(message, QueueMessageBlock.firstStateWord(message));
        } else {
            enterState(message, state, QueueMessageBlock.firstStateWord(message));
        }
    }

    @Override
    public long imageBytes(long block) {
        return block == PagedIndex.RESERVED ? imageCodec.itemBytes(largestPackedBytes) : imageCodec.imageBytes(block);
    }

    @Override
    public long pageBytes() {
        return 0;
    }

    @Override
    public void write(PagedIndex.Page page, ShardImageBuffer target) {
        for (int slot = 0; slot < PagedIndex.PAGE_SLOTS; slot++) {
            long message = page.block(slot);
            if (message == PagedIndex.RESERVED) {
                imageCodec.writePacked(ready, page.number(slot), target);
            } else if (message != 0) {
                imageCodec.write(message, target);
            }
        }
    }

    long usedBytes() {
        return byteCounter.bytes();
    }

    /** Subtracts the backlog from the used memory. {@link #free} frees the blocks later. */
    void retire() {
        ready.retire();
        memory.retire(this, byteCounter, messages);
    }

    /** Frees up to this many items of each structure of a retired backlog, and returns whether any remain. */
    @Override
    public boolean free(int limit) {
        boolean more = ready.free(limit);
        more |= leases.removeFirst(limit);
        more |= timers.removeFirst(limit);
        more |= chains.removeFirst(limit);
        more |= heldBack.removeFirst(limit);
        more |= keys != null && keys.free(limit);
        return memory.freeBlocks(messages, limit) || more;
    }

    private void store(long message) {
        countBytes(message);
        byteCounter.put(messages, QueueMessageBlock.id(message), message);
    }

    /** Must be called before the message is added to the index by id. */
    private void countBytes(long message) {
        largestPayloadBytes = Math.max(size() == 0 ? 0 : largestPayloadBytes, QueueMessageBlock.payloadLength(message));
        long size = QueueMessageBlock.bytes(message);
        bytes += size;
        byteCounter.add(size);
    }

    /** Makes a message READY, or DELAYED if {@code notBefore} is in the future. */
    private void activate(long message, long notBefore, long now) {
        if (notBefore > now) {
            enterState(message, QueueMessageState.DELAYED, notBefore);
        } else {
            enterState(message, QueueMessageState.READY, now);
        }
    }

    /**
     * Sets a message's state and adds it to that state's indexes. The message must not be in the indexes of another
     * state.
     *
     * @param notBefore the earliest delivery time. For READY, when the message became ready; 0 for its publication
     */
    private void enterState(long message, QueueMessageState state, long notBefore) {
        QueueMessageBlock.setState(message, state);
        countsByState[state.code()]++;
        if (state == QueueMessageState.READY) {
            ready.add(message, notBefore == 0 ? QueueMessageBlock.publishedMillis(message) : notBefore);
            becameReady = true;
        } else {
            QueueMessageBlock.setFirstStateWord(message, notBefore);
            QueueMessageBlock.setSecondStateWord(message, 0);
            heldBack = memory.ownIndex(heldBack);
            byteCounter.insert(heldBack, QueueMessageBlock.id(message), 0, 0);
        }
        addTimer(message);
    }

    private void addTimer(long message) {
        long timer = QueueMessageBlock.timerDeadline(message);
        if (timer != Long.MAX_VALUE) {
            timers = memory.ownIndex(timers);
            byteCounter.insert(timers, timer, QueueMessageBlock.id(message), 0);
        }
    }

    /** Removes a message from the indexes of its state. */
    private void leaveState(long message) {
        long id = QueueMessageBlock.id(message);
        beforeChange(message, id);
        QueueMessageState state = QueueMessageBlock.state(message);
        countsByState[state.code()]--;
        if (state == QueueMessageState.LEASED) {
            byteCounter.remove(leases, QueueMessageBlock.firstStateWord(message), id);
            leasedBytes -= QueueMessageBlock.bytes(message);
            ready.countLease(message, -1);
            return;
        }
        if (state == QueueMessageState.READY) {
            ready.remove(message);
        } else {
            byteCounter.remove(heldBack, id, 0);
        }
        long timer = QueueMessageBlock.timerDeadline(message);
        if (timer != Long.MAX_VALUE) {
            byteCounter.remove(timers, timer, id);
        }
    }

    private void addToChain(long chain, long id) {
        chains = memory.ownIndex(chains);
        byteCounter.insert(chains, chain, id, 0);
    }

    /** Activates the oldest message of a chain without an active one. */
    private void activateChainHead(long chain, long now) {
        long headId = chainHeadId(chain);
        if (headId == 0) {
            return;
        }
        long message = messages.get(headId);
        if (QueueMessageBlock.state(message) == QueueMessageState.WAITING) {
            long notBefore = QueueMessageBlock.firstStateWord(message);
            leaveState(message);
            activate(message, notBefore, now);
        }
    }

    /** The id of the oldest message of a chain; 0 if there is none. */
    private long chainHeadId(long chain) {
        OrderedIndex.Item indexItem = memory.indexItem;
        return chains.seek(chain, 0, indexItem) && indexItem.major == chain ? indexItem.minor : 0;
    }
}
