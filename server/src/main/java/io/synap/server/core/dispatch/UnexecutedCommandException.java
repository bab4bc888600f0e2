package io.synap.server.core.dispatch;

import io.synap.protocol.error.SynapException;

/**
 * Signals that a command was refused in a later event loop iteration without changing anything, so it can be
 * retried on another node.
 */
public final class UnexecutedCommandException extends RuntimeException {
    private static final long serialVersionUID = 1;

    final SynapException refusal;

    public UnexecutedCommandException(SynapException refusal) {
        super(null, refusal, false, false);
        this.refusal = refusal;
    }
}
