package io.synap.protocol.memory;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.util.Locale;

/**
 * Advises the kernel how anonymous memory is used. Thread-safe, no state.
 *
 * <p>Source: madvise(2); the constants are those of Linux and macOS.
 */
public final class MemoryAdvice {
    private static final boolean MAC =
            System.getProperty("os.name", "").toLowerCase(Locale.ROOT).startsWith("mac");

    /** MADV_FREE on macOS, MADV_DONTNEED on Linux. On macOS, MADV_DONTNEED keeps the content, and so frees nothing. */
    private static final int DISCARD = MAC ? 5 : 4;

    private static final int HUGEPAGE = 14;
    private static final int NOHUGEPAGE = 15;

    /** The largest base page of the supported systems. */
    private static final long PAGE_BYTES = 1 << 16;

    private static final MethodHandle MADVISE = Linker.nativeLinker()
            .downcallHandle(
                    Linker.nativeLinker().defaultLookup().findOrThrow("madvise"),
                    FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));

    private MemoryAdvice() {}

    /**
     * Returns the physical pages within a range to the operating system, and keeps the addresses. Linux takes them at once, and
     * macOS when it needs memory. Until a page is written again, each of its bytes keeps its value or becomes 0.
     */
    public static void discard(long address, long bytes) {
        long start = (address + PAGE_BYTES - 1) & -PAGE_BYTES;
        long end = (address + bytes) & -PAGE_BYTES;
        if (start < end) {
            advise(start, end - start, DISCARD);
        }
    }

    /** Requests huge pages, which make address translation faster. It has no effect if there are none. */
    public static void preferHugePages(long address, long bytes) {
        if (!MAC) {
            advise(address, bytes, HUGEPAGE);
        }
    }

    /** Keeps the kernel from collapsing a range into huge pages, which would make its discarded pages resident again. */
    public static void avoidHugePages(long address, long bytes) {
        if (!MAC) {
            advise(address, bytes, NOHUGEPAGE);
        }
    }

    private static void advise(long address, long bytes, int advice) {
        try {
            // The kernel may refuse this advice, for example without huge pages; nothing depends on it.
            int _ = (int) MADVISE.invokeExact(address, bytes, advice);
        } catch (Error e) {
            throw e;
        } catch (Throwable e) {
            throw new AssertionError("madvise cannot be called", e);
        }
    }
}
