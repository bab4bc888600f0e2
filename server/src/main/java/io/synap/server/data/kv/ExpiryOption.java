package io.synap.server.data.kv;

import io.synap.protocol.error.SynapException;
import io.synap.server.transport.resp.RespCommandContext;

/** The Redis options that express an expiry time: relative or absolute, in seconds or milliseconds. */
enum ExpiryOption {
    EX(1000, /* relative= */ true),
    PX(1, /* relative= */ true),
    EXAT(1000, /* relative= */ false),
    PXAT(1, /* relative= */ false);

    private final int unitMillis;
    private final boolean relative;

    ExpiryOption(int unitMillis, boolean relative) {
        this.unitMillis = unitMillis;
        this.relative = relative;
    }

    /**
     * Converts an argument to a deadline in the node's time.
     *
     * @throws SynapException if it is not a number, not positive, or too large
     */
    long deadline(RespCommandContext call, int argument) {
        long value = call.integer(argument);
        if (value <= 0 || value > Long.MAX_VALUE / unitMillis) {
            throw call.invalidExpireError();
        }
        long millis = value * unitMillis;
        if (!relative) {
            return call.access().ofWall(millis);
        }
        long deadline = millis + call.access().now();
        if (deadline <= 0) {
            throw call.invalidExpireError();
        }
        return deadline;
    }

    /**
     * Like {@link #deadline}, for commands that accept times in the past. The result is at least 1, because 0 means no
     * deadline.
     */
    long deadlineAllowingPast(RespCommandContext call, int argument) {
        long value = call.integer(argument);
        if (value > Long.MAX_VALUE / unitMillis || value < Long.MIN_VALUE / unitMillis) {
            throw call.invalidExpireError();
        }
        long millis = value * unitMillis;
        if (!relative) {
            return call.access().ofWall(millis);
        }
        long now = call.access().now();
        if (millis > Long.MAX_VALUE - now) {
            throw call.invalidExpireError();
        }
        return Math.max(1, millis + now);
    }
}
