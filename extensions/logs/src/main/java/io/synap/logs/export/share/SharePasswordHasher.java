package io.synap.logs.export.share;

import java.util.concurrent.CompletionStage;

/** The server's password hashing. Both methods fail with OVERLOADED if too many wait for its thread. Thread-safe. */
public interface SharePasswordHasher {
    /** @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT if it is too short or too long */
    CompletionStage<String> hash(String password);

    /** @param address of the client, which can hold only some of the waiting places */
    CompletionStage<Boolean> matches(String hash, String password, String address);
}
