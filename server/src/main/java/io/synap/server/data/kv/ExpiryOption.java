package io.synap.server.data.kv;

import io.synap.protocol.error.SynapException;
import io.synap.server.transport.resp.RespCommandContext;

/** The forms of a time in commands. */
enum ExpiryOption {
    EX(1000, true),
    PX(1, true),
    EXAT(1000, false),
    PXAT(1, false);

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
            throw call.invalidExpire();
        }
        long millis = value * unitMillis;
        if (!relative) {
            return call.access().ofWall(millis);
        }
        long deadline = millis + call.access().now();
        if (deadline <= 0) {
            throw call.invalidExpire();
        }
        return deadline;
    }

    /** As {@link #deadline}, for commands that accept times in the past; these become 1. */
    long anyDeadline(RespCommandContext call, int argument) {
        long value = call.integer(argument);
        if (value > Long.MAX_VALUE / unitMillis || value < Long.MIN_VALUE / unitMillis) {
            throw call.invalidExpire();
        }
        long millis = value * unitMillis;
        if (!relative) {
            return call.access().ofWall(millis);
        }
        long now = call.access().now();
        if (millis > Long.MAX_VALUE - now) {
            throw call.invalidExpire();
        }
        return Math.max(1, millis + now);
    }
}
