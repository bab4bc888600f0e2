package io.synap.cli.command;

import io.synap.client.error.SynapClientException;

/** The call for some input lines has failed. The message names them, and replaces the detail of that failure. */
final class FailedLinesException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final SynapClientException failure;

    FailedLinesException(String message, SynapClientException failure) {
        super(message, failure);
        this.failure = failure;
    }

    SynapClientException failure() {
        return failure;
    }
}
