package io.synap.engine.queue;

import io.synap.engine.image.ShardImageItemWriter;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.retry.RedriveJob;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.QueueOperationCodec;

/**
 * Publishes matching dead letters again, at a limited rate. Confined to its shard's lock. Its actions depend only on
 * operations and their time.
 *
 * <p>It checks the dead letters that existed when it started, in their order. If too many of the published messages
 * become dead letters again, by the rule of {@link RedriveJob}, it stops.
 */
final class DeadLetterRedrive {
    private static final long MICROS_PER_SECOND = 1_000_000;
    private static final long RETRY_MILLIS = 1_000;

    /** Counts up from 1 in each queue. */
    final int number;

    /** The required reason, 0 for any, combined with {@link QueueOperationCodec#REDRIVES_WITHOUT_TTL}. */
    private final int kind;

    private final byte[] error;
    private final long diedFrom;
    private final long diedBefore;
    private final int perSecond;
    /** Dead letters from this number on are newer than the redrive. */
    private final long end;

    private long left;
    /** The next dead letter to check. */
    private long position;
    /** When the next message may be published. */
    private long nextMicros;

    private boolean active = true;
    private boolean halted;
    private long redriven;
    private long diedAgain;

    private DeadLetterRedrive(int number, OperationBodyReader body) {
        this.number = number;
        kind = body.getByte();
        error = body.array();
        diedFrom = body.getLong();
        diedBefore = body.getLong();
        left = body.getLong();
        perSecond = body.getInt();
        end = body.getLong();
    }

    private DeadLetterRedrive(int number, int kind, long end, long now, OperationBodyReader body) {
        this.number = number;
        this.kind = kind;
        error = body.array();
        diedFrom = body.getLong();
        diedBefore = body.getLong();
        long most = body.getLong();
        left = most == 0 ? Long.MAX_VALUE : most;
        perSecond = body.getInt();
        this.end = end;
        nextMicros = now * 1000;
    }

    /**
     * Starts a redrive of the dead letters before {@code end}, with the rest of a BEGIN_REDRIVE after its first byte.
     */
    static DeadLetterRedrive begin(int number, int kind, long end, long now, OperationBodyReader body) {
        return new DeadLetterRedrive(number, kind, end, now, body);
    }

    /** Reads the format of {@link #write}. */
    static DeadLetterRedrive restore(int number, OperationBodyReader body) {
        DeadLetterRedrive redrive = new DeadLetterRedrive(number, body);
        redrive.position = body.getLong();
        redrive.nextMicros = body.getLong();
        redrive.active = body.getByte() != 0;
        redrive.halted = body.getByte() != 0;
        redrive.redriven = body.getLong();
        redrive.diedAgain = body.getLong();
        return redrive;
    }

    /** Whether the published messages no longer expire. */
    boolean withoutTtl() {
        return (kind & QueueOperationCodec.REDRIVES_WITHOUT_TTL) != 0;
    }

    /** The maximum length of {@link #write}. */
    int imageBytes() {
        return 128 + error.length;
    }

    /** Writes it for an image. */
    void write(ShardImageItemWriter body) {
        body.putByte(kind);
        body.putBytes(error);
        body.putLong(diedFrom);
        body.putLong(diedBefore);
        body.putLong(left);
        body.putInt(perSecond);
        body.putLong(end);
        body.putLong(position);
        body.putLong(nextMicros);
        body.putByte(active ? 1 : 0);
        body.putByte(halted ? 1 : 0);
        body.putLong(redriven);
        body.putLong(diedAgain);
    }

    RedriveStatus status() {
        return new RedriveStatus(active, halted, redriven, diedAgain);
    }

    /** Whether it continues by itself. */
    boolean isUnderWay() {
        return active && !halted;
    }

    void stop() {
        active = false;
    }

    /** When it continues; Long.MAX_VALUE for never. */
    long nextMillis() {
        return isUnderWay() ? Math.ceilDiv(nextMicros, 1000) : Long.MAX_VALUE;
    }

    /** The messages that the rate allows now. The burst after a pause is at most one second's worth. */
    long allowed(long now) {
        if (perSecond == 0) {
            return Long.MAX_VALUE;
        }
        long late = now * 1000 - nextMicros;
        if (late < 0) {
            return 0;
        }
        if (late > MICROS_PER_SECOND) {
            nextMicros = now * 1000 - MICROS_PER_SECOND;
            late = MICROS_PER_SECOND;
        }
        return Math.max(1, late * perSecond / MICROS_PER_SECOND);
    }

    /** The number of the next matching dead letter, and moves the position past it. */
    long next(DeadLetterStore letters) {
        long letter = left == 0 ? -1 : letters.ceiling(position);
        if (letter < 0 || letter >= end) {
            active = false;
            return -1;
        }
        position = letter + 1;
        return letter;
    }

    boolean matches(long message) {
        long died = QueueMessageBlock.lastDiedMillis(message);
        int reason = kind & ~QueueOperationCodec.REDRIVES_WITHOUT_TTL;
        return (reason == 0 || DeliveryHistory.reason(QueueMessageBlock.historyAt(message)) == reason)
                && died >= diedFrom
                && (diedBefore == 0 || died < diedBefore)
                && contains(QueueMessageBlock.lastError(message), QueueMessageBlock.lastErrorLength(message));
    }

    private boolean contains(long text, int length) {
        for (int at = 0; at + error.length <= length; at++) {
            if (RawMemory.same(text + at, error.length, error)) {
                return true;
            }
        }
        return error.length == 0;
    }

    /** Counts a published message. */
    void published() {
        redriven++;
        left--;
        if (perSecond > 0) {
            nextMicros += MICROS_PER_SECOND / perSecond;
        }
    }

    /** There is no capacity for the last dead letter, so it is tried again later. */
    void postpone(long letter, long now) {
        position = letter;
        nextMicros = (now + RETRY_MILLIS) * 1000;
    }

    /** A published message became a dead letter again. */
    void diedAgain() {
        diedAgain++;
        if (active && RedriveJob.shouldHalt(redriven, diedAgain)) {
            halted = true;
        }
    }

    long digest(long state) {
        long digest = KeyHash.mix(state, number);
        digest = KeyHash.mix(digest, position);
        digest = KeyHash.mix(digest, nextMicros);
        digest = KeyHash.mix(digest, left);
        digest = KeyHash.mix(digest, redriven);
        digest = KeyHash.mix(digest, diedAgain);
        return KeyHash.mix(digest, (active ? 1 : 0) | (halted ? 2 : 0));
    }
}
