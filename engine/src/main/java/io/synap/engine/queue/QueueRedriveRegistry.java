package io.synap.engine.queue;

import io.synap.engine.image.ShardImageItemWriter;
import io.synap.engine.memory.KeyHash;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.QueueOperationCodec;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The redrives of a queue in progress, each with a separate filter and rate, and those that ended since the last one
 * started. Confined to its shard's lock.
 */
final class QueueRedriveRegistry {
    /** The limit of concurrent redrives. */
    static final int ACTIVE_MAX = 16;

    private final List<DeadLetterRedrive> all = new ArrayList<>();
    /** The number of redrives ever started. */
    private int started;

    /**
     * Starts a redrive of the dead letters before {@code end}, as described by the body of a BEGIN_REDRIVE.
     *
     * @return null if too many are in progress
     */
    @Nullable
    DeadLetterRedrive begin(long end, long now, OperationBodyReader body) {
        int first = body.getByte();
        boolean beside = (first & QueueOperationCodec.REDRIVES_BESIDE) != 0;
        if (beside && all.stream().filter(DeadLetterRedrive::isUnderWay).count() == ACTIVE_MAX) {
            return null;
        }
        all.removeIf(each -> !beside || !each.isUnderWay());
        DeadLetterRedrive redrive =
                DeadLetterRedrive.begin(++started, first & ~QueueOperationCodec.REDRIVES_BESIDE, end, now, body);
        all.add(redrive);
        return redrive;
    }

    /** Stops all redrives; false if there are none. */
    boolean stop() {
        boolean any = status().active();
        all.forEach(DeadLetterRedrive::stop);
        return any;
    }

    /** The first one that is due; null if there is none. */
    @Nullable
    DeadLetterRedrive due(long now) {
        for (DeadLetterRedrive each : all) {
            if (each.nextMillis() <= now) {
                return each;
            }
        }
        return null;
    }

    /** When the next one is due; Long.MAX_VALUE for never. */
    long nextMillis() {
        long next = Long.MAX_VALUE;
        for (DeadLetterRedrive each : all) {
            next = Math.min(next, each.nextMillis());
        }
        return next;
    }

    /** A message published by the redrive with this number became a dead letter again. */
    void diedAgain(int number) {
        for (DeadLetterRedrive each : all) {
            if (each.number == number) {
                each.diedAgain();
            }
        }
    }

    /** The combined status of all redrives. */
    RedriveStatus status() {
        RedriveStatus status = RedriveStatus.NONE;
        for (DeadLetterRedrive each : all) {
            status = status.and(each.status());
        }
        return status;
    }

    /** The maximum length of {@link #write}. */
    long imageBytes() {
        return 8 + all.stream().mapToLong(DeadLetterRedrive::imageBytes).sum();
    }

    /** Writes them for an image. */
    void write(ShardImageItemWriter body) {
        body.putInt(started).putByte(all.size());
        for (DeadLetterRedrive each : all) {
            body.putInt(each.number);
            each.write(body);
        }
    }

    /** Reads the format of {@link #write}. */
    void restore(OperationBodyReader body) {
        started = body.getInt();
        for (int left = body.getByte(); left > 0; left--) {
            all.add(DeadLetterRedrive.restore(body.getInt(), body));
        }
    }

    long digest(long state) {
        long digest = KeyHash.mix(state, started);
        for (DeadLetterRedrive each : all) {
            digest = each.digest(digest);
        }
        return digest;
    }
}
