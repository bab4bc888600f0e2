package io.synap.server.config;

import io.synap.engine.kv.EvictionPolicy;
import java.util.OptionalLong;

/** The section {@code memory}. */
@ConfigSection("Memory for stored data.")
public record MemoryConfig(
        @Setting(
                value = "auto",
                range = "16mb..64tb",
                live = true,
                about = "Maximum memory for stored data; auto uses what heap and buffers leave, at most 60 % of the"
                        + " container's memory.")
        OptionalLong max,

        @Setting(
                value = "noeviction",
                live = true,
                replicated = true,
                about = "Eviction policy when memory is full, as maxmemory-policy in Redis.")
        EvictionPolicy policy,

        @Setting(
                value = "100",
                range = "1..100",
                about = "Maximum percentage of `memory.max` for queues, rooms, topics and sessions together; the rest"
                        + " is reserved for keys.")
        int messagesPercentMax) {

    /** The maximum memory in bytes. */
    public long limitBytes() {
        return max.orElseGet(ContainerMemory::budgetBytes);
    }
}
