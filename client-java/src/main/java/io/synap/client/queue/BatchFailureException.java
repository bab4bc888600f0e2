package io.synap.client.queue;

import java.util.List;

/**
 * A handler of batches throws this if only some of the messages failed. Those are nacked, the others are
 * acknowledged. If it names a message of another batch, all are nacked.
 */
public class BatchFailureException extends RuntimeException {
    private final transient List<Delivery<?>> failed;

    public BatchFailureException(String message, List<? extends Delivery<?>> failed) {
        super(message);
        this.failed = List.copyOf(failed);
    }

    public BatchFailureException(String message, List<? extends Delivery<?>> failed, Throwable cause) {
        super(message, cause);
        this.failed = List.copyOf(failed);
    }

    public List<Delivery<?>> failed() {
        return failed;
    }
}
