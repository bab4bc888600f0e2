package io.synap.server.data.collection.bits;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.transport.resp.RawRespConnection;
import io.synap.server.transport.resp.RedisComparisonFixture;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares bitmap, HyperLogLog and LCS commands with Redis. */
@Tag("ci")
final class BitmapComparisonTest {

    private static final int ROUNDS = Integer.getInteger("synap.rounds", 1);

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void optionsAndErrorsMatchRedis(int version) throws IOException {
        try (RedisComparisonFixture peers = RedisComparisonFixture.redis(version)) {
            peers.play("/resp/bitmaps.txt");
        }
    }

    private static String[] words(Object... words) {
        return Stream.of(words).map(String::valueOf).toArray(String[]::new);
    }

    private static String any(SplittableRandom random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    /** The sizes cover one word, a single-block value, and a value that is processed in several steps. */
    @ParameterizedTest
    @ValueSource(ints = {10, 20_000, 140_000})
    void randomBitmapCommandsMatchRedis(int bytes) throws IOException {
        try (RedisComparisonFixture peers = RedisComparisonFixture.redis(2)) {
            SplittableRandom random = peers.random();
            for (int i = 0; i < 150 * ROUNDS; i++) {
                peers.same(bitmapCommand(random, bytes));
            }
            peers.same("MGET", "a", "b", "c");
        }
    }

    private static String[] bitmapCommand(SplittableRandom random, int bytes) {
        String key = any(random, "a", "b", "c");
        String unit = any(random, "BIT", "BYTE");
        long span = unit.equals("BIT") ? 9L * bytes : bytes + 2;
        long start = random.nextLong(-span, span);
        long end = random.nextLong(-span, span);
        int bit = random.nextInt(2);
        int offset = random.nextInt(8 * bytes);
        boolean isSigned = random.nextBoolean();
        int width = random.nextInt(1, isSigned ? 65 : 64);
        String type = (isSigned ? "i" : "u") + width;
        // Redis' own arithmetic overflows for operands near the limits of 64 bits.
        long operand = random.nextLong() >> Math.clamp(random.nextInt(62, 67) - width, 2, 63);
        String overflow = any(random, "WRAP", "SAT", "FAIL");
        return switch (random.nextInt(12)) {
            case 0, 1 -> words("SETBIT", key, offset, bit);
            case 2 -> words("GETBIT", key, offset);
            case 3 -> words("BITCOUNT", key, start, end, unit);
            case 4 -> words("BITCOUNT", key);
            case 5 -> words("BITPOS", key, bit, start, end, unit);
            case 6 -> words("BITPOS", key, bit, start / 8);
            case 7 ->
                words("BITOP", any(random, "AND", "OR", "XOR"), key, any(random, "a", "b"), any(random, "c", "d"));
            case 8 -> words("BITOP", "NOT", key, any(random, "a", "b", "c", "d"));
            case 9 -> words("BITFIELD", key, "OVERFLOW", overflow, "SET", type, offset, operand, "GET", type, offset);
            case 10 -> words("BITFIELD", key, "OVERFLOW", overflow, "INCRBY", type, offset, operand);
            default -> words("BITFIELD_RO", key, "GET", type, offset, "GET", "i64", offset);
        };
    }

    @Test
    void hyperLogLogEncodingAndCountsMatchRedis() throws IOException {
        try (RedisComparisonFixture peers = RedisComparisonFixture.redis(2)) {
            SplittableRandom random = peers.random();
            for (int i = 0; i < 100 * ROUNDS; i++) {
                if (i % 100 == 0) {
                    peers.same("FLUSHALL");
                }
                String key = any(random, "a", "b");
                List<String> add = new ArrayList<>(List.of("PFADD", key));
                random.longs(random.nextInt(i % 100 > 95 ? 3000 : 120))
                        .forEach(number -> add.add(Long.toString(number >> random.nextInt(64))));
                peers.same(add.toArray(String[]::new));
                peers.same("GET", key);
                // With one key Redis would store the count.
                peers.same("PFCOUNT", key, any(random, "a", "none"));
                if (i % 10 == 0) {
                    peers.same("PFMERGE", "union", "a", key);
                    peers.same("GETDEL", "union");
                }
            }
            assertThat(List.of(peers.same("STRLEN", "a"), peers.same("STRLEN", "b")))
                    .contains(":12304\r\n");
            peers.same("PFCOUNT", "a");
        }
    }

    @Test
    void lcsRepliesMatchRedis() throws IOException {
        try (RedisComparisonFixture peers = RedisComparisonFixture.redis(2)) {
            SplittableRandom random = peers.random();
            for (int i = 0; i < 50 * ROUNDS; i++) {
                for (String key : List.of("a", "b")) {
                    int[] letters = random.ints(random.nextInt(300), 'a', 'b' + random.nextInt(20))
                            .toArray();
                    peers.same("SET", key, new String(letters, 0, letters.length));
                }
                peers.same("LCS", "a", "b");
                peers.same("LCS", "a", "b", "IDX", "WITHMATCHLEN", "MINMATCHLEN", "" + random.nextInt(3));
            }
        }
    }

    @Test
    void oversizedBitfieldAndLcsAreRejectedWithoutEffect() throws IOException {
        try (RedisComparisonFixture peers = RedisComparisonFixture.redis(2)) {
            RawRespConnection ours = peers.ours();

            assertThat(ours.call("BITFIELD", "a", "SET", "u8", "0", "1", "SET", "u8", "4000000000", "1"))
                    .startsWith("-ERR string exceeds maximum allowed size");
            assertThat(ours.call("EXISTS", "a")).isEqualTo(":0\r\n");
            ours.call("SETRANGE", "a", "262144", "x");
            assertThat(ours.call("LCS", "a", "b")).isEqualTo("-ERR String too long for LCS\r\n");
        }
    }

    /** BITOP reads its own destination in steps, while another client sets bits in it. */
    @Test
    void inPlaceBitopOnALargeBitmapLosesNoConcurrentSetbit() throws IOException {
        try (RedisComparisonFixture peers = RedisComparisonFixture.redis(2);
                RawRespConnection other = new RawRespConnection(peers.ours().port())) {
            RawRespConnection ours = peers.ours();
            ours.call("SETBIT", "a", "" + (8 << 20), "0");
            int set = 0;
            for (int i = 0; i < 3; i++) {
                ours.send(RawRespConnection.encode(List.of("BITOP", "OR", "a", "a", "a", "a", "a", "a", "a")));
                do {
                    other.call("SETBIT", "a", "" + set++, "1");
                } while (!ours.hasReply());
                ours.reply();
            }

            assertThat(ours.call("BITCOUNT", "a")).isEqualTo(":" + set + "\r\n");
        }
    }
}
