package io.synap.engine.queue;

import io.synap.engine.image.ShardImageItemWriter;
import io.synap.engine.memory.KeyHash;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.QueueOperationCodec;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A queue's running redrives, each with its own filter and rate, and the redrives that finished after the latest start.
 * Confined to its shard's lock.
 */
final class QueueRedriveRegistry {
    /** The limit of concurrent redrives. */
    static final int ACTIVE_MAX = 16;

    private final List<DeadLetterRedrive> redrives = new ArrayList<>();
    /** The number of redrives ever started. */
    private int started;

    /**
     * Starts a redrive of the dead letters before {@code end}, as described by the body of a BEGIN_REDRIVE.
     *
     * @return null if too many are in progress
     */
    @Nullable
    DeadLetterRedrive begin(long end, long now, OperationBodyReader body) {
        int flags = body.getByte();
        boolean concurrent = (flags & QueueOperationCodec.REDRIVES_CONCURRENTLY) != 0;
        if (concurrent && redrives.stream().filter(DeadLetterRedrive::isRunning).count() == ACTIVE_MAX) {
            return null;
        }
        redrives.removeIf(existing -> !concurrent || !existing.isRunning());
        DeadLetterRedrive redrive =
                DeadLetterRedrive.begin(++started, flags & ~QueueOperationCodec.REDRIVES_CONCURRENTLY, end, now, body);
        redrives.add(redrive);
        return redrive;
    }

    /** Stops all redrives; false if there are none. */
    boolean stop() {
        boolean wasActive = status().active();
        redrives.forEach(DeadLetterRedrive::stop);
        return wasActive;
    }

    /** Returns the first redrive whose next step is due, or null. */
    @Nullable
    DeadLetterRedrive firstDue(long now) {
        for (DeadLetterRedrive redrive : redrives) {
            if (redrive.nextMillis() <= now) {
                return redrive;
            }
        }
        return null;
    }

    /** Returns the time of the next step of any redrive, or Long.MAX_VALUE for never. */
    long nextMillis() {
        long next = Long.MAX_VALUE;
        for (DeadLetterRedrive redrive : redrives) {
            next = Math.min(next, redrive.nextMillis());
        }
        return next;
    }

    /** Records that a message of the redrive with this number was dead-lettered again. */
    void onDeadLetteredAgain(int number) {
        for (DeadLetterRedrive redrive : redrives) {
            if (redrive.number == number) {
                redrive.onDeadLetteredAgain();
            }
        }
    }

    /** The combined status of all redrives. */
    RedriveStatus status() {
        RedriveStatus status = RedriveStatus.NONE;
        for (DeadLetterRedrive redrive : redrives) {
            status = status.combine(redrive.status());
        }
        return status;
    }

    /** The maximum length of {@link #write}. */
    long imageBytes() {
        return 8 + redrives.stream().mapToLong(DeadLetterRedrive::imageBytes).sum();
    }

    /** Writes the redrives to a shard image. */
    void write(ShardImageItemWriter body) {
        body.putInt(started).putByte(redrives.size());
        for (DeadLetterRedrive redrive : redrives) {
            body.putInt(redrive.number);
            redrive.write(body);
        }
    }

    /** Reads the format of {@link #write}. */
    static QueueRedriveRegistry restore(OperationBodyReader body) {
        QueueRedriveRegistry registry = new QueueRedriveRegistry();
        registry.started = body.getInt();
        for (int left = body.getByte(); left > 0; left--) {
            registry.redrives.add(DeadLetterRedrive.restore(body.getInt(), body));
        }
        return registry;
    }

    QueueRedriveRegistry copy() {
        QueueRedriveRegistry copy = new QueueRedriveRegistry();
        copy.started = started;
        redrives.forEach(redrive -> copy.redrives.add(new DeadLetterRedrive(redrive)));
        return copy;
    }

    /** Whether a redrive was ever started. */
    boolean wasUsed() {
        return started != 0 || !redrives.isEmpty();
    }

    long digest(long state) {
        long digest = KeyHash.mix(state, started);
        for (DeadLetterRedrive redrive : redrives) {
            digest = redrive.digest(digest);
        }
        return digest;
    }
}
