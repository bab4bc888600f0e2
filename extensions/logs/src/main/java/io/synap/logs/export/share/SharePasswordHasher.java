package io.synap.logs.export.share;

import java.util.concurrent.CompletionStage;

/**
 * The server's password hasher. Both methods fail with OVERLOADED if the hashing thread's queue is full. Thread-safe.
 */
public interface SharePasswordHasher {
    /** @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT if it is too short or too long */
    CompletionStage<String> hash(String password);

    /** @param address the client address, used to limit one client's share of the queue */
    CompletionStage<Boolean> matches(String hash, String password, String address);
}
