package io.synap.bench.row;

import io.synap.bench.server.RestartableSynapNode;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.TcpSocketStats;
import io.synap.bench.system.ThreadCpuSampler;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The mean resource usage per node without clients. Immutable.
 *
 * @param cpuPercent the percentage of one core, excluding JIT compilation
 * @param kilobytesPerSecond the traffic sent to other nodes, excluding TCP headers
 * @param groupKilobytesPerSecond the part of that traffic sent to other shard groups
 */
record IdleNodeCost(
        double cpuPercent,
        double residentMib,
        double threads,
        double sockets,
        double kilobytesPerSecond,
        double groupKilobytesPerSecond) {

    /** Lets the nodes finish their start, and then observes them for the window. */
    static IdleNodeCost measure(
            ChildProcessRegistry children, List<List<RestartableSynapNode>> groups, Duration settle, Duration window)
            throws IOException, InterruptedException {
        Map<Long, Integer> groupByPid = new HashMap<>();
        for (int group = 0; group < groups.size(); group++) {
            for (RestartableSynapNode node : groups.get(group)) {
                groupByPid.put(node.server().pid(), group);
            }
        }
        ThreadCpuSampler cpu = new ThreadCpuSampler(groupByPid.keySet().stream()
                .map(pid -> Path.of("/proc", pid.toString()))
                .toList());
        Thread.sleep(settle);
        TcpSocketStats before = TcpSocketStats.of(children, groupByPid.keySet());
        long beginNanos = System.nanoTime();
        long cpuBefore = cpu.read().work();
        Thread.sleep(window);
        double cores = (double) (cpu.read().work() - cpuBefore) / (System.nanoTime() - beginNanos);
        TcpSocketStats after = TcpSocketStats.of(children, groupByPid.keySet());
        double millis = (System.nanoTime() - beginNanos) / 1e6;
        long groupBytes =
                after.sentSince(before, (from, to) -> !Objects.equals(groupByPid.get(from), groupByPid.get(to)));
        long residentKib = 0;
        long threads = 0;
        for (RestartableSynapNode node : groups.stream().flatMap(List::stream).toList()) {
            node.requireAlive();
            residentKib += node.server().residentKib();
            threads += node.threads();
        }
        double nodes = groupByPid.size();
        return new IdleNodeCost(
                100 * cores / nodes,
                residentKib / 1024.0 / nodes,
                threads / nodes,
                after.count() / nodes,
                after.sentSince(before) / millis / nodes,
                groupBytes / millis / nodes);
    }
}
