package io.synap.engine.record;

import io.synap.protocol.oplog.Bytes;

/**
 * An immutable copy of a system record.
 *
 * @param version the sequence of the operation that wrote the record; never 0
 */
public record SystemRecordState(Bytes name, Bytes value, long version) {
    /** Omits the value, which can be secret. */
    @Override
    public String toString() {
        return name + " version " + version;
    }
}
