package io.synap.protocol.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

final class MemoryAdviceTest {
    private static final int PAGE = 1 << 16;

    @Test
    @EnabledOnOs(OS.LINUX) // macOS discards the pages only when it needs memory.
    void madviseDiscardsOnlyMemoryPagesLyingFullyInsideTheRange() {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment memory = arena.allocate(4 * PAGE, PAGE).fill((byte) 1);

            MemoryAdvice.discard(memory.address() + 1, 3 * PAGE - 2);
            MemoryAdvice.discard(memory.address() + 3 * PAGE + 1, 100);

            byte[] expected = new byte[4 * PAGE];
            Arrays.fill(expected, (byte) 1);
            Arrays.fill(expected, PAGE, 2 * PAGE, (byte) 0);
            assertThat(Arrays.mismatch(memory.toArray(ValueLayout.JAVA_BYTE), expected))
                    .isEqualTo(-1);
        }
    }

    @Test
    void discardedPagesCanBeWrittenAgain() {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment memory = arena.allocate(3 * PAGE, PAGE).fill((byte) 1);

            MemoryAdvice.discard(memory.address() + PAGE, PAGE);
            var _ = memory.asSlice(PAGE, PAGE).fill((byte) 1);

            assertThat(memory.toArray(ValueLayout.JAVA_BYTE)).containsOnly(1);
        }
    }
}
