package io.synap.jobs;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;

/** Runs one {@link PollingLoop} for each key of a changing set, so that no key delays another. Thread-safe. */
final class PollingLoopGroup<K> {
    private final String name;
    private final ToLongFunction<K> step;
    private final Map<K, PollingLoop> loops = new ConcurrentHashMap<>();

    PollingLoopGroup(String name, ToLongFunction<K> step) {
        this.name = name;
        this.step = step;
    }

    /** Starts the loops of these keys, and stops the others. */
    synchronized void setKeys(Set<K> keys) {
        Map.copyOf(loops).forEach((key, loop) -> {
            if (!keys.contains(key)) {
                loops.remove(key);
                loop.stop();
            }
        });
        for (K key : keys) {
            loops.computeIfAbsent(key, _ -> new PollingLoop(name, () -> step.applyAsLong(key)))
                    .start();
        }
    }

    void wake(K key) {
        PollingLoop loop = loops.get(key);
        if (loop != null) {
            loop.wake();
        }
    }
}
