package io.synap.client.error;

import io.synap.protocol.error.ErrorCode;

/** Errors that the client itself detects; the server's errors are in {@link ErrorCode}. */
public enum ClientFault {
    CLIENT_CLOSED(ErrorCode.Kind.UNAVAILABLE, "the client is closed", "create a new SynapClient"),
    NOT_CONNECTED(
            ErrorCode.Kind.UNAVAILABLE,
            "no connection to a server within the deadline; nothing was sent",
            "is the server running, and are the endpoints right?"),
    TOO_MANY_IN_FLIGHT(
            ErrorCode.Kind.UNAVAILABLE,
            "too many calls are in flight; nothing was sent",
            "wait for responses before sending more, or raise ClientOptions.inFlightMax"),
    CONNECTION_LOST(
            ErrorCode.Kind.INDETERMINATE,
            "the connection was lost before the response arrived",
            "the command may have been executed: check before you repeat it"),
    DEADLINE_PASSED(
            ErrorCode.Kind.INDETERMINATE,
            "no answer arrived within the deadline",
            "the command may have been executed: check before you repeat it, or set a longer deadline"),
    INTERRUPTED(
            ErrorCode.Kind.INDETERMINATE,
            "the thread was interrupted while it waited for the response",
            "the command may have been executed: check before you repeat it"),
    WOULD_BLOCK(
            ErrorCode.Kind.INDETERMINATE,
            "a blocking call on the client's own thread would wait forever, because this thread receives the response",
            "make blocking calls on another thread, such as in thenApplyAsync, or use the stage"),
    MEMBER_REPLACED(
            ErrorCode.Kind.REJECTED,
            "another worker joined the group with the same member name",
            "give each worker a different name, or no name"),
    TRANSACTION_ABORTED(ErrorCode.Kind.REJECTED, "a condition of the transaction does not hold", "nothing was changed"),
    PROTOCOL_BROKEN(
            ErrorCode.Kind.FAULT,
            "the server violated the protocol",
            "is the endpoint a Synap server of a compatible version?"),
    CODEC_FAILED(
            ErrorCode.Kind.INVALID,
            "the codec could not decode the stored bytes",
            "use the codec that wrote the value, or read it as bytes"),
    TOKEN_UNAVAILABLE(ErrorCode.Kind.UNAVAILABLE, "the token function has failed", "the client keeps trying");

    private final ErrorCode.Kind kind;
    private final String message;
    private final String hint;

    ClientFault(ErrorCode.Kind kind, String message, String hint) {
        this.kind = kind;
        this.message = message;
        this.hint = hint;
    }

    public ErrorCode.Kind kind() {
        return kind;
    }

    public String message() {
        return message;
    }

    /** Advice for the user. */
    public String hint() {
        return hint;
    }
}
