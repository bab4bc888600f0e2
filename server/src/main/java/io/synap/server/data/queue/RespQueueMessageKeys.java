package io.synap.server.data.queue;

import io.synap.engine.queue.QueueMessageExtensionSection;
import io.synap.server.transport.resp.codec.RespReplyEncoder;

/**
 * Writes {@code message_key}, {@code fairness_key} and {@code trusted} into a RESP map, each only if it is set. A message
 * is passed as its native address. Stateless.
 */
final class RespQueueMessageKeys {
    private RespQueueMessageKeys() {}

    /** The number of entries that {@link #writeEntries} writes. */
    static int count(long message) {
        return Integer.signum(QueueMessageExtensionSection.keyLength(message))
                + Integer.signum(QueueMessageExtensionSection.fairnessKeyLength(message))
                + (QueueMessageExtensionSection.isTrusted(message) ? 1 : 0);
    }

    static void writeEntries(RespReplyEncoder reply, long message) {
        QueueMessageField.visitExtensionTexts(message, (name, address, length) -> {
            if (length > 0) {
                reply.bulk(name);
                reply.bulk(address, length);
            }
        });
        if (QueueMessageExtensionSection.isTrusted(message)) {
            reply.bulk("trusted");
            reply.integer(1);
        }
    }
}
