package io.synap.logs.ingest.shipper;

import static io.synap.logs.ingest.shipper.IngestTextDecoder.malformed;

import io.synap.protocol.error.SynapException;
import java.time.DateTimeException;
import java.time.Instant;

/** Converts timestamps to epoch nanoseconds. Stateless. */
final class EpochNanos {
    private static final long PER_SECOND = 1_000_000_000;

    private EpochNanos() {}

    static long of(LazyJsonValue time) {
        try {
            String text = time.text();
            if (text.indexOf(':') < 0) {
                return time.longValue();
            }
            Instant instant = Instant.parse(text);
            return of(instant.getEpochSecond(), instant.getNano());
        } catch (SynapException | DateTimeException e) {
            throw malformed("a time must be nanoseconds since 1970, or as in RFC 3339");
        }
    }

    /** Returns 0 for a timestamp that is out of range, such as Go's zero time. */
    static long of(long seconds, long nanos) {
        return seconds < 0 || seconds >= Long.MAX_VALUE / PER_SECOND ? 0 : seconds * PER_SECOND + nanos;
    }
}
