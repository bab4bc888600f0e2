package io.synap.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.memory.RawMemory;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class HashSlotsTest {
    @Test
    void slotsMatchRedisClusterSpecification() {
        assertThat(slotOf("123456789")).isEqualTo(0x31c3);
        assertThat(slotOf("foo")).isEqualTo(12182);
        assertThat(slotOf("bar")).isEqualTo(5061);
        assertThat(slotOf("")).isEqualTo(0);
    }

    @Test
    void nonEmptyHashTagDeterminesTheSlot() {
        assertThat(slotOf("{user1000}.following")).isEqualTo(slotOf("user1000"));
        assertThat(slotOf("a longer prefix {user1000}.followers")).isEqualTo(slotOf("user1000"));
        assertThat(slotOf("foo{}{bar}")).isEqualTo(reference("foo{}{bar}".getBytes(StandardCharsets.US_ASCII)));
        assertThat(slotOf("foo{{bar}}zap")).isEqualTo(slotOf("{bar"));
        assertThat(slotOf("foo{bar}{zap}")).isEqualTo(slotOf("bar"));
        assertThat(slotOf("never closed {bar"))
                .isEqualTo(reference("never closed {bar".getBytes(StandardCharsets.US_ASCII)));
    }

    @Test
    void slotsOfRandomKeysMatchBitwiseCrc16Reference() {
        long seed = Long.getLong("synap.seed", System.nanoTime());
        System.out.println("HashSlotsTest: -Dsynap.seed=" + seed);
        SplittableRandom random = new SplittableRandom(seed);
        for (int round = 0; round < 20_000; round++) {
            byte[] name = new byte[random.nextInt(70)];
            random.nextBytes(name);
            for (int i = 0; i < name.length; i++) {
                // Many braces, and bytes that differ from them in a single bit.
                name[i] = random.nextInt(6) == 0 ? (byte) "{}zs|\u007f".charAt(random.nextInt(6)) : name[i];
            }
            assertThat(slotOf(name)).as("%s", (Object) name).isEqualTo(reference(tag(name)));
        }
    }

    private static byte[] tag(byte[] name) {
        String text = new String(name, StandardCharsets.ISO_8859_1);
        int open = text.indexOf('{');
        int close = open < 0 ? -1 : text.indexOf('}', open + 1);
        return close > open + 1 ? text.substring(open + 1, close).getBytes(StandardCharsets.ISO_8859_1) : name;
    }

    /** CRC16 by its definition: polynomial 0x1021, no reflection, initial value zero. */
    private static int reference(byte[] name) {
        int crc = 0;
        for (byte each : name) {
            crc ^= (each & 0xff) << 8;
            for (int bit = 0; bit < 8; bit++) {
                crc = (crc & 0x8000) != 0 ? (crc << 1) ^ 0x1021 : crc << 1;
            }
            crc &= 0xffff;
        }
        return crc & (HashSlots.SLOTS - 1);
    }

    private static int slotOf(String name) {
        return slotOf(name.getBytes(StandardCharsets.ISO_8859_1));
    }

    private static int slotOf(byte[] name) {
        try (Arena arena = Arena.ofConfined()) {
            // No byte after the name may be read: this could not change the result, but it could cause a page fault.
            long address = arena.allocate(Math.max(1, name.length)).address();
            RawMemory.copy(name, 0, address, name.length);
            return HashSlots.slotOf(address, name.length);
        }
    }
}
