package io.synap.engine.stream;

import io.synap.engine.image.ShardImageItemWriter;
import io.synap.engine.memory.KeyHash;
import io.synap.protocol.oplog.OperationBodyReader;

/** The counters of a group since it was created. Confined to its shard's lock. */
public final class ConsumerGroupCounters {
    static final int BYTES = 9 * 8;

    long delivered;
    long redelivered;
    long acked;
    long nacked;
    long rejected;
    long expired;
    long deadLettered;
    long redriven;
    long dropped;

    ConsumerGroupCounters() {}

    /** Deliveries of events. */
    public long delivered() {
        return delivered;
    }

    /** Redeliveries. */
    public long redelivered() {
        return redelivered;
    }

    public long acked() {
        return acked;
    }

    /** Events nacked by a consumer. */
    public long nacked() {
        return nacked;
    }

    public long rejected() {
        return rejected;
    }

    /** Expired leases. */
    public long expired() {
        return expired;
    }

    /** Events that became dead letters. */
    public long deadLettered() {
        return deadLettered;
    }

    /** Redriven dead letters. */
    public long redriven() {
        return redriven;
    }

    /** Dead letters that were not kept because there were too many. */
    public long dropped() {
        return dropped;
    }

    void write(ShardImageItemWriter body) {
        body.putLongs(fields());
    }

    void read(OperationBodyReader body) {
        delivered = body.getLong();
        redelivered = body.getLong();
        acked = body.getLong();
        nacked = body.getLong();
        rejected = body.getLong();
        expired = body.getLong();
        deadLettered = body.getLong();
        redriven = body.getLong();
        dropped = body.getLong();
    }

    void copyFrom(ConsumerGroupCounters other) {
        delivered = other.delivered;
        redelivered = other.redelivered;
        acked = other.acked;
        nacked = other.nacked;
        rejected = other.rejected;
        expired = other.expired;
        deadLettered = other.deadLettered;
        redriven = other.redriven;
        dropped = other.dropped;
    }

    long digest() {
        long digest = 0;
        for (long counter : fields()) {
            digest = KeyHash.mix(digest, counter);
        }
        return digest;
    }

    long[] fields() {
        return new long[] {delivered, redelivered, acked, nacked, rejected, expired, deadLettered, redriven, dropped};
    }
}
