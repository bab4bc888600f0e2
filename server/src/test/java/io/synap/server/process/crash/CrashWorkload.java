package io.synap.server.process.crash;

import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.util.List;

/** A workload that knows what must be there after a crash. */
interface CrashWorkload extends Runnable {
    /** How much was acknowledged so far; from any thread. */
    long acknowledged();

    /** Compares with what is there now, and returns the differences. */
    List<String> verify(RespClient reader) throws IOException;
}
