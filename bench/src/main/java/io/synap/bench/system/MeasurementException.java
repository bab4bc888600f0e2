package io.synap.bench.system;

/** A metric could not be measured, or a check of its result failed. Only its row fails. */
public final class MeasurementException extends RuntimeException {
    public MeasurementException(String message) {
        super(message);
    }

    public MeasurementException(String message, Throwable cause) {
        super(message, cause);
    }
}
