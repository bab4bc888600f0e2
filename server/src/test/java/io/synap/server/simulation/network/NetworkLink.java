package io.synap.server.simulation.network;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;

/** The path from one host to another, in one direction, with its faults. Confined to the simulator's carrier thread. */
final class NetworkLink {
    /** One segment in this many is slow, so that it is overtaken by round trips on other connections. */
    private static final int SLOW_SEGMENT_ODDS = 100;

    private static final int SLOW_SEGMENT_FACTOR = 20;

    private record Delay(long maxNanos, IntPredicate serverPorts) {}

    private final RandomGenerator random;
    private final long minLatencyNanos;
    private final List<IntPredicate> blockedPorts = new ArrayList<>();
    private final List<IntPredicate> refusedPorts = new ArrayList<>();
    private final List<Delay> delays = new ArrayList<>();
    private final List<Interception> interceptions = new ArrayList<>();

    NetworkLink(RandomGenerator random, long minLatencyNanos) {
        this.random = random;
        this.minLatencyNanos = minLatencyNanos;
    }

    long nextLatencyNanos(int serverPort) {
        long maxDelayNanos = 0;
        for (Delay delay : delays) {
            maxDelayNanos += delay.serverPorts().test(serverPort) ? delay.maxNanos() : 0;
        }
        int factor = random.nextInt(SLOW_SEGMENT_ODDS) == 0 ? SLOW_SEGMENT_FACTOR : 1;
        return minLatencyNanos + random.nextLong(factor * minLatencyNanos + maxDelayNanos);
    }

    Interception intercept(Interception interception) {
        interceptions.add(interception);
        return interception;
    }

    /** @param payload an array of bytes, or a message */
    void onSend(TcpEndpoint sender, Object payload) {
        interceptions.removeIf(interception -> interception.offer(sender, payload));
    }

    boolean isRefused(int serverPort) {
        return refusedPorts.stream().anyMatch(ports -> ports.test(serverPort));
    }

    boolean isBlocked(int serverPort) {
        for (IntPredicate ports : blockedPorts) {
            if (ports.test(serverPort)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the action that ends the fault. */
    Runnable block(IntPredicate serverPorts) {
        blockedPorts.add(serverPorts);
        return () -> blockedPorts.remove(serverPorts);
    }

    /** Returns the action that ends the fault. */
    Runnable delay(long maxNanos, IntPredicate serverPorts) {
        Delay delay = new Delay(maxNanos, serverPorts);
        delays.add(delay);
        return () -> delays.remove(delay);
    }

    /** Returns the action that ends the fault. */
    Runnable refuse(IntPredicate serverPorts) {
        refusedPorts.add(serverPorts);
        return () -> refusedPorts.remove(serverPorts);
    }
}
