package io.synap.server.cli;

import java.util.List;

/** Preloads the native functions that every server calls. Stateless. */
final class NativeFunctionPreloader {
    /** Each links its functions when it is initialized, and needs no other class of the server for that. */
    private static final List<String> CLASSES = List.of(
            "io.synap.engine.memory.MmapSyscalls",
            "io.synap.replication.files.FileSyscalls$Locking",
            "io.synap.protocol.memory.MallocAllocator",
            "io.synap.server.core.time.SystemUptime");

    private NativeFunctionPreloader() {}

    /**
     * Links them. Java generates code for each, which takes a sixth of a start, so it is done on a thread of its own while
     * the settings are read. Who needs a function earlier waits for it.
     */
    static void link() {
        try {
            for (String each : CLASSES) {
                Class.forName(each);
            }
        } catch (ClassNotFoundException e) {
            throw new AssertionError(e);
        }
    }
}
