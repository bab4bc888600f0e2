package io.synap.engine.kv;

import static io.synap.protocol.operation.CollectionOperationWriter.IF_ABSENT;
import static io.synap.protocol.operation.CollectionOperationWriter.IF_GREATER;
import static io.synap.protocol.operation.CollectionOperationWriter.IF_LESS;
import static io.synap.protocol.operation.CollectionOperationWriter.IF_PRESENT;
import static io.synap.protocol.operation.CollectionOperationWriter.KEEP_DEADLINES;
import static io.synap.protocol.operation.CollectionOperationWriter.REPLACE;
import static io.synap.protocol.operation.CollectionOperationWriter.WITH_DEADLINES;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.CollectionOperationWriter;
import io.synap.protocol.operation.CollectionVerb;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.ValueType;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Executes the operations that {@link CollectionOperationWriter} describes, and the expiry of fields. Confined to its shard's lock. */
public final class CollectionOperationExecutor {
    private static final int LEFTOVERS_PER_TIDY = 128;
    private static final int LEFTOVERS_PER_NEW_MEMBER = 2;

    private final KeySpace keys;
    private final CollectionEditor draft;
    private final BTreeDefragmenter compaction;
    private final OperationBodyReader body = new OperationBodyReader();
    private final CollectionElement given = new CollectionElement();

    /** The trees that the next operation may adopt, see {@link StagedCollection#offerTo}. */
    @Nullable
    StagedCollection offered;

    // The current operation.
    private ValueType type = ValueType.SET;
    private int options;
    private long now;
    private long number;
    private long changed;

    public CollectionOperationExecutor(KeySpace keys) {
        this.keys = keys;
        this.draft = new CollectionEditor(keys);
        this.compaction = new BTreeDefragmenter(keys);
    }

    /** About the most logical bytes that an operation adds to a key whose entry is {@code present}, or 0. */
    public long growth(long operation, long present, long time) {
        CollectionVerb verb = CollectionVerb.of(operation);
        begin(operation, time);
        if (verb.removes() || isWrongType(present)) {
            return 0;
        }
        long replaced = present != 0 && has(REPLACE) ? KeyValueEntry.bytes(present) : 0;
        if (verb == CollectionVerb.COPY) {
            long source = source();
            return source == 0 ? 0 : KeyValueEntry.bytes(source) + EncodedOperation.keyLength(operation) - replaced;
        }
        long bytes = 0;
        while (body.hasMore()) {
            readItem(verb);
            int trees = type == ValueType.SORTED_SET || given.deadline != 0 ? 2 : 1;
            bytes += given.bytesMax(type == ValueType.HASH) * trees * 3 / 2;
        }
        boolean isNew = bytes > 0 && (present == 0 || has(REPLACE));
        return bytes + (isNew ? KeyValueEntry.bytes(EncodedOperation.keyLength(operation), true, 0) : 0) - replaced;
    }

    /** Whether an item of the operation is longer than this. */
    public boolean exceeds(long operation, int valueBytesMax) {
        CollectionVerb verb = CollectionVerb.of(operation);
        if (EncodedOperation.valueLength(operation) <= valueBytesMax || verb.removes() || verb == CollectionVerb.COPY) {
            return false;
        }
        for (begin(operation, 0); body.hasMore(); ) {
            readItem(verb);
            boolean hasValue = type == ValueType.HASH && verb == CollectionVerb.PUT;
            if (given.member.length() > valueBytesMax || (hasValue && given.value.length() > valueBytesMax)) {
                return true;
            }
        }
        return false;
    }

    /** Starts a collection outside the state. */
    public StagedCollection stage(ValueType itsType) {
        return new StagedCollection(this, keys.pages, itsType);
    }

    /** Reads the items of a PUT. */
    void forEachItem(long operation, Consumer<CollectionElement> visitor) {
        for (begin(operation, 0); body.hasMore(); ) {
            readItem(CollectionVerb.PUT);
            visitor.accept(given);
        }
    }

    private void begin(long operation, long time) {
        type = CollectionOperationWriter.type(operation);
        options = CollectionOperationWriter.options(operation);
        now = time;
        number = 0;
        changed = 0;
        body.of(operation).skip(CollectionOperationWriter.HEAD_BYTES);
    }

    private boolean has(int option) {
        return (options & option) != 0;
    }

    private boolean isWrongType(long present) {
        return present != 0 && !has(REPLACE) && KeyValueEntry.type(present) != type;
    }

    /**
     * Executes an operation on the key with this hash and slot; returns true if the key has become a list or sorted set.
     *
     * @param present its entry; 0 if it is absent or expired
     */
    public boolean execute(
            long operation, long hash, long slot, long present, long version, long time, OperationOutcome outcome) {
        CollectionVerb verb = CollectionVerb.of(operation);
        begin(operation, time);
        if (isWrongType(present)) {
            outcome.rejected(ErrorCode.WRONG_TYPE, KeyValueEntry.version(present));
            return false;
        }
        long kept = has(REPLACE) ? 0 : present;
        draft.open(EncodedOperation.key(operation), EncodedOperation.keyLength(operation), hash, slot, kept, type);
        long deadline = kept == 0 ? EncodedOperation.deadline(operation) : KeyValueEntry.deadline(kept);
        if (verb == CollectionVerb.COPY) {
            long source = source();
            if (source != 0 && source != present) {
                draft.copy(source);
                deadline = KeyValueEntry.deadline(source);
                number = draft.size(now);
            }
        } else if (offered != null && has(REPLACE) && offered.isResultOf(operation, now)) {
            draft.adopt(offered.trees);
            number = draft.size(now);
        } else if (type != ValueType.LIST || present != 0 || !has(IF_PRESENT)) {
            change(verb, EncodedOperation.argument(operation));
        }
        long size = draft.size(now);
        if (draft.isChanged() || (present != kept && verb == CollectionVerb.PUT)) {
            draft.store(size, version, deadline, now);
            outcome.applied(size == 0 ? 0 : version);
            if (type == ValueType.SORTED_SET) {
                var _ = draft.leftovers.remove(verb == CollectionVerb.PUT ? LEFTOVERS_PER_NEW_MEMBER * number : 0);
            }
        }
        outcome.number(number);
        outcome.item(null, changed);
        outcome.item(null, size);
        return kept == 0 && size > 0 && (type == ValueType.LIST || type == ValueType.SORTED_SET);
    }

    /** The entry that COPY names; 0 if it is absent or has another type. */
    private long source() {
        long name = body.bytes();
        long slot = keys.table.slotOf(keys.table.hashOf(name, body.bytesLength()), name, body.bytesLength());
        long entry = slot == 0 ? 0 : KeySpace.entryAt(slot);
        return entry == 0 || KeyValueEntry.isExpired(entry, now) || KeyValueEntry.type(entry) != type ? 0 : entry;
    }

    private void change(CollectionVerb verb, long rank) {
        while (body.hasMore()) {
            long count = draft.form().count();
            if (verb == CollectionVerb.REMOVE_RANGES) {
                removeRange(body.getLong(), body.getLong(), count);
                continue;
            }
            readItem(verb);
            if (type != ValueType.LIST) {
                changeMember(verb);
            } else if (verb == CollectionVerb.SET) {
                changed += putAt(rank, count - 1, true);
            } else {
                long at = verb == CollectionVerb.PUT ? count : verb == CollectionVerb.INSERT ? rank + number : 0;
                number += putAt(at, count, false);
            }
        }
    }

    private void readItem(CollectionVerb verb) {
        given.member.ofText(body.bytes(), body.bytesLength());
        if (verb == CollectionVerb.PUT && type == ValueType.HASH) {
            given.value.ofText(body.bytes(), body.bytesLength());
        } else if (verb == CollectionVerb.PUT && type == ValueType.SORTED_SET) {
            given.value.ofScore(Double.longBitsToDouble(body.getLong()));
        }
        given.deadline = verb == CollectionVerb.EXPIRE || has(WITH_DEADLINES) ? body.getLong() : 0;
    }

    private void removeRange(long from, long most, long count) {
        if (from >= 0 && from < count && most > 0) {
            draft.removeRange(from, Math.min(most, count - from));
            number += Math.min(most, count - from);
        }
    }

    private int putAt(long rank, long rankMax, boolean replaces) {
        if (rank < 0 || rank > rankMax) {
            return 0;
        }
        draft.putAt(rank, given, replaces);
        return 1;
    }

    private void changeMember(CollectionVerb verb) {
        boolean found = draft.form().find(given);
        CollectionElement old = draft.form().item;
        if (!found || old.isExpired(now)) {
            if (verb == CollectionVerb.PUT && !has(IF_PRESENT) && !given.isExpired(now)) {
                add(found);
            }
        } else if (verb == CollectionVerb.REMOVE) {
            draft.removeFound();
            number++;
        } else if (verb == CollectionVerb.EXPIRE || replaces(old)) {
            if (verb == CollectionVerb.EXPIRE) {
                given.value.ofStored(old.value);
            } else if (has(KEEP_DEADLINES)) {
                given.deadline = old.deadline;
            }
            if (given.isExpired(now)) {
                draft.removeFound();
            } else {
                draft.put(given, true);
            }
            changed++;
        }
    }

    /** An expired field is removed first, so that the new one comes last in a small hash. */
    private void add(boolean expired) {
        if (expired) {
            draft.removeFound();
            var _ = draft.form().find(given);
        }
        draft.put(given, false);
        number++;
    }

    private boolean replaces(CollectionElement old) {
        if (has(IF_ABSENT) || type != ValueType.SORTED_SET) {
            return !has(IF_ABSENT) && type == ValueType.HASH;
        }
        double score = given.value.score();
        return score > old.value.score() ? !has(IF_LESS) : score < old.value.score() && !has(IF_GREATER);
    }

    /** Removes at most this many expired fields of the hash in a slot, which has others too; returns how many. */
    public long expireFields(long hash, long slot, long most, long version, long time) {
        long entry = KeySpace.entryAt(slot);
        draft.open(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry), hash, slot, entry, ValueType.HASH);
        long removed = draft.removeExpired(time, most);
        draft.store(draft.form().count(), version, KeyValueEntry.deadline(entry), time);
        return removed;
    }

    /** Adds an item of an image that has a part of a large collection. The slot is 0 for the first part. */
    public void restorePart(long item, long hash, long slot, long version, long time) {
        begin(item, Long.MIN_VALUE);
        long entry = slot == 0 ? 0 : KeySpace.entryAt(slot);
        draft.open(EncodedOperation.key(item), EncodedOperation.keyLength(item), hash, slot, entry, type);
        draft.enlarge();
        change(CollectionVerb.PUT, 0);
        draft.store(draft.form().count(), version, EncodedOperation.deadline(item), time);
    }

    /** Does a small part of the housekeeping; returns true if there is more to do. */
    public boolean reclaimMemory() {
        return draft.leftovers.remove(LEFTOVERS_PER_TIDY) || compaction.step();
    }
}
