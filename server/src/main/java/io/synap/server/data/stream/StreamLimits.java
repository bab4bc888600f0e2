package io.synap.server.data.stream;

import io.synap.engine.StorageEngine;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.RestrictionException;
import org.jspecify.annotations.Nullable;

/**
 * Limits of rooms.
 *
 * @param eventBytesMax maximum size of an event's fields
 * @param roomsMax maximum number of rooms on the node
 * @param groupsMax maximum number of shared groups on the node
 */
public record StreamLimits(int eventBytesMax, int roomsMax, int groupsMax) {
    /** The total event size at which one group command stops delivering. */
    private static final long READ_BYTES_MAX = 1024 * 1024;

    /**
     * A command may copy consumer groups of up to this heap size even when the heap limit is reached, so that renaming
     * an ordinary room still works.
     */
    private static final long UNCHECKED_HEAP_BYTES = 1024 * 1024;

    /** Maximum length of a room's name, which is kept on the heap. */
    public static final int ROOM_NAME_BYTES_MAX = 512;

    public static final StreamLimits DEFAULTS = new StreamLimits(1024 * 1024, 100_000, 10_000);

    /** @throws SynapException INVALID_ARGUMENT when the name of a room to create is too long */
    public static void checkName(int length) {
        if (length > ROOM_NAME_BYTES_MAX) {
            throw new RestrictionException(
                    ErrorCode.INVALID_ARGUMENT, "a room's name has at most " + ROOM_NAME_BYTES_MAX + " bytes");
        }
    }

    public SharedGroupLimits groups() {
        SharedGroupLimits defaults = SharedGroupLimits.DEFAULT;
        return new SharedGroupLimits(
                groupsMax, defaults.consumersMax(), defaults.pendingMax(), defaults.countMax(), READ_BYTES_MAX);
    }

    /**
     * Checks that one more room can be created; concurrent commands may exceed the limit slightly.
     *
     * @throws SynapException LIMIT_REACHED
     */
    public void checkCanCreateRoom(StorageEngine engine) {
        RetainedHeapLimit.check();
        long rooms = 0;
        for (int i = 0; i < HashSlots.SHARDS; i++) {
            rooms += engine.shard(i).streams().roomCount();
        }
        if (rooms >= roomsMax) {
            throw LimitHitCounter.ROOMS.recordRefusal(
                    new SynapException(ErrorCode.LIMIT_REACHED, "there are " + rooms + " rooms (limits.rooms_max)"));
        }
    }

    /** @throws SynapException LIMIT_REACHED if {@code added} more shared groups would exceed the node's limit */
    public void checkCanCreateGroups(StorageEngine engine, int added) {
        if (added > 0 && engine.sharedGroupCount() + added > groupsMax) {
            throw tooManyGroups(groupsMax);
        }
    }

    /** @throws SynapException LIMIT_REACHED if adding groups and consumers of this size would exceed the heap limit */
    public static void checkHeapCapacity(long bytes) {
        if (bytes > UNCHECKED_HEAP_BYTES && RetainedHeapLimit.isReachedWith(bytes)) {
            throw RetainedHeapLimit.refusal();
        }
    }

    /** Counts the refusal of a shared or exclusive group, and returns its error. */
    public static SynapException tooManyGroups(int groupsMax) {
        return LimitHitCounter.GROUPS.recordRefusal(new SynapException(
                ErrorCode.LIMIT_REACHED, "there can be at most " + groupsMax + " groups (limits.groups_max)"));
    }

    /** @throws SynapException INVALID_ARGUMENT, which names the argument and its range */
    static void checkRange(String argument, long value, long min, long max) {
        if (value < min || value > max) {
            String range = max == Long.MAX_VALUE ? "at least " + min : "from " + min + " to " + max;
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, argument + " must be " + range + ", not " + value);
        }
    }

    /** Refuses a negative value like {@link #checkRange}. Null means an absent argument, and passes. */
    static void checkNotNegative(String argument, @Nullable Long value) {
        if (value != null) {
            checkRange(argument, value, 0, Long.MAX_VALUE);
        }
    }
}
