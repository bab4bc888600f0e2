package io.synap.bench.load;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Generates the log of a shop: about 110 bytes a line, 2 % errors and 3 % warnings, with addresses, ids and durations.
 * The same seed gives the same messages. Confined to one thread.
 */
public final class LogLineGenerator {
    private static final int ERROR_PERCENT = 2;
    private static final int ERROR_OR_WARNING_PERCENT = 5;
    private static final List<String> SERVICES = List.of("cart", "stock", "search", "mail", "login", "ship", "bill");

    /**
     * Message templates: {@code #} stands for a number below 1,000, {@code @} for an IP address, and {@code $} for an
     * id.
     */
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

    private static final DateTimeFormatter LOCAL_TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSS").withZone(ZoneOffset.UTC);

    private static final List<String> THREADS =
            List.of("http-nio-8080-exec-", "http-nio-8080-exec-", "worker-", "scheduler-");
    private static final List<String> CLASSES = List.of("Controller", "Service", "Repository", "Client");
    private static final List<String> METHODS = List.of("handle", "load", "save", "execute", "invoke", "retry");
    private static final List<String> EXCEPTIONS = List.of(
            "java.net.SocketTimeoutException: read timed out after # ms",
            "java.sql.SQLTransientConnectionException: no connection to @ is available",
            "java.lang.IllegalStateException: order $ is locked");

    private final SplittableRandom random;

    public LogLineGenerator(long seed) {
        random = new SplittableRandom(seed);
    }

    /** Generates lines whose timestamps are spread evenly over a range of epoch milliseconds. */
    public String text(int lines, long fromMillis, long toMillis) {
        StringBuilder text = new StringBuilder(lines * 128);
        for (int i = 0; i < lines; i++) {
            int levelRoll = random.nextInt(100);
            text.append(Instant.ofEpochMilli(fromMillis + (toMillis - fromMillis) * i / lines))
                    .append(
                            levelRoll < ERROR_PERCENT
                                    ? " ERROR ["
                                    : levelRoll < ERROR_OR_WARNING_PERCENT ? " WARN [" : " INFO [")
                    .append(oneOf(SERVICES))
                    .append("] ");
            expandTemplate(
                    oneOf(levelRoll < ERROR_PERCENT ? ERRORS : levelRoll < ERROR_OR_WARNING_PERCENT ? WARNINGS : INFOS),
                    text);
            text.append('\n');
        }
        return text.toString();
    }

    /**
     * Writes the same messages as a Java application logs them: with threads, loggers, a stack trace after half of the errors, and
     * exponentially distributed pauses. The file ends with the first entry that reaches the size.
     *
     * @return the number of entries
     */
    public long writeFile(Path file, long bytes, long fromMillis, long toMillis) throws IOException {
        StringBuilder text = new StringBuilder();
        double millis = (double) fromMillis;
        long entries = 0;
        try (Writer out = Files.newBufferedWriter(file)) {
            for (long written = 0; written < bytes; written += text.length(), entries++) {
                text.setLength(0);
                LOCAL_TIME.formatTo(Instant.ofEpochMilli((long) millis), text);
                appendEntry(text);
                out.append(text);
                // The mean pause is proportional to the entry's share of the file, so the file spans about the whole
                // time range.
                millis += random.nextExponential() * text.length() * (toMillis - fromMillis) / bytes;
            }
        }
        return entries;
    }

    private void appendEntry(StringBuilder text) {
        int levelRoll = random.nextInt(100);
        String template =
                oneOf(levelRoll < ERROR_PERCENT ? ERRORS : levelRoll < ERROR_OR_WARNING_PERCENT ? WARNINGS : INFOS);
        // Derives the logger from the template, so that a message always comes from the same class.
        int loggerIndex = template.length();
        String service = SERVICES.get(loggerIndex % SERVICES.size());
        text.append(" [").append(oneOf(THREADS)).append(1 + random.nextInt(16));
        text.append(
                levelRoll < ERROR_PERCENT
                        ? "] ERROR "
                        : levelRoll < ERROR_OR_WARNING_PERCENT ? "] WARN  " : "] INFO  ");
        text.append("com.shop.").append(service).append('.').append(CLASSES.get(loggerIndex % CLASSES.size()));
        expandTemplate(template, text.append(" - "));
        if (levelRoll == 0) {
            expandTemplate(oneOf(EXCEPTIONS), text.append('\n'));
            for (int frames = random.nextInt(5, 25); frames > 0; frames--) {
                String type = oneOf(CLASSES);
                text.append("\n\tat com.shop.")
                        .append(service)
                        .append('.')
                        .append(type)
                        .append('.')
                        .append(oneOf(METHODS));
                text.append('(')
                        .append(type)
                        .append(".java:")
                        .append(random.nextInt(20, 400))
                        .append(')');
            }
        }
        text.append('\n');
    }

    private void expandTemplate(String template, StringBuilder text) {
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
