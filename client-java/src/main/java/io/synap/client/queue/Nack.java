package io.synap.client.queue;

import io.synap.client.wire.Arguments;
import io.synap.client.wire.Utf8Text;
import java.time.Duration;
import java.util.Objects;

/** The options of a nack. Immutable. */
public final class Nack {
    private static final long DELAY_QUEUE_BACKOFF = -1;

    private static final Nack NOW = new Nack(0, /* releases= */ false, "");
    private static final Nack BACKOFF = new Nack(DELAY_QUEUE_BACKOFF, /* releases= */ false, "");
    private static final Nack RELEASE = new Nack(0, /* releases= */ true, "");

    /** The redelivery delay, or a negative sentinel for the queue's backoff. */
    private final long delayMillis;

    private final boolean releases;
    private final String error;

    private Nack(long delayMillis, boolean releases, String error) {
        this.delayMillis = delayMillis;
        this.releases = releases;
        this.error = error;
    }

    /** The message can be received again at once. */
    public static Nack now() {
        return NOW;
    }

    /** The message can be received again after this delay. */
    public static Nack after(Duration delay) {
        return new Nack(ClientQueueArgumentChecks.notNegative("delay", delay), /* releases= */ false, "");
    }

    /** The message can be received again after the queue's backoff, which doubles with each failed delivery. */
    public static Nack withBackoff() {
        return BACKOFF;
    }

    /** The message can be received again at once, and this delivery does not count: its processing had not started. */
    public static Nack released() {
        return RELEASE;
    }

    /** The message can be received again after this delay, and this delivery does not count. */
    public static Nack postponed(Duration delay) {
        return new Nack(ClientQueueArgumentChecks.notNegative("delay", delay), /* releases= */ true, "");
    }

    /** Adds an error text, which is kept with the message. It is truncated to 1,024 bytes. */
    public Nack because(String what) {
        return new Nack(delayMillis, releases, Objects.requireNonNull(what, "what"));
    }

    Arguments writeTo(Arguments arguments) {
        if (releases) {
            arguments.flag("release", true);
        }
        if (delayMillis == DELAY_QUEUE_BACKOFF) {
            arguments.flag("backoff", true);
        } else if (delayMillis > 0) {
            arguments.integer("delay_ms", delayMillis);
        }
        return error.isEmpty() ? arguments : arguments.text("error", Utf8Text.wellFormed(error));
    }
}
