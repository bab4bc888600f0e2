package io.synap.engine.queue;

import java.util.ArrayList;
import java.util.List;

/** A simple model of a rate limit: for each delivery, the time from which its period counts. Confined to one test. */
final class RateReferenceModel {
    private final List<Long> times = new ArrayList<>();
    private long rateMax;
    private long period;

    void configure(long most, long periodMillis) {
        rateMax = most;
        period = periodMillis;
        if (most == 0) {
            times.clear();
        }
    }

    boolean allows(long now) {
        return rateMax == 0
                || times.stream().filter(time -> now - time <= period).count() < rateMax;
    }

    /** The previous deliveries count from now on too, if they were in the same slice of the period. */
    void delivered(long now) {
        if (rateMax == 0) {
            return;
        }
        forgetEnded(now);
        long slice = Math.ceilDiv(period, 64);
        long previous = times.isEmpty() ? now : times.getLast();
        times.replaceAll(time -> time == previous && previous / slice == now / slice ? now : time);
        times.add(now);
    }

    void forgetEnded(long now) {
        times.removeIf(time -> now - time > period);
    }

    /** When a full window allows a delivery again. */
    long nextEnd() {
        return rateMax == 0 || times.size() < rateMax
                ? Long.MAX_VALUE
                : times.get(times.size() - (int) rateMax) + period + 1;
    }
}
