package io.synap.client.error;

import org.jspecify.annotations.Nullable;

/** The command may or may not have been executed: the response was lost or timed out. */
public final class IndeterminateException extends SynapClientException {
    IndeterminateException(String code, String message, String hint, @Nullable Throwable cause) {
        super(code, message, hint, cause);
    }
}
