package io.synap.client.queue;

/**
 * The result of publishing a message. Immutable.
 *
 * @param messageId counts up from 1 in each queue and is never reused
 * @param duplicate whether a message with the same deduplication id or message key already existed: then nothing was
 * published, and this is the id of the existing message
 * @param replaced whether the message replaced a waiting one with the same message key
 */
public record Published(long messageId, boolean duplicate, boolean replaced) {
    /** The result of a publish that replaced no message. */
    public Published(long messageId, boolean duplicate) {
        this(messageId, duplicate, /* replaced= */ false);
    }
}
