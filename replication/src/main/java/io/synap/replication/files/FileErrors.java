package io.synap.replication.files;

import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/**
 * Finds the reason for an error of the file system. Thread-safe, no state. Java provides only the system's message in
 * the user's language, so it is compared with the C library's messages for the errors in question.
 */
public final class FileErrors {
    private static final int NO_SPACE = 28;
    private static final int QUOTA_EXCEEDED = 122;
    private static final int READ_ONLY = 30;

    private static final MethodHandle STRERROR = FileSyscalls.link(
                    "strerror", FunctionDescriptor.of(ValueLayout.ADDRESS, ValueLayout.JAVA_INT))
            .orElseThrow();

    private FileErrors() {}

    /** Whether there was no space: the file system is full, or the user's quota is used up. */
    public static boolean isFull(Throwable failure) {
        return says(failure, NO_SPACE) || says(failure, QUOTA_EXCEEDED);
    }

    static boolean isFull(int error) {
        return error == NO_SPACE || error == QUOTA_EXCEEDED;
    }

    /** Whether the file system is mounted read-only. */
    public static boolean isReadOnly(Throwable failure) {
        return says(failure, READ_ONLY);
    }

    private static boolean says(Throwable failure, int error) {
        String wanted = message(error);
        for (Throwable each = failure; each != null; each = each.getCause()) {
            String text = each.getMessage();
            if (each instanceof IOException && text != null && text.contains(wanted)) {
                return true;
            }
        }
        return false;
    }

    /** The system's message for an error number. */
    static String message(int error) {
        try {
            MemorySegment text = (MemorySegment) STRERROR.invokeExact(error);
            return text.reinterpret(1024).getString(0, FileSyscalls.NAMES);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }
}
