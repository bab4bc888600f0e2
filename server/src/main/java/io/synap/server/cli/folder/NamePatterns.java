package io.synap.server.cli.folder;

import io.synap.protocol.resp.Glob;
import io.synap.server.core.value.NativeByteString;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The values of one option that selects names. A value selects the name that it equals, and those that it matches as a
 * glob of Redis. Confined to one run.
 */
final class NamePatterns {
    private final String option;
    private final List<String> patterns;
    private final List<byte[]> literals;
    private final List<Glob> globs;
    private final boolean selectsAll;
    private final BitSet matched = new BitSet();
    private final NativeByteString scratch = new NativeByteString();

    NamePatterns(String option, List<String> patterns, boolean selectsAll) {
        this.option = option;
        this.patterns = patterns;
        this.selectsAll = selectsAll;
        literals = patterns.stream()
                .map(pattern -> pattern.getBytes(StandardCharsets.UTF_8))
                .toList();
        globs = literals.stream().map(Glob::new).toList();
    }

    boolean isEmpty() {
        return patterns.isEmpty() && !selectsAll;
    }

    boolean selects(byte[] name) {
        boolean isSelected = selectsAll;
        scratch.set(name);
        for (int i = 0; i < globs.size(); i++) {
            if (Arrays.equals(literals.get(i), name) || globs.get(i).matches(scratch.address(), name.length)) {
                matched.set(i);
                isSelected = true;
            }
        }
        return isSelected;
    }

    /** Reports the patterns that have selected no name, because they may be mistyped. */
    void reportUnmatched(ImportSummary summary) {
        IntStream.range(0, patterns.size())
                .filter(index -> !matched.get(index))
                .forEach(index -> summary.leaveOut(
                        "nothing in the folder matches it", option + " '" + patterns.get(index) + "'"));
    }
}
