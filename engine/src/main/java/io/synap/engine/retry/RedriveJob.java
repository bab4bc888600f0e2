package io.synap.engine.retry;

import io.synap.engine.image.ShardImageItemWriter;
import io.synap.engine.memory.KeyHash;
import io.synap.protocol.operation.OperationBodyReader;

/**
 * Makes dead letters available again, one after another and at a limited rate. Confined to its shard's lock.
 *
 * <p>It is a part of the state: its next step depends only on itself and the time. If at least {@value #DIED_AGAIN_MIN}
 * of its messages, and at least half of all, become dead letters again, its circuit opens, and it waits until it is
 * resumed. It affects only dead letters that existed when it started, in the order of numbers.
 */
public final class RedriveJob {
    /** The circuit stays closed until this many became dead letters again. */
    public static final int DIED_AGAIN_MIN = 5;
    /** The maximum result of {@link #next}. */
    public static final int STEP_MAX = 64;

    private static final int THOUSANDTHS = 1000;
    /** A job that was delayed for longer than this does not catch up on the rest. */
    private static final long CATCH_UP_MILLIS_MAX = 1000;

    private static final long STEP_MILLIS_MIN = 10;
    private static final int FIXED_BYTES = 1 + 4 + 12 * 8 + 4 + 4 + 1;

    private final int number;
    private final int reason;
    private final byte[] error;
    private final long diedFrom;
    private final long diedBefore;
    private final long itemsMax;
    private final int perSecond;
    private final long startedMillis;
    private long cursor;
    private long redriven;
    private long done;
    private long diedAgain;
    private boolean active = true;
    private boolean paused;
    /** The rate credit, in thousandths of an item, as of {@code creditAt}. */
    private long credit;

    private long creditAt;
    private long due;

    /**
     * @param number identifies the job within its queue or group, 1 or more
     * @param reason the code of a death reason, 0 for any
     * @param error a part of the last error's text; empty for any error
     * @param diedBefore milliseconds since 1970; 0 for no limit
     * @param itemsMax 0 for all
     * @param perSecond 0 for no limit
     */
    public RedriveJob(
            int number,
            int reason,
            byte[] error,
            long diedFrom,
            long diedBefore,
            long itemsMax,
            int perSecond,
            long now) {
        this.number = number;
        this.reason = reason;
        this.error = error;
        this.diedFrom = diedFrom;
        this.diedBefore = diedBefore;
        this.itemsMax = itemsMax;
        this.perSecond = perSecond;
        this.startedMillis = now;
        this.credit = THOUSANDTHS;
        this.creditAt = now;
        this.due = now;
    }

    public int number() {
        return number;
    }

    /** The number of redriven dead letters. */
    public long redriven() {
        return redriven;
    }

    /** The number of those processed successfully. */
    public long done() {
        return done;
    }

    /** The number of those dead-lettered again. */
    public long diedAgain() {
        return diedAgain;
    }

    /** Whether there may be more to do. An inactive job is kept to show its result. */
    public boolean isActive() {
        return active;
    }

    /** Ends the job. */
    public void end() {
        active = false;
    }

    /** Whether its circuit is open. */
    public boolean isPaused() {
        return paused;
    }

    /** The next number of a dead letter to check. */
    public long cursor() {
        return cursor;
    }

    /** When it continues, in milliseconds since 1970; Long.MAX_VALUE while the circuit is open and after the end. */
    public long due() {
        return paused || !active ? Long.MAX_VALUE : due;
    }

    /** Whether a dead letter matches the filter. */
    public boolean matches(int itsReason, long diedAt) {
        return (reason == 0 || reason == itsReason)
                && diedAt >= diedFrom
                && diedAt <= startedMillis
                && (diedBefore == 0 || diedAt < diedBefore);
    }

    /** The text that the last error must contain; empty for any error. */
    public byte[] error() {
        return error;
    }

    /** The number of dead letters to redrive now. */
    public int next(long now) {
        if (perSecond > 0) {
            credit += Math.min(CATCH_UP_MILLIS_MAX, now - creditAt) * perSecond;
            creditAt = now;
        }
        long most = perSecond == 0 ? STEP_MAX : Math.min(STEP_MAX, credit / THOUSANDTHS);
        return (int) (itemsMax == 0 ? most : Math.min(most, itemsMax - redriven));
    }

    /** Reports progress: the number of items made available, and the next number to check, or -1 at the end. */
    public void recordProgress(int items, long nextNumber, long now) {
        redriven += items;
        cursor = nextNumber;
        active = nextNumber >= 0 && (itemsMax == 0 || redriven < itemsMax);
        if (perSecond == 0) {
            due = now;
            return;
        }
        credit -= (long) items * THOUSANDTHS;
        long missing = THOUSANDTHS - credit;
        due = missing <= 0 ? now : now + Math.max(STEP_MILLIS_MIN, (missing + perSecond - 1) / perSecond);
    }

    /** One of the items was processed successfully. */
    public void recordSuccess() {
        done++;
    }

    /** One of the items became a dead letter again; returns true if that opened the circuit. */
    public boolean recordDeadLetter() {
        diedAgain++;
        boolean opens = active && !paused && shouldHalt(redriven, diedAgain);
        paused |= opens;
        return opens;
    }

    /** Whether too many of the items became dead letters again, so the cause probably still exists. */
    public static boolean shouldHalt(long redriven, long diedAgain) {
        return diedAgain >= DIED_AGAIN_MIN && 2 * diedAgain >= redriven;
    }

    /** Closes the circuit and resets the counts; false if it was not open. */
    public boolean resume(long now) {
        if (!paused || !active) {
            return false;
        }
        paused = false;
        diedAgain = 0;
        creditAt = now;
        due = now;
        return true;
    }

    /** The length of {@link #write}. */
    public int bytes() {
        return FIXED_BYTES + error.length;
    }

    /** Writes it for an image. */
    public void write(ShardImageItemWriter body) {
        body.putInt(number)
                .putByte(reason)
                .putInt(perSecond)
                .putByte((paused ? 1 : 0) | (active ? 2 : 0))
                .putLongs(
                        diedFrom,
                        diedBefore,
                        itemsMax,
                        startedMillis,
                        cursor,
                        redriven,
                        done,
                        diedAgain,
                        credit,
                        creditAt,
                        due)
                .putBytes(error);
    }

    /** Reads the format of {@link #write}. */
    public static RedriveJob read(OperationBodyReader body) {
        int number = body.getInt();
        int reason = body.getByte();
        int perSecond = body.getInt();
        int state = body.getByte();
        long[] fields = new long[11];
        for (int i = 0; i < fields.length; i++) {
            fields[i] = body.getLong();
        }
        RedriveJob job =
                new RedriveJob(number, reason, body.array(), fields[0], fields[1], fields[2], perSecond, fields[3]);
        job.paused = (state & 1) != 0;
        job.active = (state & 2) != 0;
        job.cursor = fields[4];
        job.redriven = fields[5];
        job.done = fields[6];
        job.diedAgain = fields[7];
        job.credit = fields[8];
        job.creditAt = fields[9];
        job.due = fields[10];
        return job;
    }

    /** A digest that is the same on every copy. */
    public long digest() {
        long digest = KeyHash.mix(number, perSecond);
        for (long each : new long[] {
            cursor, redriven, done, diedAgain, (paused ? 1 : 0) | (active ? 2 : 0), credit, creditAt, due
        }) {
            digest = KeyHash.mix(digest, each);
        }
        return digest;
    }
}
