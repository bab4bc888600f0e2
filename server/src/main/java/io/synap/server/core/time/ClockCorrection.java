package io.synap.server.core.time;

/**
 * A step of the cluster clock, which an administrator has requested. It states the resulting offset instead of the
 * step's size, so applying it twice does not step twice.
 *
 * @param id the engine time at which the leader has made the correction
 * @param clientOffsetMillis the clock that clients see minus engine time, after the step
 */
public record ClockCorrection(long id, long clientOffsetMillis) {}
