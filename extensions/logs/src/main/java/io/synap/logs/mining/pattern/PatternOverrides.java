package io.synap.logs.mining.pattern;

/**
 * The user edits of a pattern. Immutable.
 *
 * @param name empty for none
 * @param mergedInto the id of the merged pattern that it is a part of, which is its own for the first part; else empty
 * @param mergedTemplate the template of that pattern
 * @param splitVariable the variable whose values have patterns of their own, from 1; else 0
 */
record PatternOverrides(String name, boolean ignored, String mergedInto, String mergedTemplate, int splitVariable) {
    static final PatternOverrides NONE = new PatternOverrides("", /* ignored= */ false, "", "", 0);

    boolean inMerge() {
        return !mergedInto.isEmpty();
    }

    PatternOverrides withMerge(String id, String template) {
        return new PatternOverrides(name, ignored, id, template, splitVariable);
    }

    PatternOverrides withSplit(int variable) {
        return new PatternOverrides(name, ignored, mergedInto, mergedTemplate, variable);
    }
}
