package io.synap.protocol.oplog;

/**
 * A change of a system record, which is small internal data of the server that data commands cannot access. The version
 * of a record is the sequence of the operation that wrote it.
 */
public sealed interface SystemRecordOperation extends Operation {
    /** Matches every version, and also a missing record. */
    long ANY_VERSION = -1;

    /** The maximum length of a value. */
    int VALUE_BYTES_MAX = 64 * 1024;

    /**
     * Creates or replaces a record.
     *
     * @param expectedVersion the version that it must have, 0 if it must not exist, or {@link #ANY_VERSION}
     */
    record Put(Bytes name, Bytes value, long expectedVersion) implements SystemRecordOperation {
        /** Omits the value, which can be secret. */
        @Override
        public String toString() {
            return "Put[" + name + ", " + value.length() + " bytes, expectedVersion=" + expectedVersion + "]";
        }
    }

    /** Removes a record; {@code expectedVersion} is as in {@link Put}. */
    record Remove(Bytes name, long expectedVersion) implements SystemRecordOperation {}
}
