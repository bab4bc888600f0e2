package io.synap.client.queue;

import io.synap.client.wire.Value;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** Why a message or a job is not delivered now. The server names the first reason that applies, in this order. */
public enum WaitingReason {
    /** Its delay, or the backoff after a failure, has not ended. */
    DELAY,
    /** The queue is paused. */
    PAUSED,
    /** It replaces a message with the same message key, which is still leased. */
    PREDECESSOR,
    /** An earlier message with the same ordering key has not ended. */
    ORDERING_KEY,
    /** Its fairness key has as many messages in flight as the queue allows for one key. */
    FAIRNESS_LIMIT,
    /** The queue has as many messages in flight as it allows. */
    IN_FLIGHT_LIMIT,
    /** The queue has reached its rate limit. */
    RATE_LIMIT,
    /** No worker is connected. */
    NO_WORKER,
    /** The workers are busy with other messages. */
    BACKLOG;

    /** The name in the API, such as {@code no_worker}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The reason in a stored message or a run; empty if it has none, or one that this client does not know. */
    public static Optional<WaitingReason> of(Value fields) {
        return fields.get("waiting_reason")
                .textIfAny()
                .flatMap(text -> Arrays.stream(values())
                        .filter(reason -> reason.text().equals(text))
                        .findFirst());
    }
}
