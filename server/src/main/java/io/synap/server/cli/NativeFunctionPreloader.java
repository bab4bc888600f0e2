package io.synap.server.cli;

import java.util.List;

/** Preloads the native functions that every server calls. Stateless. */
final class NativeFunctionPreloader {
    /** Classes that link their native functions in static initializers, without needing any other server class. */
    private static final List<String> CLASSES = List.of(
            "io.synap.engine.memory.MmapSyscalls",
            "io.synap.replication.files.FileSyscalls$Locking",
            "io.synap.protocol.memory.MallocAllocator",
            "io.synap.server.core.time.SystemUptime");

    private NativeFunctionPreloader() {}

    /**
     * Links the native functions. The JVM generates code for each one, which takes a sixth of the startup time, so this
     * runs on a separate thread while the settings are read. A thread that needs a function earlier blocks until it is
     * linked.
     */
    static void link() {
        try {
            for (String className : CLASSES) {
                Class.forName(className);
            }
        } catch (ClassNotFoundException e) {
            throw new AssertionError(e);
        }
    }
}
