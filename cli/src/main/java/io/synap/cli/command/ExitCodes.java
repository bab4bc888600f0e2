package io.synap.cli.command;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;

/** The exit codes of the client commands. Stateless. */
public final class ExitCodes {
    public static final int OK = 0;
    /** The item was not found, or the result is negative. */
    public static final int NEGATIVE = 1;
    /** Wrong command line or invalid request. */
    public static final int USAGE = 2;
    /** The server rejected the request because of its current state. */
    public static final int REJECTED = 3;
    /** No server was reachable, or the server is at a resource limit. The request had no effect. */
    public static final int UNAVAILABLE = 4;
    /** The result is unknown. */
    public static final int INDETERMINATE = 5;
    /** The server or this program failed. */
    public static final int FAULT = 6;

    public static final int INTERRUPTED = 130;

    private ExitCodes() {}

    static int of(SynapClientException failure) {
        if (failure.is(ClientFault.INTERRUPTED)) {
            return INTERRUPTED;
        }
        return switch (failure.kind()) {
            case INVALID -> USAGE;
            case REJECTED -> failure.code().endsWith("_NOT_FOUND") ? NEGATIVE : REJECTED;
            case UNAVAILABLE -> UNAVAILABLE;
            case INDETERMINATE -> INDETERMINATE;
            case FAULT -> FAULT;
        };
    }
}
