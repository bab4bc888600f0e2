package io.synap.server.core.dispatch;

import io.synap.protocol.error.SynapException;

/** A command was refused in a later turn of the event loop, but has changed nothing. So another node can start it again. */
public final class UnexecutedCommandException extends RuntimeException {
    private static final long serialVersionUID = 1;

    final SynapException refusal;

    public UnexecutedCommandException(SynapException refusal) {
        super(null, refusal, false, false);
        this.refusal = refusal;
    }
}
