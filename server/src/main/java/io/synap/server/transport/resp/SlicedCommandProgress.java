package io.synap.server.transport.resp;

import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a long command that is executed in slices. Requests of other connections are executed between the
 * slices, and the client receives a single reply. Confined to one event loop.
 */
public final class SlicedCommandProgress {
    /** The clock is read once per this number of steps, so never for short commands. */
    private static final int STEPS_PER_LOOK = 64;

    private int next = 1;
    private long total;
    private @Nullable RespReplyEncoder gathered;
    private @Nullable ResumableCommand unfinished;
    private boolean isRepeatable;
    private int steps;
    private long sliceBegan;
    private long nanos;
    private long awaited;

    /** The next argument to process. */
    public int next() {
        return next;
    }

    /** Adds the results of one argument. */
    public void addResults(int results) {
        next++;
        total += results;
    }

    /** Adds the results of several arguments. */
    public void addResults(int arguments, long results) {
        next += arguments;
        total += results;
    }

    /** Adds results of the same argument. */
    public void add(int results) {
        total += results;
    }

    public long total() {
        return total;
    }

    /** A separate reply for results whose number is not known yet. */
    public RespReplyEncoder gathered(RespCommandContext call) {
        RespReplyEncoder results = gathered;
        if (results == null) {
            results = call.loop().newReply(call.reply().isResp3());
            gathered = results;
        }
        return results;
    }

    /** Keeps the steps of a command until its next slice; they are closed if it ends before that. */
    void keep(ResumableCommand rest) {
        unfinished = rest;
        isRepeatable = rest.isRepeatable();
    }

    /** See {@link ResumableCommand#isRepeatable}. */
    boolean isRepeatable() {
        return isRepeatable;
    }

    @Nullable
    ResumableCommand takeSteps() {
        ResumableCommand rest = unfinished;
        unfinished = null;
        return rest;
    }

    long gatheredBytes() {
        RespReplyEncoder results = gathered;
        return results == null ? 0 : results.bytes();
    }

    /** Counts steps of about a microsecond each. Returns whether the slice has used its time. */
    boolean isSliceOver(int more) {
        int before = steps / STEPS_PER_LOOK;
        steps += more;
        if (steps / STEPS_PER_LOOK == before) {
            return false;
        }
        long now = System.nanoTime();
        if (sliceBegan == 0) {
            sliceBegan = now;
        }
        return now - sliceBegan > EventLoopTimeSlices.SLICE_NANOS;
    }

    /** Ends a slice that is followed by another. */
    void endSlice() {
        if (sliceBegan != 0) {
            nanos += System.nanoTime() - sliceBegan;
        }
        steps = 0;
        sliceBegan = 0;
    }

    /** The time of all slices except the last. */
    long nanos() {
        return nanos;
    }

    /** The reply must wait until this log position is synced. */
    void awaits(long position) {
        awaited = Math.max(awaited, position);
    }

    long awaited() {
        return awaited;
    }

    /**
     * Whether to complete the command without its client. This is so if it changes data, and its reply is just a
     * number.
     */
    boolean isWorthFinishing() {
        return gathered == null;
    }

    /** Ends the command, and drops results that are in no reply. */
    void end() {
        ResumableCommand rest = takeSteps();
        if (rest != null) {
            rest.close();
        }
        RespReplyEncoder results = gathered;
        if (results != null) {
            results.discard();
            gathered = null;
        }
    }
}
