package io.synap.replication.files;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.Optional;

/**
 * File functions of the C library that Java does not provide. Thread-safe, no state. If the system lacks a function,
 * the methods return {@link #UNSUPPORTED}.
 */
final class FileSyscalls {
    static final int UNSUPPORTED = -1;

    /** {@code LOCK_EX | LOCK_NB}, which has the same value on all systems with flock. */
    private static final int LOCK_EXCLUSIVE_NON_BLOCKING = 2 | 4;
    /** EWOULDBLOCK on Linux and on macOS; flock never returns the other system's number. */
    private static final int EWOULDBLOCK_LINUX = 11;

    private static final int EWOULDBLOCK_MACOS = 35;
    private static final int READ_ONLY = 0;
    private static final int READ_AND_WRITE = 2;

    private static final Linker LINKER = Linker.nativeLinker();
    /** The charset of the system's file names and messages. */
    static final Charset SYSTEM_CHARSET =
            Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"), Charset.defaultCharset());

    /**
     * Holds functions that are linked on first use, because most programs that read a data directory do not lock it.
     */
    private static final class Locking {
        static final Optional<MethodHandle> OPEN = link(
                "open",
                FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.JAVA_INT),
                Linker.Option.firstVariadicArg(2));
        static final Optional<MethodHandle> FLOCK = link(
                "flock",
                FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.JAVA_INT),
                Linker.Option.captureCallState("errno"));
        static final Optional<MethodHandle> CLOSE =
                link("close", FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));
    }

    private static final Optional<MethodHandle> FALLOCATE = link(
            "fallocate",
            FunctionDescriptor.of(
                    ValueLayout.JAVA_INT,
                    ValueLayout.JAVA_INT,
                    ValueLayout.JAVA_INT,
                    ValueLayout.JAVA_LONG,
                    ValueLayout.JAVA_LONG),
            Linker.Option.captureCallState("errno"));

    private FileSyscalls() {}

    /** Allocates blocks for a file's first bytes; returns the error number, 0 for none. */
    static int allocate(Path file, long bytes) {
        int descriptor = FALLOCATE.isEmpty() ? UNSUPPORTED : open(file, READ_AND_WRITE);
        if (descriptor == UNSUPPORTED) {
            return UNSUPPORTED;
        }
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment state = arena.allocate(Linker.Option.captureStateLayout());
            int result = (int) FALLOCATE.get().invokeExact(state, descriptor, 0, 0L, bytes);
            return result == 0 ? 0 : state.get(ValueLayout.JAVA_INT, 0);
        } catch (Throwable e) {
            throw new AssertionError(e);
        } finally {
            close(descriptor);
        }
    }

    /** Opens a file or directory for reading; returns its descriptor, or {@link #UNSUPPORTED} if that fails. */
    static int open(Path file) {
        return open(file, READ_ONLY);
    }

    private static int open(Path file, int mode) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment name = arena.allocateFrom(file.toString(), SYSTEM_CHARSET);
            return Locking.OPEN.isEmpty()
                    ? UNSUPPORTED
                    : (int) Locking.OPEN.get().invokeExact(name, mode);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    static void close(int descriptor) {
        try {
            int _ = (int) Locking.CLOSE.orElseThrow().invokeExact(descriptor);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Tries to flock an open file. Returns true if the lock is held elsewhere; otherwise this descriptor has taken it,
     * if the system supports flock.
     */
    static boolean lockOrDetectConflict(int descriptor) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment state = arena.allocate(Linker.Option.captureStateLayout());
            int result = Locking.FLOCK.isEmpty()
                    ? 0
                    : (int) Locking.FLOCK.get().invokeExact(state, descriptor, LOCK_EXCLUSIVE_NON_BLOCKING);
            // On systems with flock, errno is the only member of the captured state, so it is at offset 0.
            int errno = state.get(ValueLayout.JAVA_INT, 0);
            return result != 0 && (errno == EWOULDBLOCK_LINUX || errno == EWOULDBLOCK_MACOS);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    static Optional<MethodHandle> link(String name, FunctionDescriptor descriptor, Linker.Option... options) {
        return LINKER.defaultLookup().find(name).map(symbol -> LINKER.downcallHandle(symbol, descriptor, options));
    }
}
