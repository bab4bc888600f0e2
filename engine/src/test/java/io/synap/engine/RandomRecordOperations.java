package io.synap.engine;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.SystemRecordOperation;
import java.util.SplittableRandom;

/** Random changes of a few records of one shard. Some expect a version that the record does not have. */
final class RandomRecordOperations {
    private static final int NAMES = 12;

    private final SplittableRandom random;

    RandomRecordOperations(SplittableRandom random) {
        this.random = random;
    }

    /** @param version one that the record may have */
    SystemRecordOperation next(long version) {
        Bytes name = Bytes.utf8(RandomKeyOperations.shardKey() + "user" + random.nextInt(NAMES));
        long expected = switch (random.nextInt(4)) {
            case 0 -> 0;
            case 1 -> version;
            default -> SystemRecordOperation.ANY_VERSION;
        };
        return random.nextInt(4) == 0
                ? new SystemRecordOperation.Remove(name, expected)
                : new SystemRecordOperation.Put(name, value(), expected);
    }

    private Bytes value() {
        byte[] value =
                new byte[random.nextInt(200) == 0 ? SystemRecordOperation.VALUE_BYTES_MAX + 1 : random.nextInt(300)];
        random.nextBytes(value);
        return Bytes.of(value);
    }
}
