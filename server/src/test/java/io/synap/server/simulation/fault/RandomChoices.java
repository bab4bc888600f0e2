package io.synap.server.simulation.fault;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/** Draws choices from a seeded generator. Confined to the simulation. */
public record RandomChoices(RandomGenerator generator) {
    public boolean chance(double probability) {
        return generator.nextDouble() < probability;
    }

    public <T> T oneOf(List<T> values) {
        return values.get(generator.nextInt(values.size()));
    }

    public <T> List<T> shuffled(List<T> values) {
        List<T> copy = new ArrayList<>(values);
        Collections.shuffle(copy, generator);
        return copy;
    }

    /** Draws a log-uniform duration, so that each order of magnitude is equally likely. */
    public Duration millis(double min, double max) {
        return Duration.ofNanos((long) (1e6 * min * StrictMath.pow(max / min, generator.nextDouble())));
    }
}
