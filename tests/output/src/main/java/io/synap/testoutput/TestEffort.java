package io.synap.testoutput;

/** Chooses the length of a random or exhaustive test. The nightly run sets {@code -Dsynap.thorough=true}. Stateless. */
public final class TestEffort {
    private TestEffort() {}

    /** Returns a number of steps, seeds or samples: the first for each commit, the second for the nightly run. */
    public static int of(int quick, int thorough) {
        return Boolean.getBoolean("synap.thorough") ? thorough : quick;
    }
}
