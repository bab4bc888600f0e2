package io.synap.bench.load;

import java.time.Duration;

/** The part of an open-loop run that is measured. Called on the generator's thread, so it must not block. */
public interface MeasurementWindow {
    /** The warm-up is over, and the measurement starts. */
    void begin(long nowNanos);

    /** Returns false to end the run. */
    boolean isOpen(long nowNanos);

    static MeasurementWindow of(Duration duration) {
        return new MeasurementWindow() {
            private long end;

            @Override
            public void begin(long nowNanos) {
                end = nowNanos + duration.toNanos();
            }

            @Override
            public boolean isOpen(long nowNanos) {
                return nowNanos - end < 0;
            }
        };
    }
}
