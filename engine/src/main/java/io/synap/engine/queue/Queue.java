package io.synap.engine.queue;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.family.ShardIncarnation;
import io.synap.engine.family.UndoJournal;
import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.index.NameTableEntry;
import io.synap.engine.memory.KeyHash;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.protocol.oplog.Incarnations;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueSetting;
import java.util.Arrays;
import java.util.function.LongUnaryOperator;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A work queue with its settings, counters and messages. Confined to its shard's lock.
 *
 * <p>Messages get increasing ids, and are passed around as the addresses of their {@link QueueMessageBlock}. Each is in
 * one {@link QueueMessageState}:
 *
 * <ul>
 *   <li>A published message is READY, or DELAYED until its delay ends, or WAITING behind a message with the same
 *       ordering key.
 *   <li>A receive makes it LEASED to a consumer, and an ack then removes it.
 *   <li>A nack or an expired lease requeues it, possibly after a backoff.
 *   <li>It becomes DEAD, a dead letter, when it is rejected, exhausts its deliveries, expires, or is dropped from a
 *       full queue. A redrive republishes it under the same id.
 * </ul>
 *
 * <p>A message may have a <em>message key</em>, by which {@link #findByKey} finds it. If such a message is acked or
 * removed, the {@link QueueOutcomeStore} can keep its outcome.
 *
 * <p>{@link DeadLetterStore} holds the dead letters, and {@link QueueBacklog} all other messages. The executors of
 * {@link ShardQueueStore} perform the transitions. The queue has no clock: it reports {@link #nextDeadline}, and timers
 * fire only within logged operations.
 *
 * <p>As a copy-on-write unit of a shard image, this object covers only the queue's metadata. Messages are saved page by
 * page.
 *
 * <p>The consumers, deduplication ids, dead letters, outcomes and redrives are {@link SharedQueueParts} until the queue
 * has some. Add to them only through {@link #ownConsumers} and the methods beside it.
 */
@SuppressWarnings("ReferenceEquality") // Identity tells a shared empty part from the queue's own.
public final class Queue extends CopyOnWriteUnit implements NameTableEntry {
    /** The logical size of a queue's metadata. */
    private static final long METADATA_BYTES = 2048;

    /**
     * The cost ratio that selects the purge strategy: carrying this many leased messages over to an empty backlog takes
     * about as long as removing one message.
     */
    private static final int LEASE_TRANSFERS_PER_REMOVAL = 8;

    private static final int ID_EPOCH_SHIFT = 40;
    private static final int ID_EPOCH_MAX = 2047;

    /** The skips after crashes end here, far below the ids of a recovered shard. */
    private static final long SKIPPED_ID_MAX = (1L << 47) - 1;

    /**
     * Publishing stops when fewer ids remain. This exceeds what one operation can need; at a million messages per
     * second, the ids last for years.
     */
    private static final long REMAINING_IDS_MIN = 1L << 32;

    /** The counters up to ACKED, which every queue uses. */
    private static final int COMMON_COUNTERS = QueueCounter.ACKED.index() + 1;

    private final byte[] name;
    private final QueueMessageImageCodec imageCodec;
    private final SharedQueueParts shared;
    final QueueMemory memory;

    /** Shared with other queues, so a change replaces the array. */
    private long[] settings = SharedQueueParts.defaultSettings();

    /** The counters beyond its length are 0. */
    private long[] counters = new long[COMMON_COUNTERS];

    QueueConsumerTable consumers;
    DeduplicationIndex dedup;
    QueueBacklog backlog;
    DeadLetterStore deadLetters;
    QueueOutcomeStore outcomes;
    StagedResultStore stagedResults;

    /** Identifies the queue within the shard; 0 until it is read from an image. */
    int number;

    long nextId = 1;
    long nextDeadLetterNumber = 1;
    long nextDedupNumber = 1;
    /**
     * The lower 40 bits count deliveries, and the upper bits give the {@link #idEpoch}. To prevent
     * starvation, the count periodically selects a delivery that serves the lowest priority first.
     */
    long deliveryCounter;

    /** The total number of messages that were requeued at the tail. */
    long tailRequeueCount;

    QueueRedriveRegistry redrives;

    QueueImportProgress importProgress = QueueImportProgress.NONE;

    /** Null unless the queue has a rate limit. */
    @Nullable
    DeliveryRateWindow rateWindow;

    /**
     * Whether the restored snapshot recorded which deduplication ids belong to purged messages. Older snapshot formats
     * do not.
     */
    boolean hasPurgeState;

    /** The deadline in the schedule of {@link ShardQueueStore}. */
    long scheduledDeadline = Long.MAX_VALUE;

    /** The {@linkplain UndoJournal#serial transaction} that has last saved a {@link BeforeImage}. */
    long journalSerial;

    /**
     * The fields of a queue before a transaction. The backlog, the dead letters, the outcomes, the deduplication ids
     * and the consumers journal their own changes, so only the references to them are saved.
     */
    final class BeforeImage {
        private final long[] savedSettings = settings;
        private final long[] savedCounters = counters.clone();
        private final QueueConsumerTable savedConsumers = consumers;
        private final DeduplicationIndex savedDedup = dedup;
        private final QueueBacklog savedBacklog = backlog;
        private final DeadLetterStore savedDeadLetters = deadLetters;
        private final QueueOutcomeStore savedOutcomes = outcomes;
        private final StagedResultStore savedStagedResults = stagedResults;
        private final long savedNextId = nextId;
        private final long savedNextDeadLetterNumber = nextDeadLetterNumber;
        private final long savedNextDedupNumber = nextDedupNumber;
        private final long savedDeliveryCounter = deliveryCounter;
        private final long savedTailRequeueCount = tailRequeueCount;
        private final QueueImportProgress savedImportProgress = importProgress;
        private final QueueRedriveRegistry savedRedrives = redrives == shared.noRedrives ? redrives : redrives.copy();
        private final @Nullable DeliveryRateWindow savedRateWindow = rateWindow == null ? null : rateWindow.copy();

        void restore() {
            settings = savedSettings;
            counters = savedCounters;
            consumers = savedConsumers;
            dedup = savedDedup;
            backlog = savedBacklog;
            deadLetters = savedDeadLetters;
            outcomes = savedOutcomes;
            stagedResults = savedStagedResults;
            nextId = savedNextId;
            nextDeadLetterNumber = savedNextDeadLetterNumber;
            nextDedupNumber = savedNextDedupNumber;
            deliveryCounter = savedDeliveryCounter;
            tailRequeueCount = savedTailRequeueCount;
            importProgress = savedImportProgress;
            redrives = savedRedrives;
            rateWindow = savedRateWindow;
        }
    }

    Queue(SharedQueueParts shared, byte[] name, int number) {
        this.shared = shared;
        this.memory = shared.memory;
        this.name = name;
        this.number = number;
        imageCodec = new QueueMessageImageCodec(name, memory);
        consumers = shared.noConsumers;
        dedup = shared.noDedupIds;
        redrives = shared.noRedrives;
        backlog = new QueueBacklog(memory, imageCodec);
        deadLetters = shared.noDeadLetters;
        outcomes = shared.noOutcomes;
        stagedResults = shared.noStagedResults;
    }

    @Override
    public byte[] name() {
        return name;
    }

    public long setting(QueueSetting setting) {
        return settings[setting.index()];
    }

    /** Returns a copy of all settings, by their index. */
    long[] copyOfSettings() {
        return settings.clone();
    }

    /** Replaces all settings. The array must not be changed afterwards. */
    void replaceSettings(long[] values) {
        settings = shared.share(values);
        if (setting(QueueSetting.RATE_MAX) == 0) {
            rateWindow = null;
        } else if (rateWindow == null) {
            rateWindow = new DeliveryRateWindow();
        }
    }

    /** The settings of images and digests. They omit the unused settings of later releases, because members compare them. */
    long[] storedSettings() {
        if (!hasDefaultsFrom(QueueSetting.UNEXTENDED_COUNT)) {
            return copyOfSettings();
        }
        boolean usesLimits = !hasDefaultsFrom(QueueSetting.BASIC_COUNT);
        return Arrays.copyOf(settings, usesLimits ? QueueSetting.UNEXTENDED_COUNT : QueueSetting.BASIC_COUNT);
    }

    private boolean hasDefaultsFrom(int index) {
        return Arrays.equals(
                settings, index, QueueSetting.COUNT, SharedQueueParts.defaultSettings(), index, QueueSetting.COUNT);
    }

    /** Returns a copy of all counters, by their index. */
    long[] copyOfCounters() {
        return Arrays.copyOf(counters, QueueCounter.COUNT);
    }

    QueueConsumerTable ownConsumers() {
        if (consumers == shared.noConsumers) {
            consumers = new QueueConsumerTable(memory.hashSeed, memory.journal);
        }
        return consumers;
    }

    DeduplicationIndex ownDedup() {
        if (dedup == shared.noDedupIds) {
            dedup = new DeduplicationIndex(memory, name);
        }
        return dedup;
    }

    QueueRedriveRegistry ownRedrives() {
        if (redrives == shared.noRedrives) {
            redrives = new QueueRedriveRegistry();
        }
        return redrives;
    }

    DeadLetterStore ownDeadLetters() {
        if (deadLetters == shared.noDeadLetters) {
            deadLetters = new DeadLetterStore(memory, imageCodec);
        }
        return deadLetters;
    }

    StagedResultStore ownStagedResults() {
        if (stagedResults == shared.noStagedResults) {
            stagedResults = new StagedResultStore(memory, imageCodec);
        }
        return stagedResults;
    }

    QueueOutcomeStore ownOutcomes() {
        if (outcomes == shared.noOutcomes) {
            outcomes = new QueueOutcomeStore(memory, imageCodec);
        }
        return outcomes;
    }

    /**
     * Skips message ids and starts the next id epoch, so that lost ids and receipts are not reused. After a recovery the
     * epochs of the lost state are unknown, so the incarnation selects one of all but the current epoch.
     */
    void startNextIdEpoch(ShardIncarnation incarnation) {
        if (incarnation.start() != 0) {
            nextId = incarnation.skipLost(nextId);
            long epoch = 1
                    + (idEpoch() + Long.remainderUnsigned(KeyHash.mix(0, incarnation.start()), ID_EPOCH_MAX - 1))
                            % ID_EPOCH_MAX;
            deliveryCounter = epoch << ID_EPOCH_SHIFT | (deliveryCounter & (1L << ID_EPOCH_SHIFT) - 1);
            return;
        }
        // An import can bring the ids of a recovered shard.
        if (nextId + EpochSequenceNumbers.SKIPPED <= SKIPPED_ID_MAX || Incarnations.isRecovered(nextId)) {
            nextId += EpochSequenceNumbers.SKIPPED;
        }
        deliveryCounter += 1L << ID_EPOCH_SHIFT;
    }

    /**
     * Returns the id epoch, which is part of every delivery number, so that receipts from before a crash do not match
     * later deliveries. It is 0 until {@link #startNextIdEpoch} is called, and then cycles from 1 to 2047.
     */
    int idEpoch() {
        long skips = deliveryCounter >>> ID_EPOCH_SHIFT;
        return skips == 0 ? 0 : (int) ((skips - 1) % ID_EPOCH_MAX) + 1;
    }

    boolean hasIdsLeft() {
        return nextId <= QueueMessageBlock.ID_MAX - REMAINING_IDS_MIN;
    }

    public boolean isPaused() {
        return setting(QueueSetting.PAUSED) != 0;
    }

    boolean hasReady() {
        return !isPaused() && !backlog.ready().isEmpty() && !isAtDeliveryLimit();
    }

    /** Whether the queue limits its messages in flight or its delivery rate across all consumers. */
    public boolean hasDeliveryLimit() {
        return rateWindow != null
                || setting(QueueSetting.IN_FLIGHT_MAX) != 0
                || setting(QueueSetting.FAIRNESS_IN_FLIGHT_MAX) != 0;
    }

    /** Whether a limit is reached. It needs no clock, because a timer reopens a full rate window. */
    boolean isAtDeliveryLimit() {
        return freeSlots() <= 0
                || (rateWindow != null && rateWindow.total() >= setting(QueueSetting.RATE_MAX))
                || backlog.ready().areAllAtFairnessLimit(setting(QueueSetting.FAIRNESS_IN_FLIGHT_MAX));
    }

    /** Whether the message has a fairness key with at least {@code fairness_in_flight_max} messages in flight. */
    public boolean isAtFairnessLimit(long message) {
        return backlog.ready().isAtFairnessLimit(message, setting(QueueSetting.FAIRNESS_IN_FLIGHT_MAX));
    }

    /**
     * The number of deliveries that the limits allow at this time; Long.MAX_VALUE if they set no bound. Deliveries
     * without an ack need a free slot, but do not keep it.
     */
    public long deliveryAllowance(long now, boolean noAck) {
        long slots = freeSlots();
        long allowance = noAck && slots > 0 ? Long.MAX_VALUE : slots;
        if (rateWindow != null) {
            long recent = rateWindow.countAt(now, setting(QueueSetting.RATE_PERIOD_MILLIS));
            allowance = Math.min(allowance, setting(QueueSetting.RATE_MAX) - recent);
        }
        return Math.max(0, allowance);
    }

    /** Negative after the limit was lowered below the number of messages in flight. */
    private long freeSlots() {
        long inFlightMax = setting(QueueSetting.IN_FLIGHT_MAX);
        return inFlightMax == 0 ? Long.MAX_VALUE : inFlightMax - backlog.count(QueueMessageState.LEASED);
    }

    void countDeliveries(int deliveries, long now) {
        increment(QueueCounter.DELIVERED, deliveries);
        if (rateWindow != null && deliveries > 0) {
            rateWindow.add(deliveries, now, setting(QueueSetting.RATE_PERIOD_MILLIS));
        }
    }

    /** When the full rate window allows a delivery again; Long.MAX_VALUE if it is not full. */
    long rateWindowReopensAt() {
        return rateWindow == null
                ? Long.MAX_VALUE
                : rateWindow.reopensAt(setting(QueueSetting.RATE_MAX), setting(QueueSetting.RATE_PERIOD_MILLIS));
    }

    public long counter(QueueCounter counter) {
        return counter.index() < counters.length ? counters[counter.index()] : 0;
    }

    /** The number of messages in a state. */
    public long count(QueueMessageState state) {
        return state == QueueMessageState.DEAD ? deadLetters.size() : backlog.count(state);
    }

    /** The number of messages, dead letters not counted. */
    public long depth() {
        return backlog.size();
    }

    /** The number of messages with this priority, 0 to 9, that can be received. */
    public long readyCount(int priority) {
        return backlog.ready().count(priority);
    }

    /** The size of the messages in bytes, dead letters not counted. */
    public long bytes() {
        return backlog.bytes();
    }

    /** An upper bound on the payload size of the queued messages. It is not part of the replicated state. */
    public int largestPayloadBytes() {
        return backlog.largestPayloadBytes;
    }

    /** The logical bytes of its messages, dead letters, outcomes and indexes. */
    public long usedBytes() {
        return backlog.usedBytes()
                + deadLetters.usedBytes()
                + outcomes.usedBytes()
                + stagedResults.usedBytes()
                + dedup.usedBytes();
    }

    /** The earliest time at which one of the READY messages became ready, in milliseconds since 1970; 0 without one. */
    public long oldestReadyMillis() {
        return backlog.ready().oldestReadyMillis();
    }

    /** The number of consumers with messages in flight. */
    public int consumersInFlight() {
        return consumers.activeCount();
    }

    /** The number of a consumer's messages in flight. */
    public int inFlightOf(byte[] consumer) {
        return consumers.inFlightOf(consumer);
    }

    /** Visits up to this many consumers with messages in flight, in the order of their names, with those numbers. */
    public void visitConsumersInFlight(int countMax, ObjIntConsumer<byte[]> visitor) {
        int visited = 0;
        for (QueueConsumerTable.Consumer consumer : consumers.all()) {
            if (visited == countMax) {
                return;
            }
            if (consumer.inFlight() > 0) {
                visitor.accept(consumer.name(), consumer.inFlight());
                visited++;
            }
        }
    }

    /** Whether a consumer has messages in flight, or had some recently. The result may differ between replicas. */
    public boolean hasRecentConsumer(long consumer, int length) {
        return consumers.find(consumer, length) != null;
    }

    /** The progress of the current or last redrives. */
    public RedriveStatus redriveStatus() {
        return redrives.status();
    }

    /**
     * The message with this id, even if it is a dead letter; 0 if there is none. A READY message may be a read-only copy,
     * which is valid until the next message of the shard is looked up.
     */
    public long find(long id) {
        return unlessCancelled(findIncludingCancelled(id));
    }

    /** Like {@link #find}, but also finds a {@linkplain QueueMessageBlock#isCancelledLease cancelled lease}. */
    public long findIncludingCancelled(long id) {
        long message = id <= 0 ? 0 : backlog.get(id);
        return message != 0 ? message : deadLetters.find(id);
    }

    /** Like {@link #find}, but never a copy. */
    long findForChange(long id) {
        long message = id <= 0 ? 0 : backlog.getForChange(id);
        return message != 0 ? unlessCancelled(message) : deadLetters.find(id);
    }

    private static long unlessCancelled(long message) {
        return message != 0 && QueueMessageBlock.isCancelledLease(message) ? 0 : message;
    }

    /**
     * The newest live message of a message key. Without one, the dead letter or outcome of the message that ended last;
     * 0 if that left none. It may be a copy, as with {@link #find}.
     */
    public long findByKey(long key, int length) {
        long message = backlog.findByKey(key, length);
        if (message != 0) {
            return message;
        }
        long letter = deadLetters.findByKey(key, length);
        return letter != 0 ? letter : outcomes.findByKey(key, length);
    }

    /** Takes a key from its dead letter or outcome, because a message with that key enters the backlog. */
    void claimKey(long key, int length) {
        long letter = deadLetters.findByKey(key, length);
        if (letter != 0) {
            deadLetters.markOutdated(letter);
        }
        long outcome = outcomes.findByKey(key, length);
        if (outcome != 0) {
            outcomes.markOutdated(outcome);
        }
    }

    /** Whether the key of a message that is ending belongs to another message, live or ended. */
    boolean isKeyHeldByAnother(long ended) {
        long id = QueueMessageBlock.id(ended);
        long letter = deadLetters.find(id);
        if (letter != 0 && QueueMessageBlock.isOutdated(letter)) {
            return true;
        }
        long live = backlog.findByKey(
                QueueMessageExtensionSection.key(ended), QueueMessageExtensionSection.keyLength(ended));
        return live != 0 && (QueueMessageBlock.id(live) != id || QueueMessageBlock.awaitsPredecessor(live));
    }

    /** The LEASED message of a message key, even if a successor waits for it; 0 if there is none. */
    public long findLeasedByKey(long key, int length) {
        return backlog.findLeasedByKey(key, length);
    }

    /** Whether the key of this dead letter has a live message, which prevents its redrive. */
    boolean hasLiveMessageFor(long deadLetter) {
        int length = QueueMessageExtensionSection.keyLength(deadLetter);
        return length > 0 && backlog.findByKey(QueueMessageExtensionSection.key(deadLetter), length) != 0;
    }

    /** The outcome of the message with this id; 0 if there is none. */
    public long findOutcome(long id) {
        return id <= 0 ? 0 : outcomes.findById(id);
    }

    /** A block whose payload is the result that the consumer of this LEASED message has reported; 0 if there is none. */
    public long stagedResultOf(long message) {
        return stagedResults.blocks.get(QueueMessageBlock.id(message));
    }

    /** The size that {@code outcome_bytes_max} limits. */
    public long outcomeBytes() {
        return outcomes.bytes();
    }

    public long outcomeCount() {
        return outcomes.blocks.size();
    }

    /** The name of the consumer of a LEASED message; must not be modified. */
    public byte[] consumerOf(long message) {
        // The second state word of a leased message holds its consumer's number.
        return consumers.ofNumber(QueueMessageBlock.secondStateWord(message)).name();
    }

    /**
     * Passes dead letters to the sink, oldest first.
     *
     * @param cursor the position to continue from: 0, or the result of the last call
     * @return the position for the next call; 0 at the end
     */
    public long scanDeadLetters(long cursor, int countMax, OperationResultSink sink) {
        return scan(deadLetters::ceiling, deadLetters::get, cursor, 1, countMax, sink);
    }

    /** Like {@link #scanDeadLetters}, but for the outcomes. */
    public long scanOutcomes(long cursor, int countMax, OperationResultSink sink) {
        return scan(outcomes.blocks::ceiling, outcomes.blocks::get, cursor, 1, countMax, sink);
    }

    /** Like {@link #scanDeadLetters}, but newest first. */
    public long scanDeadLettersBackward(long cursor, int countMax, OperationResultSink sink) {
        return scan(deadLetters.letters::floor, deadLetters::get, backwardStart(cursor), -1, countMax, sink);
    }

    /** Like {@link #scanOutcomes}, but newest first. */
    public long scanOutcomesBackward(long cursor, int countMax, OperationResultSink sink) {
        return scan(outcomes.blocks::floor, outcomes.blocks::get, backwardStart(cursor), -1, countMax, sink);
    }

    /** Like {@link #scanMessages} for all states, but newest first. */
    public long scanMessagesBackward(long cursor, int countMax, OperationResultSink sink) {
        return scan(backlog::floor, backlog::get, backwardStart(cursor), -1, countMax, sink);
    }

    private static long backwardStart(long cursor) {
        return cursor <= 0 ? Long.MAX_VALUE : cursor;
    }

    /**
     * Like {@link #scanDeadLetters(long, int, OperationResultSink)}, but reads the messages in all other states, in id
     * order.
     *
     * @param wanted the state that the caller looks for, or null for all. Messages in other states may be skipped
     */
    public long scanMessages(@Nullable QueueMessageState wanted, long cursor, int countMax, OperationResultSink sink) {
        return scan(id -> backlog.ceiling(wanted, id), backlog::get, cursor, 1, countMax, sink);
    }

    /** Visits numbered blocks in the direction of the step. The seek returns the nearest used number, or -1. */
    private static long scan(
            LongUnaryOperator seek,
            LongUnaryOperator blockOfNumber,
            long start,
            int step,
            int countMax,
            OperationResultSink sink) {
        long number = seek.applyAsLong(start);
        for (int i = 0; i < countMax && number >= 0; i++) {
            long block = blockOfNumber.applyAsLong(number);
            if (!QueueMessageBlock.isCancelledLease(block)) {
                sink.value(block);
            }
            number = seek.applyAsLong(number + step);
        }
        return Math.max(0, number);
    }

    void increment(QueueCounter counter, long delta) {
        if (counter.index() >= counters.length) {
            if (delta == 0) {
                return;
            }
            counters = copyOfCounters();
        }
        counters[counter.index()] += delta;
    }

    /** Whether the queue has reached its depth or byte limit. */
    boolean isFull() {
        long depthMax = setting(QueueSetting.MAX_DEPTH);
        long bytesMax = setting(QueueSetting.MAX_BYTES);
        return (depthMax > 0 && depth() >= depthMax) || (bytesMax > 0 && bytes() >= bytesMax);
    }

    /** Whether the queue exceeds its max_depth or max_bytes. */
    boolean exceedsBounds() {
        long depthMax = setting(QueueSetting.MAX_DEPTH);
        long bytesMax = setting(QueueSetting.MAX_BYTES);
        return (depthMax > 0 && depth() > depthMax) || (bytesMax > 0 && bytes() > bytesMax);
    }

    /** Returns the time at which the oldest dead letter must be removed, or Long.MAX_VALUE for never. */
    long nextDeadLetterExpiry() {
        // Above the limit, removal is due at once.
        if (deadLetters.size() > setting(QueueSetting.DEAD_LETTERS_MAX)) {
            return 0;
        }
        long retention = setting(QueueSetting.DEAD_LETTER_RETENTION_MILLIS);
        return retention == 0 || deadLetters.size() == 0
                ? Long.MAX_VALUE
                : QueueMessageBlock.lastDeadLetteredMillis(deadLetters.first()) + retention;
    }

    /** Returns the earliest deadline of all of the queue's timers, or Long.MAX_VALUE if there is none. */
    long nextDeadline() {
        long next = Math.min(backlog.nextLeaseEnd(), backlog.nextTimerDeadline());
        next = Math.min(next, Math.min(dedup.nextExpiryMillis(), nextDeadLetterExpiry()));
        next = Math.min(next, outcomes.nextExpiry(this));
        return Math.min(next, Math.min(redrives.nextMillis(), rateWindowReopensAt()));
    }

    /**
     * Removes all messages of the scope in one step, and returns their number. READY covers all unleased messages, ALL
     * covers everything, and the remaining scope covers only dead letters.
     *
     * @param clearsDedupIds whether their deduplication ids may be reused
     */
    long purge(PurgeScope scope, boolean clearsDedupIds, long now) {
        long countBefore = backlog.size() + deadLetters.size();
        if (scope != PurgeScope.READY && deadLetters.size() > 0) {
            retireDeadLetters();
        }
        long leased = backlog.count(QueueMessageState.LEASED);
        if (scope == PurgeScope.ALL) {
            consumers = shared.noConsumers;
            replaceBacklog(new QueueBacklog(memory, imageCodec));
            retireStagedResults();
        } else if (scope == PurgeScope.READY && (backlog.size() - leased) * LEASE_TRANSFERS_PER_REMOVAL <= leased) {
            // Nearly all messages are leased, so removing the others one by one is cheaper than replacing the backlog.
            removeUnleased(now);
        } else if (scope == PurgeScope.READY) {
            QueueBacklog replacement = new QueueBacklog(memory, imageCodec);
            replacement.adoptLeasedMessages(backlog);
            replaceBacklog(replacement);
        }
        long purged = countBefore - backlog.size() - deadLetters.size();
        increment(QueueCounter.PURGED, purged);
        if (purged > 0) {
            importProgress = importProgress.afterPurge(scope);
        }
        if (clearsDedupIds && purged > 0) {
            ownDedup().onPurged(nextId);
        }
        return purged;
    }

    private void removeUnleased(long now) {
        for (long message = backlog.oldestUnleased(); message != 0; message = backlog.oldestUnleased()) {
            backlog.remove(message, now);
            memory.recycle(message);
        }
    }

    /** Frees a message that was removed other than by a purge. Its deduplication id stays valid. */
    void freeRemovedMessage(long message) {
        dedup.onMessageRemoved(QueueMessageBlock.id(message));
        memory.recycle(message);
    }

    private void replaceBacklog(QueueBacklog replacement) {
        backlog.retire();
        backlog = replacement;
    }

    private void retireDeadLetters() {
        if (deadLetters != shared.noDeadLetters) {
            deadLetters.retire();
            deadLetters = shared.noDeadLetters;
        }
    }

    private void retireStagedResults() {
        if (stagedResults != shared.noStagedResults) {
            stagedResults.retire();
            stagedResults = shared.noStagedResults;
        }
    }

    /** Retires all of the queue's data, which is then freed incrementally. */
    void close() {
        backlog.retire();
        retireDeadLetters();
        retireStagedResults();
        if (outcomes != shared.noOutcomes) {
            outcomes.retire();
        }
        if (dedup != shared.noDedupIds) {
            dedup.retire();
        }
    }

    /**
     * Completes a restore from an image.
     *
     * @throws IllegalStateException if parts of the image contradict each other
     */
    void finishRestore() {
        backlog.finishRestore();
        deadLetters.finishRestore();
        dedup.finishRestore();
        if (!hasPurgeState) {
            dedup.markMissingAsDequeued(this);
        }
        for (long letter = deadLetters.ceiling(0); letter >= 0; letter = deadLetters.ceiling(letter + 1)) {
            checkRestored(deadLetters.get(letter));
        }
        outcomes.blocks.forEachBlock(this::checkRestored);
        stagedResults.blocks.forEachBlock(this::checkRestored);
        backlog.ready().forEachPackedChunk(chunk -> checkRestored(chunk, PackedMessageChunk.lastId(chunk)));
        backlog.forEachUnpacked(message -> {
            checkRestored(message);
            if (QueueMessageBlock.state(message) == QueueMessageState.LEASED) {
                consumers.incrementInFlight(consumers.ofNumber(QueueMessageBlock.secondStateWord(message)));
            }
        });
    }

    private void checkRestored(long message) {
        checkRestored(message, QueueMessageBlock.id(message));
    }

    private void checkRestored(long messageOrChunk, long highestId) {
        if (QueueMessageBlock.queueNumber(messageOrChunk) != number || highestId >= nextId) {
            throw new IllegalStateException("a message of an image contradicts its queue");
        }
    }

    long metadataBytes() {
        return METADATA_BYTES + name.length;
    }

    @Override
    protected long imageBytes() {
        return QueueImageCodec.bytesMax(this);
    }

    @Override
    protected void writeTo(ShardImageBuffer target) {
        QueueImageCodec.write(this, target);
    }
}
