package io.synap.protocol.memory;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.junit.jupiter.api.Test;

class RawMemoryTest {
    private static final int LENGTH_MAX = 40;

    @Test
    void comparisonDetectsDifferencesOnlyInsideTheRange() {
        try (Arena arena = Arena.ofConfined()) {
            long left = arena.allocate(LENGTH_MAX + 2).address() + 1;
            long right = arena.allocate(LENGTH_MAX + 2).address() + 1;
            for (int length = 0; length <= LENGTH_MAX; length++) {
                for (int at = -1; at <= LENGTH_MAX; at++) {
                    boolean inside = at >= 0 && at < length;
                    RawMemory.putByte(right + at, (byte) 0x81);

                    assertThat(RawMemory.contentEquals(left, right, length))
                            .as("byte %d of %d", at, length)
                            .isEqualTo(!inside);
                    if (length <= Long.BYTES) {
                        assertThat(RawMemory.getPartialLong(right, length)).isEqualTo(inside ? 0x81L << (8 * at) : 0);
                    }
                    RawMemory.putByte(right + at, (byte) 0);
                }
            }
        }
    }

    @Test
    void copyMatchesArraycopyForEveryLengthAndOverlap() {
        for (int length = 0; length <= LENGTH_MAX; length++) {
            for (int target = 0; target <= 2 * LENGTH_MAX; target++) {
                byte[] expected = new byte[3 * LENGTH_MAX + 1];
                for (int i = 0; i < expected.length; i++) {
                    expected[i] = (byte) i;
                }
                try (Arena arena = Arena.ofConfined()) {
                    MemorySegment memory = arena.allocateFrom(JAVA_BYTE, expected);

                    RawMemory.copy(memory.address() + LENGTH_MAX, memory.address() + target, length);

                    System.arraycopy(expected, LENGTH_MAX, expected, target, length);
                    assertThat(memory.toArray(JAVA_BYTE))
                            .as("%d bytes to %d", length, target)
                            .isEqualTo(expected);
                }
            }
        }
    }
}
