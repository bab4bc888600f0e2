package io.synap.client.error;

import io.synap.protocol.error.ErrorCode;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A call failed. The subclass tells what that means: {@link InvalidRequestException} (the request is invalid),
 * {@link RejectedException} (the server's current state does not allow it), {@link UnavailableException} (nothing was
 * executed, it is safe to retry), {@link IndeterminateException} (it may have been executed),
 * {@link ServerFaultException} (the server failed).
 */
public abstract sealed class SynapClientException extends RuntimeException
        permits InvalidRequestException,
                RejectedException,
                UnavailableException,
                IndeterminateException,
                ServerFaultException {
    private final String code;
    private final String detail;
    private final String hint;

    /**
     * The raw items that the failed call removed from the server, or null if none. Set before the exception is thrown.
     */
    private transient @Nullable List<byte[]> taken;

    /** Set before the exception is thrown. */
    private transient @Nullable FailedCondition failedCondition;

    SynapClientException(String code, String message, String hint, @Nullable Throwable cause) {
        super(code + ": " + message + (hint.isEmpty() ? "" : " (" + hint + ")"), cause);
        this.code = code;
        this.detail = message;
        this.hint = hint;
    }

    /** A stable name: an {@link ErrorCode} if the error came from the server, else a {@link ClientFault}. */
    public String code() {
        return code;
    }

    /** Advice in one sentence; empty if there is none. */
    public String hint() {
        return hint;
    }

    /** Whether the server sent this error. */
    public boolean is(ErrorCode other) {
        return code.equals(other.name());
    }

    public boolean is(ClientFault other) {
        return code.equals(other.name());
    }

    /** The message without the code and the hint that {@link #getMessage} adds. */
    public String detail() {
        return detail;
    }

    /** An error that the server sent. A newer server may send codes that this client does not know. */
    public static SynapClientException ofServer(String code, String message) {
        for (ErrorCode errorCode : ErrorCode.values()) {
            if (errorCode.name().equals(code)) {
                return of(errorCode.kind(), code, message, errorCode.hint(), null);
            }
        }
        return of(ErrorCode.Kind.REJECTED, code, message, "", null);
    }

    /** An error that the client detected. */
    public static SynapClientException of(ClientFault fault) {
        return of(fault.kind(), fault.name(), fault.message(), fault.hint(), null);
    }

    /** Like {@link #of(ClientFault)}, with a specific message and a cause. */
    public static SynapClientException of(ClientFault fault, String message, @Nullable Throwable cause) {
        return of(fault.kind(), fault.name(), message, fault.hint(), cause);
    }

    /** An error before anything was sent, so it is safe to retry. */
    public static SynapClientException unsent(ClientFault fault, String message) {
        return of(ErrorCode.Kind.UNAVAILABLE, fault.name(), message, "nothing was sent: it is safe to retry", null);
    }

    /** Creates a retryable error for a read-only or idempotent command that was already sent. */
    public static SynapClientException repeatable(ClientFault fault, String message) {
        return of(ErrorCode.Kind.UNAVAILABLE, fault.name(), message, "it is safe to retry", null);
    }

    /** Creates an error for a command that was sent and whose outcome is unknown. */
    public static SynapClientException undecided(ClientFault fault, String message) {
        String hint = "the command may have been executed: check before you repeat it";
        return of(ErrorCode.Kind.INDETERMINATE, fault.name(), message, hint, null);
    }

    /** Creates the error of a transaction whose condition does not hold. */
    public static SynapClientException aborted(String message, FailedCondition condition) {
        SynapClientException error = of(ClientFault.TRANSACTION_ABORTED, message, null);
        error.failedCondition = condition;
        return error;
    }

    /** After TRANSACTION_ABORTED, the condition or watch that does not hold. */
    public Optional<FailedCondition> failedCondition() {
        return Optional.ofNullable(failedCondition);
    }

    /** For a transaction that one of its steps has failed, that step. */
    public Optional<FailedStep> failedStep() {
        return FailedStep.of(detail);
    }

    /** The same error with the stack trace of the calling thread; the original is its cause. */
    public SynapClientException again() {
        SynapClientException copy = of(kind(), code, detail, hint, this);
        copy.taken = taken;
        copy.failedCondition = failedCondition;
        return copy;
    }

    /** After CODEC_FAILED, the bytes of all items that the call has removed from the server. Otherwise it is empty. */
    public List<byte[]> taken() {
        return taken == null ? List.of() : taken;
    }

    /** Returns a copy of this error that carries the items that the call removed from the server. */
    public SynapClientException withTaken(List<byte[]> items) {
        String advice = "the call has removed the items; their bytes are in taken()";
        SynapClientException copy = of(kind(), code, detail, advice, getCause());
        copy.taken = List.copyOf(items);
        return copy;
    }

    /** The class of the error, as in {@link ErrorCode}. */
    public ErrorCode.Kind kind() {
        if (this instanceof InvalidRequestException) {
            return ErrorCode.Kind.INVALID;
        }
        if (this instanceof RejectedException) {
            return ErrorCode.Kind.REJECTED;
        }
        if (this instanceof UnavailableException) {
            return ErrorCode.Kind.UNAVAILABLE;
        }
        return this instanceof IndeterminateException ? ErrorCode.Kind.INDETERMINATE : ErrorCode.Kind.FAULT;
    }

    private static SynapClientException of(
            ErrorCode.Kind kind, String code, String message, String hint, @Nullable Throwable cause) {
        return switch (kind) {
            case INVALID -> new InvalidRequestException(code, message, hint, cause);
            case REJECTED -> new RejectedException(code, message, hint, cause);
            case UNAVAILABLE -> new UnavailableException(code, message, hint, cause);
            case INDETERMINATE -> new IndeterminateException(code, message, hint, cause);
            case FAULT -> new ServerFaultException(code, message, hint, cause);
        };
    }
}
