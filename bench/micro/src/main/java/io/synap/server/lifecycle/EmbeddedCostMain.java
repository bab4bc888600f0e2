package io.synap.server.lifecycle;

import com.sun.management.ThreadMXBean;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.kv.Kv;
import io.synap.client.transport.Caller;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.kv.KvService;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CyclicBarrier;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;

/**
 * Measures the overhead of the embedded transport over direct engine calls, in thread CPU time: sequential SET and GET
 * of small values, on one thread and on two. Arguments: CPU seconds per measurement (2), persistence (true or false).
 */
final class EmbeddedCostMain {
    private static final int KEYS = 1024;
    private static final int ROUNDS = 3;

    private final long cpuBudgetNanos;
    private final SynapServer server;
    private final SynapClient client;

    private EmbeddedCostMain(long cpuBudgetNanos, SynapServer server) {
        this.cpuBudgetNanos = cpuBudgetNanos;
        this.server = server;
        this.client = SynapClient.over(server.transport(), new ClientOptions());
    }

    public static void main(String[] arguments) throws Exception {
        double seconds = arguments.length > 0 ? Double.parseDouble(arguments[0]) : 2;
        String persistenceEnabled = arguments.length > 1 ? arguments[1] : "false";
        Path folder = Files.createTempDirectory("embedded-cost");
        SynapServer server = SynapServer.start(SynapConfig.load(
                null,
                Map.of(),
                List.of(
                        "http.enabled=false",
                        "resp.enabled=false",
                        "metrics.host=false",
                        "persistence.enabled=" + persistenceEnabled,
                        "persistence.fsync=everysec",
                        "persistence.dir=" + folder.resolve("data"))));
        try {
            new EmbeddedCostMain((long) (seconds * 1e9), server).run();
        } finally {
            server.close();
            delete(folder);
        }
    }

    private static void delete(Path folder) throws IOException {
        try (var all = Files.walk(folder)) {
            for (Path each : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(each);
            }
        }
    }

    private void run() throws Exception {
        for (int threads : new int[] {1, 2}) {
            for (int bytes : new int[] {16, 64}) {
                measure("engine SET", threads, bytes, this::engineSet);
                measure("client SET", threads, bytes, this::clientSet);
                measure("engine GET", threads, bytes, this::engineGet);
                measure("client GET", threads, bytes, this::clientGet);
            }
        }
        client.close();
    }

    /**
     * Returns an operation that sets the key with a given index. Each thread needs its own instance. Each call is a
     * batch of its own, from {@code tick()} to {@code endBatch()}.
     */
    private IntConsumer engineSet(int bytes) {
        ShardAccessor access = server.storage().node().newAccessor();
        KvService kvService = new KvService(access);
        NativeByteString value = new NativeByteString().set(new byte[bytes]);
        NativeByteString[] keys = nativeKeys();
        return i -> {
            access.refreshClockAndBudget();
            var _ = kvService.set(
                    keys[i], value, /* flags= */ 0, /* deadline= */ 0, /* version= */ 0, ShardAccessor.noSink());
            access.endBatch();
        };
    }

    private IntConsumer engineGet(int bytes) {
        ShardAccessor access = server.storage().node().newAccessor();
        NativeByteString[] keys = nativeKeys();
        long[] sum = new long[1];
        return i -> {
            access.refreshClockAndBudget();
            // Returns the off-heap address of the entry, which is valid until close().
            long entry = access.openEntry(keys[i].address(), keys[i].length());
            try {
                // Uses the value, so that the JIT compiler cannot eliminate the read.
                sum[0] += RawMemory.getUnsignedByte(KeyValueEntry.value(entry));
            } finally {
                access.close();
            }
            access.endBatch();
        };
    }

    private IntConsumer clientSet(int bytes) {
        Kv<byte[]> kv = client.kv(Codec.bytes());
        byte[] value = new byte[bytes];
        String[] keys = keyNames();
        return i -> Caller.await(kv.set(keys[i], value));
    }

    private IntConsumer clientGet(int bytes) {
        Kv<byte[]> kv = client.kv(Codec.bytes());
        String[] keys = keyNames();
        long[] sum = new long[1];
        return i -> sum[0] += Caller.await(kv.get(keys[i])).orElseThrow()[0];
    }

    private static String[] keyNames() {
        String[] names = new String[KEYS];
        for (int i = 0; i < KEYS; i++) {
            names[i] = String.format(Locale.ROOT, "key:%012d", i);
        }
        return names;
    }

    private static NativeByteString[] nativeKeys() {
        NativeByteString[] keys = new NativeByteString[KEYS];
        String[] names = keyNames();
        for (int i = 0; i < KEYS; i++) {
            keys[i] = new NativeByteString().set(names[i].getBytes(StandardCharsets.UTF_8));
        }
        return keys;
    }

    private void measure(String label, int threads, int bytes, IntFunction<IntConsumer> operations) throws Exception {
        List<String> rounds = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            CyclicBarrier start = new CyclicBarrier(threads);
            Loop[] loops = new Loop[threads];
            for (int i = 0; i < threads; i++) {
                loops[i] = new Loop(operations.apply(bytes), cpuBudgetNanos, start);
                loops[i].start();
            }
            double nanosPerCall = 0;
            double bytesPerCall = 0;
            for (Loop each : loops) {
                each.join();
                nanosPerCall += each.nanosPerCall / threads;
                bytesPerCall += each.bytesPerCall / threads;
            }
            rounds.add(String.format(Locale.ROOT, "%6.0f ns %5.0f B", nanosPerCall, bytesPerCall));
        }
        System.out.printf(Locale.ROOT, "%s %2d B, %d threads: %s%n", label, bytes, threads, String.join("   ", rounds));
    }

    /** Repeats an operation for a fixed CPU time, and records the time and allocation per call. */
    private static final class Loop extends Thread {
        private final IntConsumer operation;
        private final long cpuBudgetNanos;
        private final CyclicBarrier start;
        private double nanosPerCall;
        private double bytesPerCall;

        Loop(IntConsumer operation, long cpuBudgetNanos, CyclicBarrier start) {
            this.operation = operation;
            this.cpuBudgetNanos = cpuBudgetNanos;
            this.start = start;
        }

        @Override
        public void run() {
            try {
                start.await();
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
            var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
            long allocated = threads.getCurrentThreadAllocatedBytes();
            long startCpuNanos = threads.getCurrentThreadCpuTime();
            long count = 0;
            // Thread CPU time excludes other load on the machine.
            while (threads.getCurrentThreadCpuTime() - startCpuNanos < cpuBudgetNanos) {
                for (int i = 0; i < KEYS; i++) {
                    operation.accept(i);
                }
                count += KEYS;
            }
            nanosPerCall = (double) (threads.getCurrentThreadCpuTime() - startCpuNanos) / count;
            bytesPerCall = (double) (threads.getCurrentThreadAllocatedBytes() - allocated) / count;
        }
    }
}
