package io.synap.server.transport.resp;

import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.limit.ConnectionBufferAccounting;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a long command that is executed in slices. Requests of other connections are executed between the
 * slices, and the client receives a single reply. Confined to one event loop.
 */
public final class SlicedCommandProgress {
    /** The clock is read once per this number of steps, so never for short commands. */
    private static final int STEPS_PER_CLOCK_READ = 64;

    /** How much a slice may add to the partial reply, because the buffer budget is checked only between slices. */
    private static final int SLICE_REPLY_BYTES_MAX = 1 << 20;

    /** The size of the partial reply at which the slice ends. The first slice runs even if memory is low. */
    private long partialReplyBytesMax = ConnectionBufferAccounting.BACKPRESSURE_EXEMPT_BYTES;

    private int nextArgument = 1;
    private long total;
    private @Nullable RespReplyEncoder partialReply;
    private @Nullable ResumableCommand unfinished;
    private boolean isRetryable;
    private int steps;
    private long sliceStartNanos;
    private long elapsedNanos;
    private long awaitedPosition;

    /** The next argument to process. */
    public int nextArgument() {
        return nextArgument;
    }

    /** Counts the results of several arguments, and advances past them. */
    public void addResults(int arguments, long results) {
        nextArgument += arguments;
        total += results;
    }

    /** Counts results without advancing to the next argument. */
    public void add(int results) {
        total += results;
    }

    public long total() {
        return total;
    }

    /** A separate reply for results whose number is not known yet. */
    public RespReplyEncoder partialReply(RespCommandContext call) {
        RespReplyEncoder results = partialReply;
        if (results == null) {
            results = call.loop().newReply(call.reply().isResp3());
            partialReply = results;
        }
        return results;
    }

    /** Saves a resumable command for the next slice. {@link #end} closes it if that slice never runs. */
    void saveCommand(ResumableCommand command) {
        unfinished = command;
        isRetryable = command.isRetryable();
    }

    /** See {@link ResumableCommand#isRetryable}. */
    boolean isRetryable() {
        return isRetryable;
    }

    @Nullable
    ResumableCommand takeCommand() {
        ResumableCommand command = unfinished;
        unfinished = null;
        return command;
    }

    long partialReplyBytes() {
        RespReplyEncoder results = partialReply;
        return results == null ? 0 : results.bytes();
    }

    /** Counts steps of about a microsecond each. Returns whether the slice has used its time or its memory. */
    boolean isSliceOver(int addedSteps) {
        if (partialReplyBytes() > partialReplyBytesMax) {
            return true;
        }
        int before = steps / STEPS_PER_CLOCK_READ;
        steps += addedSteps;
        if (steps / STEPS_PER_CLOCK_READ == before) {
            return false;
        }
        long now = System.nanoTime();
        if (sliceStartNanos == 0) {
            sliceStartNanos = now;
        }
        return now - sliceStartNanos > EventLoopTimeSlices.SLICE_NANOS;
    }

    /** Ends a slice that is followed by another. */
    void endSlice() {
        partialReplyBytesMax = partialReplyBytes() + SLICE_REPLY_BYTES_MAX;
        steps = 0;
        sliceStartNanos = 0;
    }

    /** Adds the time of a slice that is followed by another. */
    void addElapsedNanos(long nanos) {
        elapsedNanos += nanos;
    }

    /** The time of all slices except the last. */
    long elapsedNanos() {
        return elapsedNanos;
    }

    /** Makes the reply wait until this log position is synced. */
    void requireSync(long position) {
        awaitedPosition = Math.max(awaitedPosition, position);
    }

    long awaitedPosition() {
        return awaitedPosition;
    }

    /**
     * Returns whether to finish the command if its client disconnects. This applies to commands without a partial
     * reply, which change data and only return a number.
     */
    boolean mustFinishWithoutClient() {
        return partialReply == null;
    }

    /** Ends the command, and discards partial results that were not moved to a reply. */
    void end() {
        ResumableCommand command = takeCommand();
        if (command != null) {
            command.close();
        }
        RespReplyEncoder results = partialReply;
        if (results != null) {
            results.discard();
            partialReply = null;
        }
    }
}
