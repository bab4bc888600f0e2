package io.synap.client.error;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * The condition or watch that has aborted a transaction. Immutable.
 *
 * @param type "absent", "equals", "at_least", "at_most", "committed_offset", "watch", "watch_rooms" or "watch_receipts"
 * @param step the index of a condition among the steps, from 0; empty for a watch
 * @param name the key, group, room or queue
 * @param part the field of the hash, the partition of the group, or the receipt
 * @param current the version of a watched key, the next offset of a room, or the committed offset
 */
public record FailedCondition(
        String type, OptionalInt step, String name, Optional<String> part, OptionalLong current) {}
