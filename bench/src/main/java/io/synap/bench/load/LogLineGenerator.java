package io.synap.bench.load;

import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Generates the log of a shop: about 110 bytes a line, 2 % errors and 3 % warnings, with addresses, ids and durations.
 * The same seed gives the same messages. Confined to one thread.
 */
public final class LogLineGenerator {
    private static final List<String> SERVICES = List.of("cart", "stock", "search", "mail", "login", "ship", "bill");

    /** {@code #} is a number below 1,000, {@code @} an address, and {@code $} an id. */
    private static final List<String> ERRORS = List.of(
            "cannot reach @:5432: connection refused, attempt #",
            "payment $ failed after # ms with java.net.SocketTimeoutException",
            "cannot write /var/spool/orders/$.tmp: no space left on device");

    private static final List<String> WARNINGS = List.of(
            "slow query on table orders took # ms and read # rows for request $",
            "connection pool is nearly full: # of 1000 in use, # waiting",
            "rejected password for user u# from @ port 4#");

    private static final List<String> INFOS = List.of(
            "answered request $ of user u# in # ms status=200",
            "GET /api/orders/# from @ returned # bytes in # ms",
            "accepted connection from @ port 5# for session $",
            "order $ is paid, # items, total #.99 EUR",
            "cache hit for key product:#:# after # microseconds",
            "sent message $ to queue shipments, partition # offset ##",
            "user u# has added product # to the basket $",
            "checkpoint complete: wrote # buffers, removed # files in # ms");

    private final SplittableRandom random;

    public LogLineGenerator(long seed) {
        random = new SplittableRandom(seed);
    }

    /** Lines whose times are spread evenly over a range of milliseconds since 1970. */
    public String text(int lines, long fromMillis, long toMillis) {
        StringBuilder text = new StringBuilder(lines * 128);
        for (int i = 0; i < lines; i++) {
            int kind = random.nextInt(100);
            text.append(Instant.ofEpochMilli(fromMillis + (toMillis - fromMillis) * i / lines))
                    .append(kind < 2 ? " ERROR [" : kind < 5 ? " WARN [" : " INFO [")
                    .append(oneOf(SERVICES))
                    .append("] ");
            fill(oneOf(kind < 2 ? ERRORS : kind < 5 ? WARNINGS : INFOS), text);
            text.append('\n');
        }
        return text.toString();
    }

    private void fill(String template, StringBuilder text) {
        for (int i = 0; i < template.length(); i++) {
            char next = template.charAt(i);
            switch (next) {
                case '#' -> text.append(random.nextInt(1000));
                case '@' ->
                    text.append("10.0.").append(random.nextInt(16)).append('.').append(random.nextInt(256));
                case '$' -> text.append(Long.toHexString(random.nextLong(1L << 44, 1L << 48)));
                default -> text.append(next);
            }
        }
    }

    private String oneOf(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
