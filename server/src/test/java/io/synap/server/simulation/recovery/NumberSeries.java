package io.synap.server.simulation.recovery;

/** The numbers that one observer has seen in turn, such as the versions of a key. Confined to the simulation. */
final class NumberSeries {
    /** A client in JavaScript cannot represent larger numbers exactly. */
    private static final long LIMIT = 1L << 53;

    private final String description;
    private long highest = -1;

    NumberSeries(String description) {
        this.description = description;
    }

    /** Checks a number that was just assigned. */
    void requireHigher(long number) {
        if (number == highest) {
            throw new AssertionError(description + " repeats " + number);
        }
        requireAtLeast(number);
    }

    /** Checks a number that may have been seen before. */
    void requireAtLeast(long number) {
        if (number < highest) {
            throw new AssertionError(description + " falls from " + highest + " to " + number);
        }
        if (number >= LIMIT) {
            throw new AssertionError(description + " is " + number + ", which is not below 2^53");
        }
        highest = number;
    }
}
