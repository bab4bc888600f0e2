package io.synap.replication.files;

import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/**
 * Classifies file system errors. Java exposes only the localized system message and no errno, so the message is
 * compared with the result of {@code strerror}. Thread-safe, no state.
 */
public final class FileErrors {
    private static final int NO_SPACE = 28;
    private static final int READ_ONLY = 30;

    /** EDQUOT, the only one of these numbers that differs between macOS and Linux. */
    private static final int QUOTA_EXCEEDED = System.getProperty("os.name", "").startsWith("Mac") ? 69 : 122;

    private static final MethodHandle STRERROR = FileSyscalls.link(
                    "strerror", FunctionDescriptor.of(ValueLayout.ADDRESS, ValueLayout.JAVA_INT))
            .orElseThrow();

    private FileErrors() {}

    /** Whether there was no space: the file system is full, or the user's quota is used up. */
    public static boolean isFull(Throwable failure) {
        return hasErrno(failure, NO_SPACE) || hasErrno(failure, QUOTA_EXCEEDED);
    }

    static boolean isFull(int errno) {
        return errno == NO_SPACE || errno == QUOTA_EXCEEDED;
    }

    /** Whether the file system is mounted read-only. */
    public static boolean isReadOnly(Throwable failure) {
        return hasErrno(failure, READ_ONLY);
    }

    private static boolean hasErrno(Throwable failure, int errno) {
        String expectedMessage = message(errno);
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String text = cause.getMessage();
            if (cause instanceof IOException && text != null && text.contains(expectedMessage)) {
                return true;
            }
        }
        return false;
    }

    /** The system's message for an error number. */
    static String message(int errno) {
        try {
            MemorySegment text = (MemorySegment) STRERROR.invokeExact(errno);
            return text.reinterpret(1024).getString(0, FileSyscalls.SYSTEM_CHARSET);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }
}
