package io.synap.protocol.oplog;

import io.synap.protocol.memory.RawMemory;

/** A collection operation's verb, see {@link CollectionOperationWriter}. The order is part of the on-disk format. */
public enum CollectionVerb {
    PUT,
    PUSH_FIRST,
    INSERT,
    SET,
    REMOVE,
    REMOVE_RANGES,
    EXPIRE,
    COPY;

    private static final CollectionVerb[] ALL = values();

    /** The verb of an operation of the type {@link OperationType#COLLECTION}. */
    public static CollectionVerb of(long operation) {
        return ALL[RawMemory.getByte(EncodedOperation.valueAddress(operation))];
    }

    @SuppressWarnings("EnumOrdinal") // The order is fixed.
    int code() {
        return ordinal();
    }

    /** Whether the verb only removes items, and so never needs memory. */
    public boolean removes() {
        return this == REMOVE || this == REMOVE_RANGES;
    }
}
