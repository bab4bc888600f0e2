package io.synap.engine.retry;

import io.synap.engine.memory.KeyHash;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * The last delivery numbers of the shared groups that were deleted last. A recreated room repeats its offsets, so a
 * group with the same names continues these numbers, and a late receipt settles none of its events. Confined to its
 * shard's lock.
 *
 * <p>It is not a part of the state: the operation that creates a group contains the number.
 */
public final class DeletedGroupDeliveries {
    private static final int REMEMBERED_MAX = 256;

    /** By a hash of both names, the oldest first. A collision only skips numbers. */
    private final SequencedMap<Long, Long> lastDeliveries = new LinkedHashMap<>();

    /** @param last the number of the deleted group's last delivery; 0 if it had none */
    public void add(byte[] room, byte[] group, long last) {
        if (last == 0) {
            return;
        }
        lastDeliveries.putLast(hash(room, group), Math.max(last, lastDelivery(room, group)));
        if (lastDeliveries.size() > REMEMBERED_MAX) {
            var _ = lastDeliveries.pollFirstEntry();
        }
    }

    /** 0 if no such group is remembered. */
    public long lastDelivery(byte[] room, byte[] group) {
        return lastDeliveries.getOrDefault(hash(room, group), 0L);
    }

    private static long hash(byte[] room, byte[] group) {
        return KeyHash.mix(KeyHash.mix(room.length, room), group);
    }
}
