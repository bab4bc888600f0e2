package io.synap.server.simulation.runtime;

import java.time.Duration;
import java.time.Instant;

/** A machine with an address, and with a monotonic clock and a wall clock that can drift. Confined to the simulation. */
public final class SimulatedHost {
    static final Instant START = Instant.parse("2030-01-01T00:00:00Z");

    /** Lies above every real reading, because libraries subtract the reading that they took when they were loaded. */
    static final long NANO_TIME_ORIGIN = 1L << 58;

    private final Simulator simulator;
    private final String name;
    private final String address;
    private final long nanoTimeOrigin;
    private double clockRate = 1;
    private long rateChangedAt;
    private long elapsedAtRateChange;
    private long wallClockOffsetNanos;

    SimulatedHost(Simulator simulator, String name, String address, long uptimeNanos) {
        this.simulator = simulator;
        this.name = name;
        this.address = address;
        this.nanoTimeOrigin = NANO_TIME_ORIGIN + uptimeNanos;
    }

    public String name() {
        return name;
    }

    public String address() {
        return address;
    }

    /** Reads the monotonic clock. Its origin differs from host to host. */
    public long nanoTime() {
        return nanoTimeOrigin + elapsedNanos();
    }

    Instant wallTime() {
        return START.plusNanos(elapsedNanos() + wallClockOffsetNanos);
    }

    /** Lets both clocks advance by {@code rate} seconds in each true second. */
    public void setClockRate(double rate) {
        elapsedAtRateChange = elapsedNanos();
        rateChangedAt = simulator.now();
        clockRate = rate;
    }

    public void stepWallClock(Duration step) {
        wallClockOffsetNanos += step.toNanos();
    }

    /** Converts a duration on this host's clock to true time. */
    public long toTrueNanos(long nanos) {
        return (long) Math.ceil((double) nanos / clockRate);
    }

    private long elapsedNanos() {
        return elapsedAtRateChange + (long) ((double) (simulator.now() - rateChangedAt) * clockRate);
    }

    public SimulatedProcess startProcess() {
        return new SimulatedProcess(simulator, this);
    }

    @Override
    public String toString() {
        return name;
    }
}
