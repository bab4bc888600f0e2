package io.synap.server.extension.logs;

import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.Locale;

/** Measures latency and heap use. No state. */
final class LatencyAndHeapProbe {
    private LatencyAndHeapProbe() {}

    /** Repeats a call, and prints its first, median and p95 latency. */
    static void printLatency(String label, int calls, Runnable call) {
        double[] millis = new double[calls];
        for (int i = 0; i < calls; i++) {
            long start = System.nanoTime();
            call.run();
            millis[i] = (System.nanoTime() - start) / 1e6;
        }
        double first = millis[0];
        Arrays.sort(millis);
        System.out.printf(
                Locale.ROOT,
                "%s: first %.1f ms, median %.1f ms, p95 %.1f ms%n",
                label,
                first,
                millis[calls / 2],
                millis[calls * 95 / 100]);
    }

    /** The used heap after a garbage collection. */
    static long heapBytes() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
