package io.synap.protocol.memory;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The other tests run with {@code Unsafe}; programs that embed the server may run without it. */
class MemoryAccessHandlesTest {
    private static final ValueLayout INT = JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void intsAreReadAndWrittenLittleEndianAtUnalignedAddresses(boolean usesUnsafe) throws Throwable {
        MemoryAccessHandles accessors = new MemoryAccessHandles(usesUnsafe);
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment memory = arena.allocate(6, 8);

            accessors.setter("putInt", INT).invokeExact(memory.address() + 1, 0x84030201);

            assertThat(memory.toArray(JAVA_BYTE)).containsExactly(0, 1, 2, 3, 0x84, 0);
            assertThat((int) accessors.getter("getInt", INT).invokeExact(memory.address() + 2))
                    .isEqualTo(0x840302);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void copyBetweenOverlappingMemoryRangesIsCorrectForwardAndBackward(boolean usesUnsafe) throws Throwable {
        MemoryAccessHandles accessors = new MemoryAccessHandles(usesUnsafe);
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment memory = arena.allocateFrom(JAVA_BYTE, new byte[] {1, 2, 3, 4, 5, 6});

            accessors.copier().invokeExact(memory.address(), memory.address() + 1, 4L);
            assertThat(memory.toArray(JAVA_BYTE)).containsExactly(1, 1, 2, 3, 4, 6);

            accessors.copier().invokeExact(memory.address() + 3, memory.address() + 1, 3L);
            assertThat(memory.toArray(JAVA_BYTE)).containsExactly(1, 3, 4, 6, 4, 6);
        }
    }
}
