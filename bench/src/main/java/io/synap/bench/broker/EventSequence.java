package io.synap.bench.broker;

import io.synap.bench.load.LogLineGenerator;
import io.synap.bench.system.MeasurementException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * Generates numbered JSON order events of 1,000 bytes, with random ids, amounts, a signature and a note. The sequence
 * is deterministic, so a reader can verify content and ordering. Confined to one thread.
 */
final class EventSequence {
    static final int BYTES = 1000;

    private static final String START = "{\"sequence\":\"";
    private static final int DIGITS = 12;
    /** Event templates. They repeat only after 16 MB, which exceeds the window of a block compressor. */
    private static final byte[][] ORDERS =
            IntStream.range(0, 1 << 14).mapToObj(EventSequence::order).toArray(byte[][]::new);

    private final byte[] expected = new byte[BYTES];
    private long nextSequence;

    private static byte[] order(int seed) {
        SplittableRandom random = new SplittableRandom(seed);
        byte[] signature = new byte[64];
        random.nextBytes(signature);
        StringBuilder json = new StringBuilder(START + "0".repeat(DIGITS))
                .append("\",\"type\":\"order.paid\",\"id\":\"")
                .append(new UUID(random.nextLong(), random.nextLong()))
                .append("\",\"customer\":\"")
                .append(new UUID(random.nextLong(), random.nextLong()))
                .append("\",\"signature\":\"")
                .append(Base64.getEncoder().encodeToString(signature))
                .append("\",\"items\":[");
        for (int i = 0; i < 5; i++) {
            json.append(i == 0 ? "" : ",")
                    .append("{\"offer\":\"")
                    .append(new UUID(random.nextLong(), random.nextLong()))
                    .append("\",\"sku\":")
                    .append(random.nextInt(100_000_000))
                    .append(",\"count\":")
                    .append(random.nextInt(1, 9))
                    .append(",\"cents\":")
                    .append(random.nextInt(100_000))
                    .append('}');
        }
        long millis = random.nextLong(1L << 40, 1L << 41);
        json.append("],\"note\":\"")
                .append(new LogLineGenerator(seed)
                        .text(8, millis, millis + 60_000)
                        .replace('\n', ' '))
                .setLength(BYTES - 2);
        return json.append("\"}").toString().getBytes(StandardCharsets.US_ASCII);
    }

    /** Continues with the event of this number. */
    void seek(long sequence) {
        nextSequence = sequence;
    }

    byte[] next() {
        return fill(new byte[BYTES]);
    }

    private byte[] fill(byte[] event) {
        System.arraycopy(ORDERS[(int) (nextSequence % ORDERS.length)], 0, event, 0, BYTES);
        long rest = nextSequence++;
        for (int at = START.length() + DIGITS - 1; rest > 0; at--, rest /= 10) {
            event[at] = (byte) ('0' + rest % 10);
        }
        return event;
    }

    /** Fails unless this is the next event. */
    void verifyNext(byte[] bytes, int from, int length) {
        if (!Arrays.equals(fill(expected), 0, BYTES, bytes, from, from + length)) {
            throw new MeasurementException("event " + (nextSequence - 1) + " differs from the one that was appended");
        }
    }
}
