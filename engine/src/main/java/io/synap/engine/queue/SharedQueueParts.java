package io.synap.engine.queue;

import io.synap.protocol.oplog.QueueSetting;
import java.util.Arrays;

/**
 * The objects that the queues of a shard share, so that a queue pays only for the features that it uses. Confined to the
 * shard's lock.
 *
 * <p>A queue starts with the empty parts, which are only read, and creates its own before it first adds something.
 * Queues with equal settings share one array, which is never changed.
 */
final class SharedQueueParts {
    private static final int CACHED_SETTINGS = 16;
    private static final byte[] NO_NAME = {};

    private static final long[] DEFAULT_SETTINGS = Arrays.stream(QueueSetting.values())
            .mapToLong(QueueSetting::defaultValue)
            .toArray();

    final QueueMemory memory;
    final QueueConsumerTable noConsumers;
    final DeduplicationIndex noDedupIds;
    final DeadLetterStore noDeadLetters;
    final QueueOutcomeStore noOutcomes;
    final StagedResultStore noStagedResults;
    final QueueRedriveRegistry noRedrives = new QueueRedriveRegistry();

    /** The settings that were last used, by their hash. */
    private final long[][] cachedSettings = new long[CACHED_SETTINGS][];

    SharedQueueParts(QueueMemory memory) {
        this.memory = memory;
        noConsumers = new QueueConsumerTable(memory.hashSeed, memory.journal);
        noDedupIds = new DeduplicationIndex(memory, NO_NAME);
        QueueMessageImageCodec noImageCodec = new QueueMessageImageCodec(NO_NAME, memory);
        noDeadLetters = new DeadLetterStore(memory, noImageCodec);
        noOutcomes = new QueueOutcomeStore(memory, noImageCodec);
        noStagedResults = new StagedResultStore(memory, noImageCodec);
    }

    static long[] defaultSettings() {
        return DEFAULT_SETTINGS;
    }

    /** Returns these settings or an equal array. Neither may be changed afterwards. */
    long[] share(long[] settings) {
        int index = Math.floorMod(Arrays.hashCode(settings), CACHED_SETTINGS);
        if (!Arrays.equals(cachedSettings[index], settings)) {
            cachedSettings[index] = settings;
        }
        return cachedSettings[index];
    }
}
