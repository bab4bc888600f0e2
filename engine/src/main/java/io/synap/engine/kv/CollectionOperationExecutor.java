package io.synap.engine.kv;

import static io.synap.protocol.oplog.CollectionOperationWriter.IF_ABSENT;
import static io.synap.protocol.oplog.CollectionOperationWriter.IF_GREATER;
import static io.synap.protocol.oplog.CollectionOperationWriter.IF_LESS;
import static io.synap.protocol.oplog.CollectionOperationWriter.IF_PRESENT;
import static io.synap.protocol.oplog.CollectionOperationWriter.KEEP_DEADLINES;
import static io.synap.protocol.oplog.CollectionOperationWriter.REPLACE;
import static io.synap.protocol.oplog.CollectionOperationWriter.WITH_DEADLINES;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.CollectionVerb;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.ValueType;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes the hash, list, set and sorted set operations that {@link CollectionOperationWriter} encodes, and expires
 * hash fields. Operations, entries and hash table slots are off-heap addresses. Confined to its shard's lock.
 *
 * <p><em>Leftovers</em> are members of a removed sorted set range that {@link SortedSetLazyDeleter} has yet to free.
 */
public final class CollectionOperationExecutor {
    private static final int LEFTOVERS_PER_RECLAIM = 128;
    private static final int LEFTOVERS_PER_NEW_MEMBER = 2;

    private final KeySpace keys;
    private final CollectionEditor editor;
    private final BTreeDefragmenter defragmenter;
    private final OperationBodyReader body = new OperationBodyReader();
    private final CollectionElement element = new CollectionElement();

    /**
     * A collection that was built in advance; null if there is none. If it is the result of the next operation, its
     * trees are adopted instead of inserting the items one by one.
     */
    @Nullable
    StagedCollection prebuiltCollection;

    // The collection type of the current operation.
    private ValueType type = ValueType.SET;
    private int options;
    private long now;

    /** The number of items that the current operation has added or removed. */
    private long addedOrRemovedCount;

    /** The number of existing items whose value, score or deadline the current operation has set. */
    private long updatedCount;

    public CollectionOperationExecutor(KeySpace keys) {
        this.keys = keys;
        this.editor = new CollectionEditor(keys);
        this.defragmenter = new BTreeDefragmenter(keys);
    }

    /**
     * An approximate upper bound of the logical bytes that an operation adds. {@code currentEntry} is the key's entry,
     * or 0 if the key is absent.
     */
    public long growth(long operation, long currentEntry, long time) {
        CollectionVerb verb = CollectionVerb.of(operation);
        beginReading(operation, time);
        if (verb.removes() || isWrongType(currentEntry)) {
            return 0;
        }
        long replacedBytes = currentEntry != 0 && hasOption(REPLACE) ? KeyValueEntry.bytes(currentEntry) : 0;
        if (verb == CollectionVerb.COPY) {
            long source = readCopySource();
            return source == 0
                    ? 0
                    : KeyValueEntry.bytes(source) + EncodedOperation.keyLength(operation) - replacedBytes;
        }
        long bytes = 0;
        while (body.hasMore()) {
            readItem(verb);
            // A sorted set member, or a field with a deadline, is stored in two trees. The factor 3/2 assumes pages
            // that are two thirds full.
            int treeCount = type == ValueType.SORTED_SET || element.deadline != 0 ? 2 : 1;
            bytes += element.bytesMax(type == ValueType.HASH) * treeCount * 3 / 2;
        }
        boolean isNew = bytes > 0 && (currentEntry == 0 || hasOption(REPLACE));
        return bytes
                + (isNew ? KeyValueEntry.bytes(EncodedOperation.keyLength(operation), /* hasDeadline= */ true, 0) : 0)
                - replacedBytes;
    }

    /** Whether an item of the operation is longer than the limit. */
    public boolean exceedsValueLimit(long operation, int valueBytesMax) {
        CollectionVerb verb = CollectionVerb.of(operation);
        if (EncodedOperation.valueLength(operation) <= valueBytesMax || verb.removes() || verb == CollectionVerb.COPY) {
            return false;
        }
        for (beginReading(operation, 0); body.hasMore(); ) {
            readItem(verb);
            boolean hasValue = type == ValueType.HASH && verb == CollectionVerb.PUT;
            if (element.member.length() > valueBytesMax || (hasValue && element.value.length() > valueBytesMax)) {
                return true;
            }
        }
        return false;
    }

    /** Starts building a collection that is not yet part of the shard's state. */
    public StagedCollection newStagedCollection(ValueType valueType) {
        return new StagedCollection(this, keys.pages, valueType);
    }

    /** Reads the items of a PUT. */
    void forEachItem(long operation, Consumer<CollectionElement> visitor) {
        for (beginReading(operation, 0); body.hasMore(); ) {
            readItem(CollectionVerb.PUT);
            visitor.accept(element);
        }
    }

    private void beginReading(long operation, long time) {
        type = CollectionOperationWriter.type(operation);
        options = CollectionOperationWriter.options(operation);
        now = time;
        addedOrRemovedCount = 0;
        updatedCount = 0;
        body.wrap(operation).skip(CollectionOperationWriter.HEAD_BYTES);
    }

    private boolean hasOption(int option) {
        return (options & option) != 0;
    }

    private boolean isWrongType(long currentEntry) {
        return currentEntry != 0 && !hasOption(REPLACE) && KeyValueEntry.type(currentEntry) != type;
    }

    /**
     * Executes an operation on the key with this hash and slot. Returns true if a list or sorted set was created, so
     * that the caller wakes blocked pops.
     *
     * @param currentEntry the key's entry; 0 if it is absent or expired
     */
    public boolean execute(
            long operation,
            long hash,
            long slot,
            long currentEntry,
            long version,
            long time,
            OperationOutcome outcome) {
        CollectionVerb verb = CollectionVerb.of(operation);
        beginReading(operation, time);
        if (isWrongType(currentEntry)) {
            outcome.markRejected(ErrorCode.WRONG_TYPE, KeyValueEntry.version(currentEntry));
            return false;
        }
        long baseEntry = hasOption(REPLACE) ? 0 : currentEntry;
        editor.open(
                EncodedOperation.keyAddress(operation),
                EncodedOperation.keyLength(operation),
                hash,
                slot,
                baseEntry,
                type);
        long deadline = baseEntry == 0 ? EncodedOperation.deadline(operation) : KeyValueEntry.deadline(baseEntry);
        if (verb == CollectionVerb.COPY) {
            long source = readCopySource();
            if (source != 0 && source != currentEntry) {
                editor.copy(source);
                deadline = KeyValueEntry.deadline(source);
                addedOrRemovedCount = editor.size(now);
            }
        } else if (prebuiltCollection != null && hasOption(REPLACE) && prebuiltCollection.isResultOf(operation, now)) {
            editor.adopt(prebuiltCollection.trees);
            addedOrRemovedCount = editor.size(now);
        } else if (type != ValueType.LIST || currentEntry != 0 || !hasOption(IF_PRESENT)) {
            // For a list, IF_PRESENT requires the key to exist, as with LPUSHX. For other types it applies to each
            // member.
            applyItems(verb, EncodedOperation.argument(operation));
        }
        long size = editor.size(now);
        // A PUT that replaces an existing key is stored even without items, which deletes the key.
        if (editor.isChanged() || (currentEntry != baseEntry && verb == CollectionVerb.PUT)) {
            editor.store(size, version, deadline, now);
            outcome.markApplied(size == 0 ? 0 : version);
            if (type == ValueType.SORTED_SET) {
                // Frees more leftovers than members were added, so that the cleanup keeps up with writes.
                editor.lazyDeleter.removeAfterWrite(
                        verb == CollectionVerb.PUT ? LEFTOVERS_PER_NEW_MEMBER * addedOrRemovedCount : 0);
            }
        }
        // The outcome carries three counts: items added or removed, items updated, and the resulting size.
        outcome.setNumber(addedOrRemovedCount);
        outcome.addItem(null, updatedCount);
        outcome.addItem(null, size);
        return baseEntry == 0 && size > 0 && (type == ValueType.LIST || type == ValueType.SORTED_SET);
    }

    /** Returns the source entry of a COPY; 0 if it is absent or has another type. */
    private long readCopySource() {
        long name = body.nextBytesAddress();
        long slot = keys.table.slotOf(keys.table.hashOf(name, body.lastBytesLength()), name, body.lastBytesLength());
        long entry = slot == 0 ? 0 : KeySpace.entryAt(slot);
        return entry == 0 || KeyValueEntry.isExpired(entry, now) || KeyValueEntry.type(entry) != type ? 0 : entry;
    }

    /**
     * Applies each item in the operation's body.
     *
     * @param rank the list index for SET and INSERT
     */
    private void applyItems(CollectionVerb verb, long rank) {
        while (body.hasMore()) {
            long count = editor.collection().count();
            if (verb == CollectionVerb.REMOVE_RANGES) {
                // Each range is encoded as its first rank and its item count.
                removeRange(body.getLong(), body.getLong(), count);
                continue;
            }
            readItem(verb);
            if (type != ValueType.LIST) {
                changeMember(verb);
            } else if (verb == CollectionVerb.SET) {
                updatedCount += putAt(rank, count - 1, /* replaces= */ true);
            } else {
                // PUT appends, INSERT continues after the items inserted so far, and the remaining verb prepends.
                long targetRank = verb == CollectionVerb.PUT
                        ? count
                        : verb == CollectionVerb.INSERT ? rank + addedOrRemovedCount : 0;
                addedOrRemovedCount += putAt(targetRank, count, /* replaces= */ false);
            }
        }
    }

    private void readItem(CollectionVerb verb) {
        element.member.setText(body.nextBytesAddress(), body.lastBytesLength());
        if (verb == CollectionVerb.PUT && type == ValueType.HASH) {
            element.value.setText(body.nextBytesAddress(), body.lastBytesLength());
        } else if (verb == CollectionVerb.PUT && type == ValueType.SORTED_SET) {
            element.value.setScore(Double.longBitsToDouble(body.getLong()));
        }
        element.deadline = verb == CollectionVerb.EXPIRE || hasOption(WITH_DEADLINES) ? body.getLong() : 0;
    }

    private void removeRange(long from, long countMax, long size) {
        if (from >= 0 && from < size && countMax > 0) {
            editor.removeRange(from, Math.min(countMax, size - from));
            addedOrRemovedCount += Math.min(countMax, size - from);
        }
    }

    /** Inserts or replaces a list item. Returns 1, or 0 if the rank is out of range. */
    private int putAt(long rank, long rankMax, boolean replaces) {
        if (rank < 0 || rank > rankMax) {
            return 0;
        }
        editor.putAt(rank, element, replaces);
        return 1;
    }

    private void changeMember(CollectionVerb verb) {
        boolean found = editor.collection().find(element);
        CollectionElement old = editor.collection().item;
        if (!found || old.isExpired(now)) {
            if (verb == CollectionVerb.PUT && !hasOption(IF_PRESENT) && !element.isExpired(now)) {
                addMember(found);
            }
        } else if (verb == CollectionVerb.REMOVE) {
            editor.removeFound();
            addedOrRemovedCount++;
        } else if (verb == CollectionVerb.EXPIRE || shouldReplace(old)) {
            if (verb == CollectionVerb.EXPIRE) {
                element.value.setFrom(old.value);
            } else if (hasOption(KEEP_DEADLINES)) {
                element.deadline = old.deadline;
            }
            if (element.isExpired(now)) {
                editor.removeFound();
            } else {
                editor.put(element, /* memberExists= */ true);
            }
            updatedCount++;
        }
    }

    /**
     * Adds the current element. An expired field of that name is removed first, so that the new field comes last in a
     * small hash.
     */
    private void addMember(boolean replacesExpiredField) {
        if (replacesExpiredField) {
            editor.removeFound();
            var _ = editor.collection().find(element);
        }
        editor.put(element, /* memberExists= */ false);
        addedOrRemovedCount++;
    }

    /**
     * Whether a PUT overwrites an existing item. A set member is never overwritten; a score must differ and satisfy
     * IF_LESS or IF_GREATER, as with ZADD LT and GT.
     */
    private boolean shouldReplace(CollectionElement old) {
        if (hasOption(IF_ABSENT) || type != ValueType.SORTED_SET) {
            return !hasOption(IF_ABSENT) && type == ValueType.HASH;
        }
        double score = element.value.score();
        return score > old.value.score() ? !hasOption(IF_LESS) : score < old.value.score() && !hasOption(IF_GREATER);
    }

    /**
     * Removes at most this many expired fields of the hash in a slot, and returns how many. The hash must also have
     * unexpired fields.
     */
    public long expireFields(long hash, long slot, long countMax, long version, long time) {
        long entry = KeySpace.entryAt(slot);
        editor.open(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry), hash, slot, entry, ValueType.HASH);
        long removed = editor.removeExpired(time, countMax);
        editor.store(editor.collection().count(), version, KeyValueEntry.deadline(entry), time);
        return removed;
    }

    /** Restores one chunk of a large collection from an image item. The slot is 0 for the first chunk. */
    public void restoreChunk(long item, long hash, long slot, long version, long time) {
        // With the earliest possible time, no restored field counts as expired.
        beginReading(item, Long.MIN_VALUE);
        long entry = slot == 0 ? 0 : KeySpace.entryAt(slot);
        editor.open(EncodedOperation.keyAddress(item), EncodedOperation.keyLength(item), hash, slot, entry, type);
        editor.convertToTrees();
        applyItems(CollectionVerb.PUT, 0);
        editor.store(editor.collection().count(), version, EncodedOperation.deadline(item), time);
    }

    /** Does a small part of the housekeeping; returns true if there is more to do. */
    public boolean reclaimMemory() {
        return editor.lazyDeleter.remove(LEFTOVERS_PER_RECLAIM) || defragmenter.step();
    }
}
