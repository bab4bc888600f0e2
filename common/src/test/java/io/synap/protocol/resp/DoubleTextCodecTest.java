package io.synap.protocol.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.memory.NativeBuffer;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class DoubleTextCodecTest {
    private final NativeBuffer buffer = new NativeBuffer(8192);

    @ParameterizedTest
    @CsvSource({
        "1.0, 1",
        "-0, -0",
        "+.5, 0.5",
        "5., 5",
        "0.1, 0.1",
        "1e-6, 0.000001",
        "1e-7, 1e-7",
        "1234.5678901, 1234.5678901",
        "12345.6789012, 1.23456789012e+4",
        "1e18, 1000000000000000000",
        "1e19, 1e+19",
        "9007199254740993, 9007199254740992",
        "9223372036854775807, 9223372036854776000",
        "-INFINITY, -inf",
        "+inf, inf",
        "0x10, 16",
        "0x.8p1, 1",
        "0e999, 0",
        "4.9e-324, 5e-324",
        "1.7976931348623157e308, 1.7976931348623157e+308"
    })
    void doublesAreFormattedTheSameWayAsInRedis(String read, String written) {
        assertThat(DoubleTextCodec.format(parse(read))).isEqualTo(written);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "", " 1", "1 ", "-", ".", "1.2.3", "1e", "1f", "1d", "nan", "infi", "0x", "1e309", "1e-400", "1\0"
            })
    void malformedOrOutOfRangeTextIsRejected(String text) {
        assertThat(parse(text)).isNaN();
    }

    @Test
    void sortedSetRangeBoundMayBeEmptyStartWithSpacesOrOverflowToInfinity() {
        assertThat(parseLeniently("")).isZero();
        assertThat(parseLeniently(" \t2\0x")).isEqualTo(2);
        assertThat(parseLeniently("-1e999")).isEqualTo(Double.NEGATIVE_INFINITY);
        assertThat(parseLeniently(" ")).isNaN();
        assertThat(parseLeniently(" " + "0".repeat(6000))).isNaN();
    }

    @Test
    void randomDoublesRoundTripThroughText() {
        long seed = Long.getLong("synap.seed", System.nanoTime());
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < 20_000; i++) {
            double number = switch (i % 4) {
                case 0 -> Double.longBitsToDouble(random.nextLong(1L << random.nextInt(1, 53)));
                case 1 -> Math.scalb(random.nextBoolean() ? -1 : random.nextDouble(), random.nextInt(-1074, 1024));
                case 2 -> random.nextLong(1L << 50) / Math.pow(10, random.nextInt(18));
                default -> random.nextDouble();
            };
            String text = DoubleTextCodec.format(number);
            if (Double.parseDouble(text) != number || parse(text) != number) {
                throw new AssertionError(number + " became " + text + " with the seed " + seed);
            }
        }
    }

    private double parse(String text) {
        var _ = RespText.putAscii(buffer.address(), text);
        return DoubleTextCodec.parse(buffer.address(), text.length());
    }

    private double parseLeniently(String text) {
        var _ = RespText.putAscii(buffer.address(), text);
        return DoubleTextCodec.parseLeniently(buffer.address(), text.length());
    }
}
