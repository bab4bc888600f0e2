package io.synap.server.core.node;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The maximum number of connections of the process, over all transports and servers in it. Each connection needs an
 * open file and some heap, and the log, snapshots and backups must always be able to open a file. Thread-safe. The
 * limits belong to the process, so this state is static.
 */
public final class ConnectionLimit {
    /**
     * File descriptors reserved for snapshots, backups, libraries and metrics, and for connections that are refused
     * with an error.
     */
    static final int RESERVED_FILES = 48;

    /**
     * The links to replicas that get an event loop of their own, for which file descriptors are reserved. Further links
     * share one.
     */
    public static final int REPLICA_LOOPS_MAX = 4;

    /** The estimated heap of one connection. */
    private static final long HEAP_BYTES_PER_CONNECTION = 8 << 10;

    private static final long RESERVED_HEAP_BYTES = 44L << 20;

    /** The number of connections that is allowed however small the heap is. */
    private static final int HEAP_CAPACITY_MIN = 100;

    /** The number of connections above the limit that are accepted only to reply with an error. */
    public static final int OVER_LIMIT_CONNECTIONS_MAX = 16;

    private static final AtomicInteger OPEN = new AtomicInteger();
    private static volatile int fileCapacity = Integer.MAX_VALUE;
    private static volatile int heapCapacity = Integer.MAX_VALUE;

    private ConnectionLimit() {}

    /**
     * Calculates the limit. Must be called when all services are loaded, before the first client connects.
     *
     * @param logFiles maximum number of open segments of the log
     * @return the maximum number of connections; not positive if there can be none
     */
    public static int measure(long logFiles) {
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
            long otherFiles = system.getOpenFileDescriptorCount() - OPEN.get();
            fileCapacity = capacityByFiles(system.getMaxFileDescriptorCount(), otherFiles + logFiles);
            heapCapacity = capacityByHeap(Runtime.getRuntime().maxMemory());
        }
        return max();
    }

    static int capacityByHeap(long heapBytes) {
        long capacity = Math.max(HEAP_CAPACITY_MIN, (heapBytes - RESERVED_HEAP_BYTES) / HEAP_BYTES_PER_CONNECTION);
        return (int) Math.min(Integer.MAX_VALUE, capacity);
    }

    /** @param filesMax not positive if there is no limit */
    static int capacityByFiles(long filesMax, long otherFiles) {
        return filesMax <= 0
                ? Integer.MAX_VALUE
                : (int) Math.min(Integer.MAX_VALUE, filesMax - otherFiles - RESERVED_FILES);
    }

    /** Counts a new connection. Returns by how many the limit is exceeded, 0 if it is not. */
    public static int opened(DataNode node) {
        return Math.max(0, OPEN.incrementAndGet() - Math.min(fileCapacity / filesPerClient(node), heapCapacity));
    }

    /**
     * Returns the file descriptors needed per client. A cluster member may open upstream connections for each client:
     * to its own leader, and to the leader of each other shard group.
     */
    private static int filesPerClient(DataNode node) {
        if (node.leaderTracker() == null) {
            return 1;
        }
        return (node.role() == ReplicationRole.PRIMARY ? 1 : 2)
                + node.groups().otherGroups().size();
    }

    /** Counts the end of a connection. */
    public static void closed() {
        OPEN.decrementAndGet();
    }

    /** The maximum number of connections. */
    public static int max() {
        return Math.min(fileCapacity, heapCapacity);
    }
}
